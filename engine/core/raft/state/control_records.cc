// See control_records.h.
#include "engine/core/raft/state/control_records.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "schemas/batch/control.h"
#include "schemas/runtime/assert.h"

namespace hayward::core::raft {
namespace {

Voter from_record(const records::VotersRecord::Voter& record) {
  Voter voter;
  voter.id = record.voter_id;
  voter.directory = record.voter_directory_id;
  for (const auto& endpoint : record.endpoints) {
    voter.endpoints.push_back({std::string(endpoint.name), std::string(endpoint.host), endpoint.port, 0});
  }
  voter.min_kraft_version = record.kraft_version_feature.min_supported_version;
  voter.max_kraft_version = record.kraft_version_feature.max_supported_version;
  return voter;
}

records::LeaderChangeMessage leader_change(NodeId leader, std::span<const NodeId> granting, const VoterSet& voters,
                                           Arena& arena) {
  records::LeaderChangeMessage message;
  message.leader_id = leader;
  for (const Voter& voter : voters.all()) {
    records::LeaderChangeMessage::Voter entry;
    entry.voter_id = voter.id;
    message.voters.push_back(arena, entry);
    if (std::find(granting.begin(), granting.end(), voter.id) != granting.end())
      message.granting_voters.push_back(arena, entry);
  }
  return message;
}

}  // namespace

VoterSet from_record(const records::VotersRecord& record) {
  std::vector<Voter> voters;
  for (const auto& voter : record.voters) voters.push_back(from_record(voter));
  return VoterSet(std::move(voters));
}

void add_epoch_start(BatchBuilder& batch, const Voter& self, std::span<const NodeId> granting, VoterHistory& history,
                     Arena& arena) {
  add_control(batch, leader_change(self.id, granting, history.last(), arena));
  if (history.kraft_version() == 0) return;
  const Voter* own_entry = history.last().find(self.id);
  // If the leader has no entry in the voter set, it was removed, and the removal is not committed yet. It must not add
  // itself again: only one change of the voters may be open at a time (invariant R14).
  const bool is_up_to_date = own_entry == nullptr || same_entry(*own_entry, self);
  if (history.last_offset() != VoterHistory::from_bootstrap && is_up_to_date) return;
  add_kraft_version_and_voters(batch, history.kraft_version(), history.last().with(self), history, arena);
}

void add_voters(BatchBuilder& batch, const VoterSet& voters, VoterHistory& history, Arena& arena) {
  const bool added = history.add_voters(batch.next_offset(), voters);
  HAYWARD_ASSERT(added, "R14: a new Voters record comes after the last one");
  add_control(batch, to_record(voters, arena));
}

void add_kraft_version_and_voters(BatchBuilder& batch, std::int16_t kraft_version, const VoterSet& voters,
                                  VoterHistory& history, Arena& arena) {
  records::KRaftVersionRecord version;
  version.kraft_version = kraft_version;
  const bool added = history.add_kraft_version(batch.next_offset(), kraft_version);
  HAYWARD_ASSERT(added, "R14: a new KRaftVersion record comes after the last one");
  add_control(batch, version);
  add_voters(batch, voters, history, arena);
}

}  // namespace hayward::core::raft
