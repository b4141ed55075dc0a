// See java_observer.h.
#include "tests/sim/cluster/lost/java_observer.h"

#include <algorithm>
#include <array>
#include <utility>

#include "schemas/batch/batch_reader.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/fetch_request.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

// Fetches use one connection for each controller, which has the number of its host.
constexpr Connections::Number registration_connection = 100, heartbeat_connection = 101;
constexpr std::int16_t observer_fetch_version = 18, registration_version = 4;

}  // namespace

BatchMark mark_of(Bytes batch) {
  const BatchHeader header = *parse_batch_header(batch);
  return {Offset{header.last_offset().value + 1}, header.epoch, header.crc};
}

JavaObserver::JavaObserver(SimClock& clock, SimNetwork& network, SimDisk& no_disk, Options options, std::uint64_t seed)
    : clock_(clock), network_(network), no_disk_(no_disk), options_(std::move(options)), prng_(seed) {}

void JavaObserver::start() {
  if (runs() || is_harmed_) return;
  port_ = std::make_unique<SimPort>(clock_, no_disk_, prng_.next());
  port_->attach(network_, static_cast<Host>(id().value), {.recv_buffers = 0, .recv_buffer_bytes = 0});
  const auto ended = [this](Connections::Number connection) {
    if (connection == asked_) end_fetch(false);
  };
  connections_ = std::make_unique<Connections>(
      *port_, options_.controllers, prng_.next(),
      Connections::Events{.received = [this](auto connection, Bytes frame) { received(connection, frame); },
                          .ended = ended});
  high_watermark_ = no_offset;
  incarnation_ = IncarnationId{prng_.uuid()};
  broker_epoch_ = BrokerEpoch{-1};
  asked_ = 0;
  next_fetch_ns_ = next_heartbeat_ns_ = clock_.now_ns();
}

void JavaObserver::kill() {
  port_.reset();
  connections_.reset();
}

std::int64_t JavaObserver::next_due_ns() const {
  if (!runs()) return SimPort::never;
  return std::max(std::min({port_->next_due_ns(), next_fetch_ns_, next_heartbeat_ns_}), clock_.now_ns());
}

void JavaObserver::run() {
  port_->run_once(false);
  if (is_harmed_) return kill();
  if (clock_.now_ns() >= next_heartbeat_ns_) send_to_active_controller();
  if (clock_.now_ns() < next_fetch_ns_) return;
  if (asked_ == 0) return send_fetch();
  connections_->close(asked_);
  end_fetch(false);
}

void JavaObserver::send_fetch() {
  Arena arena;
  messages::FetchRequest request;
  request.cluster_id = options_.cluster_id;
  request.replica_state.replica_id = id();
  request.max_wait_ms = 500;
  request.max_bytes = 1 << 20;
  auto& topic = request.topics.push_back(arena);
  topic.topic_id = metadata_topic_id;
  auto& partition = topic.partitions.push_back(arena);
  partition.current_leader_epoch = epoch_;
  partition.fetch_offset = end();
  partition.last_fetched_epoch = copy_.empty() ? Epoch{0} : copy_.back().epoch;
  partition.replica_directory_id = directory_of(id().value);
  if (options_.sends_high_watermark) partition.high_watermark = high_watermark_;
  const bool asks_leader = leader_ != no_node && !std::exchange(leader_backs_off_, false);
  asked_ =
      asks_leader ? static_cast<Host>(leader_.value) : options_.controllers[prng_.below(options_.controllers.size())];
  next_fetch_ns_ = clock_.now_ns() + 2000 * ms;
  connections_->send(asked_, request_frame(request, observer_fetch_version, 1), asked_);
}

// A real broker repeats a failed fetch sooner, which would only cost the simulation time.
void JavaObserver::end_fetch(bool is_handled) {
  leader_backs_off_ = !is_handled && NodeId{static_cast<std::int32_t>(asked_)} == leader_;
  next_fetch_ns_ = clock_.now_ns() + (leader_backs_off_ ? 0 : is_handled ? 10 * ms : 40 * ms);
  asked_ = 0;
}

void JavaObserver::send_to_active_controller() {
  next_heartbeat_ns_ = clock_.now_ns() + 2000 * ms;
  connections_->close(registration_connection);
  connections_->close(heartbeat_connection);
  if (leader_ == no_node) return;
  const auto to = static_cast<Host>(leader_.value);
  if (broker_epoch_ != BrokerEpoch{-1}) {
    messages::BrokerHeartbeatRequest request;
    request.broker_id = id();
    request.broker_epoch = broker_epoch_;
    request.current_metadata_offset = Offset{end().value - 1};
    return connections_->send(heartbeat_connection, request_frame(request, 2, 1), to);
  }
  Arena arena;
  messages::BrokerRegistrationRequest request;
  request.broker_id = id();
  request.cluster_id = options_.cluster_id;
  request.incarnation_id = incarnation_;
  request.features.push_back(arena, {"metadata.version", 7, 33});
  request.features.push_back(arena, {"kraft.version", 0, 1});
  request.log_dirs.push_back(arena, directory_of(id().value));
  connections_->send(registration_connection, request_frame(request, registration_version, 1), to);
}

void JavaObserver::received(Connections::Number connection, Bytes frame) {
  Arena arena;
  if (connection == registration_connection) {
    messages::BrokerRegistrationResponse response;
    if (read_response(frame, registration_version, 1, arena, response)) broker_epoch_ = response.broker_epoch;
  } else if (connection == asked_) {
    messages::FetchResponse response;
    const bool has_partition =
        read_response(frame, observer_fetch_version, 1, arena, response) && response.error_code == ErrorCode::none;
    end_fetch(has_partition && handle(response.responses[0].partitions[0]));
  }
}

bool JavaObserver::handle(const messages::FetchResponse::PartitionData& answer) {
  const ErrorCode error = answer.error_code;
  const NodeId leader = answer.current_leader.leader_id;
  const Epoch epoch = answer.current_leader.leader_epoch;
  if (epoch < epoch_ || error == ErrorCode::unknown_leader_epoch) return true;
  if (epoch > epoch_ || error == ErrorCode::fenced_leader_epoch || error == ErrorCode::not_leader_or_follower) {
    if (epoch > epoch_ || leader_ == no_node) leader_ = leader;
    else if (leader != no_node && leader != leader_) suffer(Harm::exits);
    epoch_ = epoch;
    return true;
  }
  const bool is_news = leader_ == no_node && leader != no_node;
  if (is_news) leader_ = leader;
  if (error != ErrorCode::none) return is_news;
  if (const auto& at = answer.diverging_epoch; at.epoch >= Epoch{0}) truncate(at.end_offset, at.epoch);
  else if (answer.snapshot_id.epoch >= Epoch{0}) load_snapshot(answer.snapshot_id.end_offset);
  else append(answer);
  return true;
}

void JavaObserver::append(const messages::FetchResponse::PartitionData& answer) {
  Bytes records = answer.records.value_or(Bytes{});
  if (!records.empty() && !options_.continues(asked_, copy_)) return suffer(Harm::mixed);
  while (const auto header = check_batch(records)) {
    copy_.push_back(mark_of(records));
    records = records.subspan(header->size());
  }
  if (options_.uncommitted) std::ranges::copy(options_.uncommitted(asked_, copy_), std::back_inserter(copy_));
  if (answer.high_watermark >= Offset{0}) high_watermark_ = std::min(answer.high_watermark, end());
}

void JavaObserver::truncate(Offset end, Epoch epoch) {
  if (options_.committed == nullptr) return suffer(Harm::cut);
  while (!copy_.empty() && (copy_.back().end > end || copy_.back().epoch > epoch)) {
    if (std::ranges::find(*options_.committed, copy_.back()) != options_.committed->end()) return suffer(Harm::cut);
    copy_.pop_back();
  }
}

void JavaObserver::load_snapshot(Offset end) {
  if (options_.committed == nullptr || end < high_watermark_) return suffer(Harm::cut);
  const History& committed = *options_.committed;
  copy_.assign(committed.begin(), std::ranges::upper_bound(committed, end, {}, &BatchMark::end));
  high_watermark_ = end;
}

std::string JavaObserver::describe(Harm harm, Host controller) const {
  constexpr std::array<std::string_view, 3> harms = {" exits", " must cut its copy", " mixes two histories"};
  return "broker " + std::to_string(id().value) + std::string(harms.at(static_cast<std::size_t>(harm))) +
         " because of " + text(static_cast<Id>(controller));
}

void JavaObserver::suffer(Harm harm) {
  is_harmed_ = true;
  options_.harmed(*this, asked_, harm);
}

}  // namespace hayward::sim
