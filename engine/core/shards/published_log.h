// Decides what the controller publishes so that shards can answer observers' fetches themselves: that this node leads,
// who the voters are, and how far the log is committed. Only committed data is published, so no response shows records
// that may be lost (invariant C12). Voters always fetch from the controller, because their fetches advance the high
// watermark.
// Owner: core::Node. Runs on shard 0.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "engine/core/effect.h"
#include "engine/core/raft/voters/voters.h"
#include "engine/core/start.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class PublishedLog {
 public:
  // Call this after each event. Publishes what has changed. `active`: this node leads `epoch` and is the active
  // controller. `suspects` are listed with the voters, so that they also fetch from the controller (invariant R25).
  // `awaited` only goes out with other news, because responses begin to wait for brokers at a commit.
  void update(bool active, const NodeConfig& config, Epoch epoch, const raft::VoterHistory& voters,
              const std::set<NodeId>& suspects, Offset high_watermark, Offset log_start, std::vector<NodeId> awaited,
              Effects& out);

 private:
  std::shared_ptr<const LeaderFacts> leader_;  // null while nothing is published
  Offset voters_offset_ = no_offset;           // offset of the voter set in `leader_`
  std::set<NodeId> suspects_;                  // as listed in `leader_`
  Offset high_watermark_ = no_offset;
  Offset log_start_ = no_offset;
};

}  // namespace hayward::core
