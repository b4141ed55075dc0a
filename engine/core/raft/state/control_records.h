// The control records of raft: LeaderChange, KRaftVersion and Voters. Reads them, and appends them to a batch.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include <cstdint>
#include <span>

#include "engine/core/raft/voters/voters.h"
#include "engine/core/raft/voters/voters_record.h"
#include "engine/core/types.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/records/voters_record.h"
#include "schemas/runtime/arena.h"

namespace hayward::core::raft {

// The kraft.version range that this node supports.
inline constexpr std::int16_t min_kraft_version = 0;
inline constexpr std::int16_t max_kraft_version = 1;

VoterSet from_record(const records::VotersRecord& record);
inline records::VotersRecord to_record(const VoterSet& voters, Arena& arena) { return to_record(voters.all(), arena); }

// Adds the first records of an epoch. The first one is LeaderChange, which lists the voters that voted for the leader
// (`granting`). From kraft.version 1 on, KRaftVersion and Voters follow in two cases: the voter set is only known from
// the bootstrap snapshot, or the leader's own entry `self` has changed. Then the new voter set is also added to
// `history`.
void add_epoch_start(BatchBuilder& batch, const Voter& self, std::span<const NodeId> granting, VoterHistory& history,
                     Arena& arena);

// Adds a new voter set to `history`, and a Voters record with this set to the batch.
void add_voters(BatchBuilder& batch, const VoterSet& voters, VoterHistory& history, Arena& arena);
// Adds the records KRaftVersion and Voters to the batch, and their values to `history`. Needed for the upgrade to
// kraft.version 1, and by add_epoch_start().
void add_kraft_version_and_voters(BatchBuilder& batch, std::int16_t kraft_version, const VoterSet& voters,
                                  VoterHistory& history, Arena& arena);

}  // namespace hayward::core::raft
