// The follower role: fetches the log from the leader of its epoch. A voter becomes prospective if the leader does not
// answer within the fetch timeout, and much sooner if the leader is known to be gone. An observer keeps fetching.
// Owner: raft/state/quorum.h. Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/raft/state/replica_key.h"
#include "engine/core/types.h"

namespace hayward::core::raft {

struct Context;

struct Follower {
  NodeId leader = no_node;
  std::vector<Endpoint> leader_endpoints;  // never empty
  std::optional<ReplicaKey> voted;         // the replica that this node voted for in this epoch
  MonoTime fetch_deadline = mono_never;
  MonoTime early_election_at = mono_never;  // set when the leader is gone: start an election at this time at the latest
  bool fetched = false;                     // this leader has answered a fetch in this epoch
  bool has_caught_up = false;               // the log has reached the high watermark of this leader
  bool leader_gone = false;                 // the leader has said that it no longer leads
  bool leader_refuses = false;              // its port has refused the last request; only operators need to know this
  bool leader_silent = false;               // the leader does not answer probes (leader_watch.h)
  MonoTime voter_request_at{INT64_MIN};     // earliest time for the next request about the voter set (voter_requests.h)
  bool has_updated = false;                 // the leader has accepted this voter's addresses (kraft.version 0 only)
  bool update_was_refused = false;          // the leader has refused them at least once
  std::optional<SnapshotId> wanted_snapshot;  // must be loaded before the next fetch

  bool has_recent_leader(MonoTime now) const { return fetched && !leader_gone && now < fetch_deadline; }
  bool has_live_leader(MonoTime now) const { return has_recent_leader(now) && !leader_silent; }
};

// Fetches, or starts an election. Returns the time for the next call of this function.
MonoTime poll_follower(Context& context);
// Called when the leader has responded that it no longer leads. Schedules an early
// election. How long a voter waits depends on its rank and a random number, so that the voters do not compete for
// votes.
void leader_has_stopped_leading(Context& context);

}  // namespace hayward::core::raft
