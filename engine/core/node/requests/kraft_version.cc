// See kraft_version.h.
#include "engine/core/node/requests/kraft_version.h"

#include <utility>

#include "engine/core/node/append.h"
#include "engine/core/raft/state/control_records.h"

namespace hayward::core {

std::optional<std::string> why_not_raise_kraft_version(const NodeConfig& config, const raft::VoterHistory& voters,
                                                       const raft::Leader& leader) {
  for (const Voter& voter : voters.last().all()) {
    if (voter.id == config.node_id) continue;
    const Voter* update = leader.update_of(voter.id);
    const std::string who = "voter " + std::to_string(voter.id.value);
    if (update == nullptr) return who + " has not sent its addresses and its directory to the leader; is it running?";
    if (update->max_kraft_version < 1) return who + " does not support kraft.version 1";
  }
  return std::nullopt;
}

void raise_kraft_version(NodeState& node, std::int16_t version, const Time& now, Effects& out) {
  raft::VoterSet voters = node.raft.voters.last();
  for (const NodeId id : voters.ids()) {
    const bool self = id == node.config.node_id;
    voters = voters.with(self ? raft::self_voter(node.config) : *node.raft.quorum.leading()->update_of(id));
  }
  BatchBuilder batch(node.raft.log.end(), node.raft.quorum.epoch(), now.wall_ms, BatchKind::control);
  raft::add_kraft_version_and_voters(batch, version, voters, node.raft.voters, node.arena);
  append_control_batch(node, std::move(batch), now, out);
}

}  // namespace hayward::core
