// The part of the oracle that checks the messages on the network. R3, P5 and so on are the ids in
// docs/internals/invariants.md and tests/cases.md. Owner: Oracle.
#include "schemas/messages/api_keys.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/begin_quorum_epoch_response.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/end_quorum_epoch_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/vote_request.h"
#include "schemas/messages/vote_response.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/reader.h"
#include "tests/sim/oracle/oracle.h"

namespace hayward::sim {
namespace {

using namespace messages;

template <class Message>
std::optional<Message> decoded(Bytes body, std::int16_t version, Arena& arena) {
  Message message;
  Reader reader(body);
  if (!decode(reader, version, arena, message)) return std::nullopt;
  return message;
}

}  // namespace

bool is_anonymous_fetch(std::int16_t api_key, std::int16_t version, Bytes body) {
  if (api_key != FetchRequest::api_key) return false;
  Arena arena;
  const auto request = decoded<FetchRequest>(body, version, arena);
  return request && request->replica_id == no_node && request->replica_state.replica_id == no_node;
}

Bytes response_body(Bytes frame, std::int16_t api_key, std::int16_t version) {
  return frame.subspan(find_api(api_key)->response_header_version(version) >= 1 ? 5 : 4);
}

void Oracle::request_sent(Id from, Id to, std::int16_t api_key, std::int16_t version, Bytes body, Offset flushed) {
  Arena arena;
  const Node& node = nodes_[from];
  // A node must not send an epoch that is newer than the epoch on its disk. It may send an older one.
  const auto check_durable = [&](Epoch epoch, const char* what) {
    if (epoch > node.persisted.epoch) {
      report_violation("R3: " + text(from) + " sends " + what + in_epoch(epoch) + ", but quorum-state has epoch " +
                       std::to_string(node.persisted.epoch.value));
    }
  };
  if (api_key == VoteRequest::api_key) {
    const auto& p = decoded<VoteRequest>(body, version, arena)->topics[0].partitions[0];
    check_durable(p.replica_epoch, "Vote");
    const bool is_current = !p.pre_vote && p.replica_epoch == node.persisted.epoch;
    if (is_current && node.persisted.voted.value != from) {
      report_violation("R3: " + text(from) + " asks for votes, but quorum-state does not have its vote for itself");
    }
    if (to == from) report_violation("P4: " + text(from) + " sends Vote to itself");
  } else if (api_key == BeginQuorumEpochRequest::api_key) {
    const auto& p = decoded<BeginQuorumEpochRequest>(body, version, arena)->topics[0].partitions[0];
    check_durable(p.leader_epoch, "BeginQuorumEpoch");
    note_leader(p.leader_id.value, p.leader_epoch, "BeginQuorumEpoch");
    if (p.leader_id.value != from) report_violation("R1: " + text(from) + " announces another node as leader");
  } else if (api_key == EndQuorumEpochRequest::api_key) {
    const auto request = decoded<EndQuorumEpochRequest>(body, version, arena);
    check_durable(request->topics[0].partitions[0].leader_epoch, "EndQuorumEpoch");
    if (request->leader_endpoints.empty()) report_violation("P5: EndQuorumEpoch without endpoints");
  } else if (api_key == FetchRequest::api_key) {
    const auto request = decoded<FetchRequest>(body, version, arena);
    // Without an id, a fetch only reads, and the leader cannot count it.
    if (is_anonymous_fetch(api_key, version, body)) return;
    const auto& p = request->topics[0].partitions[0];
    check_durable(p.current_leader_epoch, "Fetch");
    if (p.fetch_offset > flushed) {
      report_violation("R11: " + text(from) + " fetches from offset " + std::to_string(p.fetch_offset.value) +
                       ", but its log is flushed only up to " + std::to_string(flushed.value));
    }
  }
}

void Oracle::check_answer_leader(Id from, Id to, Epoch epoch, NodeId leader, std::size_t endpoints, bool can_carry,
                                 bool claimed) {
  const Node& node = nodes_[from];
  if (epoch > node.persisted.epoch) {
    report_violation("R3: " + text(from) + " answers" + in_epoch(epoch) + ", but quorum-state has epoch " +
                     std::to_string(node.persisted.epoch.value));
  }
  if (leader == no_node) return;
  note_leader(leader.value, epoch, "a response");
  if (leader.value == to && !claimed) {
    report_violation("P4: the response of " + text(from) + " names its receiver " + text(to) + " as the leader" +
                     in_epoch(epoch));
  }
  if (can_carry && endpoints == 0) report_violation("P5: " + text(from) + " names a leader without its endpoint");
}

void Oracle::response_sent(Id from, Id to, std::int16_t api_key, std::int16_t version, Bytes body) {
  Arena arena;
  // A response may name its receiver as the leader only if the receiver's request has said that the receiver is the
  // leader (`claimed`).
  const auto check = [&](const auto& response, bool can_carry, bool claimed) {
    if (!response) return report_violation(text(from) + " sends a response that cannot be decoded");
    if (response->topics.empty()) return;
    const auto& p = response->topics[0].partitions[0];
    if (p.error_code == ErrorCode::invalid_request) {
      report_violation("P1: " + text(from) + " answers INVALID_REQUEST for the partition");
    }
    check_answer_leader(from, to, p.leader_epoch, p.leader_id, response->node_endpoints.size(), can_carry, claimed);
  };
  if (api_key == VoteRequest::api_key) {
    const auto response = decoded<VoteResponse>(body, version, arena);
    check(response, version >= 1, false);
  } else if (api_key == BeginQuorumEpochRequest::api_key) {
    check(decoded<BeginQuorumEpochResponse>(body, version, arena), version >= 1, true);
  } else if (api_key == EndQuorumEpochRequest::api_key) {
    check(decoded<EndQuorumEpochResponse>(body, version, arena), version >= 1, true);
  } else if (api_key == FetchRequest::api_key) {
    const auto response = decoded<FetchResponse>(body, version, arena);
    if (!response) return report_violation(text(from) + " sends a Fetch response that cannot be decoded");
    if (response->responses.empty()) return;
    const auto& p = response->responses[0].partitions[0];
    if (p.error_code == ErrorCode::invalid_request) {
      report_violation("P1: " + text(from) + " answers INVALID_REQUEST for the partition");
    }
    if (!p.records) report_violation("P11: " + text(from) + " sends null as records");
    check_answer_leader(from, to, p.current_leader.leader_epoch, p.current_leader.leader_id,
                        response->node_endpoints.size(), version >= 17, false);
    if (p.error_code == ErrorCode::none && p.current_leader.leader_id.value == from) {
      note_leader(from, p.current_leader.leader_epoch, "Fetch");
    }
  }
}

}  // namespace hayward::sim
