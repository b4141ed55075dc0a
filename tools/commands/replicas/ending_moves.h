// Notices a reading in which a move has only half ended.
//
// Java's controller leaves a move out of its list as soon as it has decided on the end, without waiting for the commit.
// Until then, the brokers describe the partition with its old and its new replicas. A plan would take them all for the
// replication factor, and the mover would take them for the work of another command.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {

class EndingMoves {
 public:
  // Call this before the request, because a small move can end before any reading has listed it.
  void expect(const Move& move);
  // Call this for each reading. If it returns true, the reading must not be used.
  bool is_half_ended(const Cluster& cluster, double now_s);

 private:
  struct Known {
    Nodes replicas;  // the old and the new ones
    std::optional<double> unlisted_since_s{};
  };

  std::map<std::pair<std::string, PartitionIndex>, Known> moves_;
};

}  // namespace hayward::tools::replicas
