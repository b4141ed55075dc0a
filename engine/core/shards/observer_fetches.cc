// See observer_fetches.h.
#include "engine/core/shards/observer_fetches.h"

#include <algorithm>

#include "engine/core/encode_response.h"
#include "engine/core/raft/requests/fetch.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/records/frame.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/reader.h"

namespace hayward::core {
namespace {

using messages::FetchRequest;
using messages::FetchResponse;

constexpr PartitionIndex metadata_partition{0};
constexpr std::int16_t first_with_node_endpoints = 17;
constexpr std::size_t max_decoded_bytes = 4096;  // enough for the one topic and partition of a metadata fetch

const Endpoint* endpoint_on(const LeaderFacts& leader, std::string_view listener) {
  const auto at = std::ranges::find(leader.endpoints, listener, &Endpoint::listener);
  return at == leader.endpoints.end() ? nullptr : &*at;
}

bool has_only_routine_records(const EncodedBatch& batch) {
  using records::RecordType;
  const auto header = parse_batch_header(batch.bytes);
  if (!header || header->is_control()) return false;
  RecordIterator all(*header, batch.bytes);
  while (const auto record = all.next()) {
    const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
    if (!frame) return false;
    if (frame->type != RecordType::topic && frame->type != RecordType::partition && frame->type != RecordType::config &&
        frame->type != RecordType::no_op) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::optional<NodeId> fetching_replica(const Request& request) {
  if (request.api_key != FetchRequest::api_key) return std::nullopt;
  Arena arena;
  arena.limit_decoding(max_decoded_bytes);
  FetchRequest fetch;
  Reader reader(request.body);
  if (!decode(reader, request.api_version, arena, fetch)) return std::nullopt;
  return raft::replica_id_of(fetch, request.api_version);
}

void ObserverFetches::publish(const PublishLog& published, Offset begin, std::span<const BatchPtr> batches,
                              Answers& out) {
  if (published.leader != leader_) {
    answer_all(out);
    while (!queue_.empty()) answer_first_queued(out);
  }
  envelopes_.clear();
  if (!published.leader || !leader_ || published.leader->epoch != leader_->epoch) {
    window_.clear();
    window_begin_ = begin;
    contacts_.clear();
    high_watermark_ = published.high_watermark;
  }
  leader_ = published.leader;
  if (!leader_) return;
  log_start_ = published.log_start;
  awaited_ = published.awaited;
  add(batches);
  if (published.high_watermark != high_watermark_) {
    HAYWARD_ASSERT(published.high_watermark > high_watermark_, "R7: the high watermark only rises while leading");
    high_watermark_ = published.high_watermark;
    answer_all(out);
  }
  if (!awaited_.empty()) {
    std::erase_if(queue_, [&](const Call& call) {
      if (is_awaited(call)) answer_queued(call, out);
      return is_awaited(call);
    });
  }
  // Drop old batches only after the waiting fetches have been answered. These fetches need all new batches, even if the
  // new batches alone exceed window_bytes.
  const Offset needed = queue_.empty() ? high_watermark_ : queued_offsets_.begin()->first;
  while (window_.count() > 1 && window_.base_of(1) <= needed &&
         (window_.bytes() > limits_.window_bytes || window_.base_of(1) <= log_start_)) {
    drop_oldest();
  }
}

void ObserverFetches::add(std::span<const BatchPtr> batches) {
  for (const BatchPtr& batch : batches) {
    HAYWARD_ASSERT(!window_.empty() || batch->base == window_begin_, "committed batches arrive without gaps");
    window_.append(batch);
    if (has_many_brokers() || !queue_.empty()) pace_.committed(*batch);
  }
}

void ObserverFetches::drop_oldest() {
  window_.drop_first();
  window_begin_ = window_.base_of(0);
}

const FetchRequest::FetchPartition* ObserverFetches::find_answerable_partition(const FetchRequest& fetch,
                                                                               NodeId replica) const {
  if (fetch.topics.size() != 1 || fetch.topics[0].topic_id != metadata_topic_id ||
      fetch.topics[0].partitions.size() != 1) {
    return nullptr;
  }
  const FetchRequest::FetchPartition& asked = fetch.topics[0].partitions[0];
  const bool well_formed = asked.partition == metadata_partition && fetch.max_wait_ms >= 0 && fetch.max_bytes >= 0 &&
                           fetch.cluster_id.value_or(leader_->cluster_id) == leader_->cluster_id;
  const bool in_epoch = asked.current_leader_epoch == leader_->epoch && asked.last_fetched_epoch == leader_->epoch;
  // The response to a fetch from offset 0 may have to name a snapshot, which only the controller can do.
  const bool in_memory = asked.fetch_offset > Offset{0} && asked.fetch_offset >= std::max(window_begin_, log_start_) &&
                         asked.fetch_offset <= high_watermark_;
  // Queued fetches keep their batches in the window. A slow broker must not make it grow without end.
  if (window_.bytes() > 4 * limits_.window_bytes && asked.fetch_offset < window_.base_of(window_.count() / 2))
    return nullptr;
  const bool is_observer = replica != leader_->id && !std::ranges::binary_search(leader_->voters, replica) &&
                           leases_.find(replica).has_value();
  return well_formed && in_epoch && in_memory && is_observer ? &asked : nullptr;
}

bool ObserverFetches::take(const Request& request, Offset log_end, const Time& now, Answers& out) {
  if (!leader_ || request.api_key != FetchRequest::api_key) return false;
  if (endpoint_on(*leader_, request.listener) == nullptr)
    return false;  // the controller decides how to answer requests on an unknown listener (invariant P5)
  FetchRequest fetch;
  Reader reader(request.body);
  arena_.reset();
  arena_.limit_decoding(max_decoded_bytes);
  if (!decode(reader, request.api_version, arena_, fetch)) return false;
  const NodeId replica = raft::replica_id_of(fetch, request.api_version);
  const FetchRequest::FetchPartition* asked = find_answerable_partition(fetch, replica);
  if (asked == nullptr) return false;

  contacts_.insert_or_assign(replica,
                             ObserverContact{replica, asked->replica_directory_id, asked->fetch_offset, log_end, now});
  const Call call{.replica = replica,
                  .connection = request.connection,
                  .correlation_id = request.correlation_id,
                  .version = request.api_version,
                  .listener = request.listener,
                  .fetch_offset = asked->fetch_offset,
                  .max_bytes = std::min(fetch.max_bytes, leader_->max_bytes)};
  const bool may_wait = asked->fetch_offset == high_watermark_ && asked->high_watermark >= high_watermark_;
  if (may_wait && fetch.max_wait_ms > 0) {
    const MonoTime deadline = now.mono + ms_to_ns(fetch.max_wait_ms);
    const bool inserted = waiting_.try_emplace(call.connection, Waiting{call, deadline}).second;
    HAYWARD_ASSERT(inserted, "a connection has only one request at a time");
    by_deadline_.emplace(deadline, call.connection);
  } else {
    answer_in_turn(call, out);
  }
  return true;
}

void ObserverFetches::answer_due(MonoTime now, Answers& out) {
  while (!by_deadline_.empty() && by_deadline_.begin()->first <= now) {
    const auto at = waiting_.find(by_deadline_.begin()->second);
    answer(at->second.call, out);
    waiting_.erase(at);
    by_deadline_.erase(by_deadline_.begin());
  }
  if (next_slice() > now) return;
  std::size_t count = 0, bytes = 0;
  for (; !queue_.empty() && count < limits_.fetches_per_slice && bytes < limits_.fetch_bytes_per_slice; ++count) {
    answer_first_queued(out);
    bytes += out.back().records.size();
  }
  pace_.sent(count, std::max(leases_.size(), queue_.size()), now);
}

MonoTime ObserverFetches::next_slice() const {
  return queue_.empty() ? mono_never : pace_.next_slice(queued_offsets_.begin()->first);
}

MonoTime ObserverFetches::next_deadline() const {
  return std::min(next_slice(), by_deadline_.empty() ? mono_never : by_deadline_.begin()->first);
}

void ObserverFetches::answer_in_turn(const Call& call, Answers& out) {
  if (!has_many_brokers() || is_awaited(call)) return answer(call, out);
  queue_.push_back(call);
  ++queued_offsets_[call.fetch_offset];
}

void ObserverFetches::answer_queued(const Call& call, Answers& out) {
  answer(call, out);
  if (--queued_offsets_[call.fetch_offset] == 0) queued_offsets_.erase(call.fetch_offset);
}

void ObserverFetches::answer_first_queued(Answers& out) {
  answer_queued(queue_.front(), out);
  queue_.pop_front();
}

void ObserverFetches::forget(ConnectionId connection) {
  const auto at = waiting_.find(connection);
  if (at == waiting_.end()) return;
  by_deadline_.erase({at->second.deadline, connection});
  waiting_.erase(at);
}

std::optional<ObserverContacts> ObserverFetches::take_contacts() {
  if (contacts_.empty()) return std::nullopt;
  ObserverContacts contacts{.epoch = leader_->epoch, .observers = {}};
  for (const auto& [id, contact] : contacts_) contacts.observers.push_back(contact);
  contacts_.clear();
  return contacts;
}

void ObserverFetches::answer_all(Answers& out) {
  for (const auto& [connection, waiting] : waiting_) answer_in_turn(waiting.call, out);
  waiting_.clear();
  by_deadline_.clear();
}

const ObserverFetches::Envelope& ObserverFetches::envelope_for(const Call& call) {
  for (const Envelope& envelope : envelopes_) {
    if (envelope.version == call.version && envelope.listener == call.listener) return envelope;
  }
  FetchResponse::PartitionData partition;
  partition.partition_index = metadata_partition;
  partition.high_watermark = high_watermark_;
  partition.log_start_offset = log_start_;
  partition.current_leader = {leader_->id, leader_->epoch};
  partition.records = Bytes{};
  FetchResponse::FetchableTopicResponse topic;
  topic.topic_id = metadata_topic_id;
  auto& records = topic.partitions.push_back(arena_, partition).records;
  FetchResponse response;
  response.responses.push_back(arena_, topic);
  if (call.version >= first_with_node_endpoints) {
    const Endpoint& endpoint = *endpoint_on(*leader_, call.listener);
    response.node_endpoints.push_back(
        arena_, {.node_id = leader_->id, .host = endpoint.host, .port = endpoint.port, .rack = std::nullopt});
  }
  SplitAnswer split = split_answer(0, call.version, response, records);
  envelopes_.push_back({call.version, call.listener, std::move(split.head), std::move(split.tail)});
  ++encoded_;
  arena_.reset();
  return envelopes_.back();
}

void ObserverFetches::answer(const Call& call, Answers& out) {
  const Envelope& envelope = envelope_for(call);
  Answer& answer = out.emplace_back();
  answer.connection = call.connection;
  const FetchPieces::Fetch fetch{call.replica, call.connection, call.fetch_offset, high_watermark_,
                                 static_cast<std::size_t>(call.max_bytes)};
  const std::size_t max_bytes = pieces_.most_bytes(fetch, leases_.size());
  answer.records = window_.read(call.fetch_offset, high_watermark_, max_bytes);
  answer.head = envelope.head;
  Writer(answer.head).write_i32(call.correlation_id);
  pieces_.finish(fetch, max_bytes, answer.records, answer.head);
  if (answer.records.parts.empty()) {
    answer.head.push_back(std::byte{1});  // the compact length of no bytes
    answer.head.insert(answer.head.end(), envelope.tail.begin(), envelope.tail.end());
  } else {
    answer.tail = envelope.tail;
  }
  ++answered_;
}

void FetchPace::committed(const EncodedBatch& batch) {
  routine_bytes_ += batch.bytes.size();
  if (routine_bytes_ < limits_.fetch_bytes_per_slice && has_only_routine_records(batch)) return;
  last_urgent_ = batch.last;
  routine_bytes_ = 0;
}

void FetchPace::sent(std::size_t responses, std::size_t brokers, MonoTime now) {
  last_slice_ = now;
  if (now < rest_until_) return;  // an urgent slice does not delay the following ones
  const auto sharing = static_cast<std::int64_t>(std::max({brokers, responses, std::size_t{1}}));
  const std::int64_t each_ns = std::min(limits_.ns_per_paced_fetch, limits_.max_fetch_round_ns / sharing);
  // Quiet time is saved up for two rounds.
  rest_until_ =
      std::max(rest_until_, now + -2 * limits_.max_fetch_round_ns) + each_ns * static_cast<std::int64_t>(responses);
}

}  // namespace hayward::core
