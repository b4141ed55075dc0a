// See fetch.h.
#include "engine/core/node/requests/fetch.h"

#include <utility>

#include "engine/core/control/request/access.h"
#include "engine/core/encode_response.h"
#include "engine/core/node/brokers/late_brokers.h"
#include "engine/core/raft/requests/fetch.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"

namespace hayward::core {
namespace {

using messages::FetchRequest;
using messages::FetchResponse;

constexpr std::int16_t first_with_error_for_all = 7;
constexpr std::int16_t first_without_partitions_in_errors = 13;
constexpr std::int16_t first_with_node_endpoints = 17;

void refuse_fetch(NodeState& node, const Request& request, ErrorCode error, Effects& out) {
  FetchResponse response;
  response.error_code = error;
  node.sent_errors.add_errors_of(response);
  out.push_back(Reply{request.connection, encode_response(request.correlation_id, request.api_version, response)});
}

// In old versions of Fetch, the response must contain the error at each partition, not only once for the whole request.
void refuse_each_partition(NodeState& node, const Request& request, const FetchRequest& body, ErrorCode error,
                           Effects& out) {
  FetchResponse response;
  response.error_code = error;
  response.session_id = body.session_id;
  if (request.api_version < first_without_partitions_in_errors) {
    for (const auto& asked : body.topics) {
      auto& topic = response.responses.push_back(node.arena);
      topic.topic = asked.topic;
      for (const auto& partition : asked.partitions) {
        auto& refused = topic.partitions.push_back(node.arena);
        refused.partition_index = partition.partition;
        refused.error_code = error;
        refused.high_watermark = no_offset;
        refused.records = Bytes{};
      }
    }
  }
  node.sent_errors.add_errors_of(response);
  out.push_back(Reply{request.connection, encode_response(request.correlation_id, request.api_version, response)});
}

FetchResponse::PartitionData partition_response(const RaftState& raft, const FetchParameters& call,
                                                const raft::FetchOutcome& outcome) {
  FetchResponse::PartitionData partition;
  partition.partition_index = raft::metadata_partition;
  partition.error_code = outcome.error;
  partition.high_watermark = outcome.high_watermark;
  partition.log_start_offset = raft.log.start();
  partition.current_leader = {raft.quorum.leader(), raft.quorum.epoch()};
  // Never tell a replica that the replica itself is the leader (case P4).
  if (call.replica.id == raft.quorum.self().id || call.replica.id == raft.quorum.leader()) {
    partition.current_leader.leader_id = no_node;
  }
  if (outcome.position.kind == raft::FetchPosition::Kind::diverging) {
    partition.diverging_epoch = {outcome.position.diverging.epoch, outcome.position.diverging.end};
  } else if (outcome.position.kind == raft::FetchPosition::Kind::snapshot) {
    partition.snapshot_id = {outcome.position.snapshot.end, outcome.position.snapshot.epoch};
  }
  partition.records = Bytes{};  // must not be null (case P11)
  return partition;
}

void respond_to_fetch(NodeState& node, const FetchParameters& call, const raft::FetchOutcome& outcome, Effects& out) {
  if (node.stop.holds_fetches && node.raft.voters.last().find(call.replica.id) == nullptr)
    return node.waiting.fetches.add(call, mono_never);
  FetchResponse response;
  const bool sends_on = must_send_to_leader(node, call);
  if (must_send_away(node.raft, call.replica.id) || (sends_on && outcome.error == ErrorCode::unknown_leader_epoch)) {
    response.error_code = ErrorCode::broker_not_available;
    node.sent_errors.add_errors_of(response);
    return node.reply_without_epoch({call.connection, encode_response(call.correlation_id, call.version, response)},
                                    out);
  }
  FetchResponse::FetchableTopicResponse topic;
  topic.topic_id = metadata_topic_id;
  auto& partition = topic.partitions.push_back(node.arena, partition_response(node.raft, call, outcome));
  const bool withheld = node.brokers.ahead.withholds(node, call, outcome);
  if (withheld) {  // after this error, a broker changes nothing and asks again
    raft::FetchOutcome refusal;
    refusal.error = ErrorCode::unknown_leader_epoch;
    partition = partition_response(node.raft, call, refusal);
    partition.current_leader.leader_id = no_node;  // the broker may know another leader of this epoch (case P3)
  }
  // After this error, a broker follows the named leader only if it knows none. Otherwise it asks another controller.
  if (sends_on && outcome.error == ErrorCode::not_leader_or_follower)
    partition.error_code = ErrorCode::broker_not_available;
  response.responses.push_back(node.arena, topic);
  const bool names_leader = call.version >= first_with_node_endpoints && partition.current_leader.leader_id != no_node;
  if (names_leader && !add_leader_endpoint(node.raft_view(), {call.version, call.listener, node.arena}, response)) {
    partition.current_leader.leader_id = no_node;  // a leader without an address would mislead the replica (case P5)
  }
  if (withheld || !outcome.has_records()) {
    node.sent_errors.add_errors_of(response);
    out.push_back(Reply{call.connection, encode_response(call.correlation_id, call.version, response)});
    return;
  }
  SplitAnswer split = split_answer(call.correlation_id, call.version, response, partition.records);
  out.push_back(ReplyWithRecords{call.connection, std::move(split.head), std::move(split.tail), outcome.from,
                                 outcome.to, call.max_bytes, true, node.raft.voters.last().has(call.replica),
                                 node.raft.quorum.leading()->observer_count()});
}

// From the fetch offset, the leader knows which records the replica has.
void note_progress(NodeState& node, const FetchParameters& call, const raft::FetchOutcome& outcome, const Time& now,
                   Effects& out) {
  if (outcome.error != ErrorCode::none || outcome.position.kind != raft::FetchPosition::Kind::valid) return;
  note_fetch_of_forwarder(node, call.replica.id, call.fetch_offset, now.mono);
  raft::Leader& leader = *node.raft.quorum.leading();
  if (leader.fetched(call.replica, call.fetch_offset, node.raft.log.end(), node.raft.voters.last(), now.mono)) {
    raft::Context context = node.raft_context(now, out);
    raft::commit_up_to(context, leader.high_watermark());
  }
  note_fetch_of_late_broker(node, call.replica.id);
}

}  // namespace

bool must_send_away(const RaftState& raft, NodeId replica) {
  return !raft.quorum.durable() && raft.voters.last().find(replica) == nullptr;
}

void handle_fetch(NodeState& node, const Request& request, Decision access, const Time& now, Effects& out) {
  FetchRequest body;
  Reader reader(request.body);
  if (!decode(reader, request.api_version, node.arena, body)) {
    out.push_back(CloseConnection{request.connection, "malformed Fetch"});
    return;
  }
  if (access != Decision::allowed) {
    refuse_each_partition(node, request, body, access_error_code(access, request.api_key), out);
    return;
  }
  FetchParameters call;
  call.connection = request.connection;
  call.correlation_id = request.correlation_id;
  call.version = request.api_version;
  call.listener = request.listener;
  if (const ErrorCode error = raft::read_fetch(node.raft_view(), body, call); error != ErrorCode::none) {
    if (request.api_version < first_with_error_for_all) refuse_each_partition(node, request, body, error, out);
    else refuse_fetch(node, request, error, out);
    return;
  }
  raft::FetchOutcome outcome = raft::fetch(node.raft_view(), call);
  if (fetches_like_a_broker(node, call)) node.raft.empty_start.note_fetch(call, now.mono);
  node.brokers.ahead.note_fetch(node, call, now.mono, out);
  const bool withheld = node.brokers.ahead.withholds(node, call, outcome);
  if (!withheld) note_progress(node, call, outcome, now, out);
  if (!withheld && outcome.error == ErrorCode::none) warn_of_truncation(node, call, now, out);
  // The fetch may have raised the high watermark, so build the response again.
  if (outcome.error == ErrorCode::none) outcome = raft::fetch(node.raft_view(), call);
  if (withheld || raft::may_wait(outcome, call)) {
    const MonoTime deadline = now.mono + ms_to_ns(call.max_wait_ms);
    node.waiting.fetches.add(std::move(call), deadline);
  } else {
    respond_to_fetch(node, call, outcome, out);
  }
}

void answer_voters_fetches(NodeState& node, Effects& out) {
  if (node.waiting.fetches.size() == 0) return;
  answer_fetches(node, node.waiting.fetches.take_short_of(node.raft.log.end(), node.raft.voters.last()), out);
}

void note_observers(NodeState& node, const ObserverContacts& contacts, MonoTime now) {
  RaftState& raft = node.raft;
  raft::Leader* leader = raft.quorum.leading();
  if (leader == nullptr || contacts.epoch != raft.quorum.epoch()) return;
  for (const ObserverContact& contact : contacts.observers) {
    const raft::ReplicaKey replica{contact.replica, contact.directory};
    if (raft.voters.last().has(replica)) continue;  // it became a voter in the meantime
    leader->fetched(replica, contact.fetch_offset, contact.log_end, raft.voters.last(), contact.at.mono);
    note_fetch_of_forwarder(node, contact.replica, contact.fetch_offset, now);
    note_fetch_of_late_broker(node, contact.replica);
  }
}

void answer_fetches(NodeState& node, const std::vector<FetchParameters>& calls, Effects& out) {
  for (const FetchParameters& call : calls) {
    // Do not note the replica's progress again: the replica may have failed since it sent the request (invariant R16).
    const raft::FetchOutcome outcome = raft::fetch(node.raft_view(), call);
    respond_to_fetch(node, call, outcome, out);
    node.arena.reset();
  }
}

}  // namespace hayward::core
