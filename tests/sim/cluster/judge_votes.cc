// The part of the Judge that checks pre-votes (invariant R15): a node in contact with its leader does not grant a
// pre-vote, and a candidate begins a new epoch only after a majority has granted its pre-vote, or after the leader has
// named it as its only successor.
#include <algorithm>

#include "engine/core/node/report.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/vote_request.h"
#include "schemas/messages/vote_response.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/reader.h"
#include "tests/sim/cluster/judge.h"

namespace hayward::sim {

bool Judge::leader_answers(const Machine& machine) const {
  return machine.node().report({{clock_.now_ns()}, clock_.wall_ms()}).leader_id != no_node;
}

void Judge::note_vote_request(const Machine& machine, const core::Request& request, Requester& from) const {
  if (request.api_key != messages::VoteRequest::api_key) return;
  Arena arena;
  Reader reader(request.body);
  messages::VoteRequest vote;
  if (!decode(reader, request.api_version, arena, vote) || vote.topics.empty()) return;
  const auto& partition = vote.topics[0].partitions[0];
  if (!partition.pre_vote) return;
  from.pre_vote = partition.replica_epoch;
  from.leader_answered = leader_answers(machine);
}

void Judge::note_resignation(const Machine& machine, const core::Request& request) {
  if (request.api_key != messages::EndQuorumEpochRequest::api_key) return;
  Arena arena;
  Reader reader(request.body);
  messages::EndQuorumEpochRequest end;
  if (!decode(reader, request.api_version, arena, end) || end.topics.empty()) return;
  const auto& partition = end.topics[0].partitions[0];
  const auto& successors = partition.preferred_candidates;
  if (successors.size() == 1 && successors[0].candidate_id == machine.config().node_id)
    chosen_.insert({machine.id(), partition.leader_epoch});
}

void Judge::check_pre_vote(Machine& machine, const Requester& to, Bytes frame) {
  Arena arena;
  Reader reader(response_body(frame, to.api_key, to.version));
  messages::VoteResponse response;
  if (!decode(reader, to.version, arena, response) || response.topics.empty()) return;
  if (!response.topics[0].partitions[0].vote_granted) return;
  story_.count("R15");
  pre_votes_[{to.id, to.pre_vote}].insert(machine.id());
  // The node decides about the pre-vote when the request arrives, but it may have to write to its disk before it
  // answers. So a granted pre-vote is an error only if the node was in contact with its leader both at the arrival of
  // the request and at the time of the answer.
  if (to.leader_answered && leader_answers(machine))
    report("R15: " + text(machine.id()) + " grants a pre-vote to " + text(to.id) +
           ", although its own leader answers it");
}

void Judge::check_candidate(Machine& machine, Seen& seen, Epoch epoch) {
  if (chosen_.contains({machine.id(), Epoch{epoch.value - 1}})) return;
  const std::vector<Id> voters = oracle_.voters_of(seen.log.view());
  const std::set<Id>& granted = pre_votes_[{machine.id(), Epoch{epoch.value - 1}}];
  const auto votes = static_cast<std::size_t>(
      std::ranges::count_if(voters, [&](Id voter) { return voter == machine.id() || granted.contains(voter); }));
  if (votes <= voters.size() / 2)
    report("R15: " + text(machine.id()) + " begins epoch " + std::to_string(epoch.value) + " with " +
           std::to_string(votes) + " of " + std::to_string(voters.size()) + " pre-votes");
}

}  // namespace hayward::sim
