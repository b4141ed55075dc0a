// See observer.h.
#include "tools/commands/load/observer.h"

#include <utility>

#include "schemas/batch/batch_reader.h"
#include "schemas/runtime/codec.h"
#include "tools/commands/load/frame.h"
#include "tools/lib/client/metadata_fetch.h"

namespace hayward::tools {
namespace {

constexpr std::int16_t high_watermark_since = 18;
constexpr std::int16_t snapshot_version = 1;
constexpr std::int32_t broker_wait_ms = 500;  // as in KafkaRaftClient
constexpr std::int32_t sink_wait_ms = 100;    // a sink waits for an empty response, which shows that it has caught up
constexpr std::size_t fetches_per_iteration = 4;
constexpr std::int64_t pause_ns = 50'000'000;

// An arena keeps 64 KiB, which is too much for each of thousands of observers. No message outlives a call from the
// port.
Arena& empty_arena() {
  thread_local Arena arena;
  arena.reset();
  return arena;
}

// The size of the complete batches at the beginning of `bytes`, and the header of the last one.
struct Whole {
  std::size_t size = 0;
  std::optional<BatchHeader> last;
};
Whole whole_batches(Bytes bytes) {
  Whole whole;
  while (const auto header = parse_batch_header(bytes.subspan(whole.size))) {
    if (header->size() > bytes.size() - whole.size) break;
    whole.size += header->size();
    whole.last = *header;
  }
  return whole;
}

}  // namespace

FetchQueue::FetchQueue(ring::Port& port) : port_(port) {
  next_iteration_.owner = this;
  next_iteration_.handler = [](ring::Operation& o, const ring::Completion&) {
    static_cast<FetchQueue*>(o.owner)->send_some();
  };
}

void FetchQueue::add(Observer& observer) {
  waiting_.push_back(&observer);
  if (!next_iteration_.in_flight) port_.nop(next_iteration_);
}

void FetchQueue::send_some() {
  for (std::size_t sent = 0; sent < fetches_per_iteration && !waiting_.empty(); ++sent, waiting_.pop_front())
    waiting_.front()->fetch();
  if (!waiting_.empty()) port_.nop(next_iteration_);
}

Observer::Observer(ring::Port& port, LoadConnection& connection, NodeId id, const FetchSettings& terms,
                   ObserverSink* sink, FetchQueue* queue)
    : port_(port),
      connection_(connection),
      id_(id),
      cluster_id_(terms.cluster_id),
      version_(terms.version),
      sink_(sink),
      queue_(queue) {
  pause_.owner = this;
  pause_.handler = [](ring::Operation& o, const ring::Completion&) { static_cast<Observer*>(o.owner)->fetch(); };
}

void Observer::start() {
  running_ = true;
  connection_.use(this);
  fetch();
}

void Observer::stop() {
  running_ = false;
  connection_.use(nullptr);
}

void Observer::fetch() {
  if (!running_ || !connection_.ready() || pause_.in_flight) return;
  sent_ns_ = port_.now_ns();
  in_snapshot_ ? fetch_snapshot() : fetch_log();
}

void Observer::fetch_log() {
  auto request = metadata_fetch(leader_epoch_, next_, last_epoch_, empty_arena());
  request.cluster_id = cluster_id_;
  request.replica_state.replica_id = id_;
  request.max_wait_ms = sink_ == nullptr ? broker_wait_ms : sink_wait_ms;
  if (version_ >= high_watermark_since) request.topics[0].partitions[0].high_watermark = high_watermark_;
  send(load_frame(request, version_), Skimmer::Kind::fetch);
}

void Observer::fetch_snapshot() {
  auto request = snapshot_fetch(leader_epoch_, snapshot_end_, snapshot_epoch_, snapshot_position_, empty_arena());
  request.cluster_id = cluster_id_;
  request.replica_id = id_;
  send(load_frame(request, snapshot_version), Skimmer::Kind::snapshot);
}

void Observer::send(Bytes frame, Skimmer::Kind kind) {
  skimmer_.begin(kind);
  connection_.send(frame, ++correlation_id_, sink_ == nullptr ? &skimmer_ : nullptr);
}

// After an error, or when there is no leader yet: fetches again after a short pause.
void Observer::retry_later() {
  if (!pause_.in_flight) port_.timeout(pause_, port_.now_ns() + pause_ns);
}

void Observer::on_response(LoadConnection&, Bytes payload) {
  Reader reader(payload);
  const bool ours = reader.read_i32() == correlation_id_;
  skip_tagged_fields(reader);
  if (in_snapshot_) {
    messages::FetchSnapshotResponse response;
    if (ours && decode(reader, snapshot_version, empty_arena(), response)) {
      handle_snapshot(response);
    } else {
      retry_later();
    }
  } else {
    messages::FetchResponse response;
    if (ours && decode(reader, version_, empty_arena(), response)) {
      handle(response);
    } else {
      retry_later();
    }
  }
  const auto fetched = std::exchange(fetched_, std::nullopt);
  if (queue_ != nullptr) queue_->add(*this);
  else fetch();  // before the sink handles the batches, so that the controller does not wait for the sink
  if (sink_ == nullptr || !fetched) return;
  sink_->on_batches(fetched_batches_);
  sink_->on_fetched(*fetched);
}

void Observer::handle(const messages::FetchResponse& response) {
  if (response.responses.size() != 1 || response.responses[0].partitions.size() != 1) return retry_later();
  const auto& partition = response.responses[0].partitions[0];
  if (partition.current_leader.leader_epoch > leader_epoch_) {
    leader_epoch_ = partition.current_leader.leader_epoch;
    if (partition.error_code != ErrorCode::none) return;  // perhaps our epoch was too old: on_response() fetches again
  }
  if (partition.error_code != ErrorCode::none) return retry_later();
  if (partition.snapshot_id.end_offset.value >= 0) {
    return begin_snapshot(partition.snapshot_id.end_offset, partition.snapshot_id.epoch);
  }
  if (partition.diverging_epoch.epoch.value >= 0) {  // the leader has truncated records that we had read
    next_ = partition.diverging_epoch.end_offset;
    last_epoch_ = partition.diverging_epoch.epoch;
    return;
  }
  handle_records(partition.records.value_or(Bytes{}), partition.high_watermark);
}

void Observer::handle_records(Bytes records, Offset high_watermark) {
  const Whole whole = records.empty() ? Whole{0, skimmer_.last_batch()} : whole_batches(records);
  high_watermark_ = high_watermark;
  if (whole.last) {
    next_ = Offset{whole.last->last_offset().value + 1};
    last_epoch_ = whole.last->epoch;
  }
  fetched_batches_ = records.first(whole.size);
  fetched_ = {high_watermark, sent_ns_, port_.now_ns(), !whole.last && next_ >= high_watermark};
}

void Observer::begin_snapshot(Offset end, Epoch epoch) {
  in_snapshot_ = true;
  snapshot_end_ = end;
  snapshot_epoch_ = epoch;
  snapshot_position_ = 0;
  snapshot_rest_.clear();
}

void Observer::handle_snapshot(const messages::FetchSnapshotResponse& response) {
  const auto partition = only_partition(response.topics);
  if (!partition || partition->error_code != ErrorCode::none) {
    in_snapshot_ = false;  // start again: there may be a newer snapshot
    return retry_later();
  }
  const Bytes chunk = partition->unaligned_records.value_or(Bytes{});
  snapshot_rest_.insert(snapshot_rest_.end(), chunk.begin(), chunk.end());
  snapshot_position_ += static_cast<std::int64_t>(chunk.size() + skimmer_.dropped_bytes());
  const Whole whole = whole_batches(snapshot_rest_);
  if (sink_ != nullptr && whole.size > 0) sink_->on_batches(Bytes(snapshot_rest_).first(whole.size));
  snapshot_rest_.erase(snapshot_rest_.begin(), snapshot_rest_.begin() + static_cast<std::ptrdiff_t>(whole.size));
  if (snapshot_position_ < partition->size) return;
  in_snapshot_ = false;
  next_ = snapshot_end_;
  last_epoch_ = snapshot_epoch_;
}

}  // namespace hayward::tools
