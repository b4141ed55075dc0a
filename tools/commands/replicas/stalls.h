// Notices moves that do not get closer to their end, and says why. It changes nothing, because only the user knows how
// much traffic the cluster can bear.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/commands/replicas/plan/pace.h"

namespace hayward::tools::replicas {

class Stalls {
 public:
  // Call this in each round. Returns one line for each broker that has held up a move for a minute, once in a minute.
  std::vector<std::string> check(const Cluster& cluster, const std::vector<PartitionRef>& moves, std::int64_t rate,
                                 double now_s);
  // The partitions whose move, of whichever tool, has not gained on its leader in the last minute.
  const StalledMoves& partitions() const { return partitions_; }

 private:
  struct Watch {
    double since_s = 0;
    std::int64_t lag = 0;          // at that time
    std::int64_t copied = 0;       // also at that time
    std::int64_t size = 0;         // of the leader's log, in the last round
    std::int64_t written = 0;      // to the leader's log since then; retention is not subtracted
    std::optional<Stall> stall{};  // in the minute before that time
  };

  std::map<std::pair<NodeId, std::string>, Watch> watches_;
  std::map<NodeId, double> told_s_;
  StalledMoves partitions_;
};

}  // namespace hayward::tools::replicas
