// Builds the control record VotersRecord, for the log, for snapshots and for `hayward format`.
// Owner: engine/core/raft. Runs on any shard.
#pragma once

#include <vector>

#include "engine/core/types.h"
#include "schemas/records/voters_record.h"
#include "schemas/runtime/arena.h"

namespace hayward::core::raft {

// The record refers to the strings in `voters` and to arrays in `arena`, so both must outlive it.
inline records::VotersRecord to_record(const std::vector<Voter>& voters, Arena& arena) {
  records::VotersRecord record;
  for (const Voter& voter : voters) {
    records::VotersRecord::Voter& entry = record.voters.push_back(arena);
    entry.voter_id = voter.id;
    entry.voter_directory_id = voter.directory;
    for (const Endpoint& e : voter.endpoints) entry.endpoints.push_back(arena, {e.listener, e.host, e.port});
    entry.kraft_version_feature = {voter.min_kraft_version, voter.max_kraft_version};
  }
  return record;
}

}  // namespace hayward::core::raft
