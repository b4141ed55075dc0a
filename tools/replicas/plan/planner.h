// The planner: a pure function from the state of a cluster and a goal to the moves that reach the goal.
//
// A move that is under way counts as done. So planning again in the middle of the work gives the rest of the work, and
// the command needs no memory. A plan makes no copy that its goal does not need, and its cost is linear in the number
// of partitions.
// Owner: `hayward replicas`; pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/replicas/plan/cluster.h"

namespace hayward::tools::replicas {

struct Goal {
  enum class Kind : std::uint8_t {
    drain,   // `brokers` hold no replica
    fill,    // `brokers` hold their share of the replicas and of the preferred leaderships
    racks,   // each partition uses as many racks as it can
    factor,  // each partition of `topic` has `factor` replicas
  };

  Kind kind = Kind::drain;
  Nodes brokers{};
  std::string topic{};
  std::size_t factor = 0;
  int max_disk_percent = 80;
  // Whether to go on if the brokers that would keep a partition in its racks are down or full.
  bool allow_fewer_racks = false;
};

struct NewReplica {
  NodeId broker;
  std::size_t directory = 0;
};

struct Move : PartitionRef {
  Nodes target{};
  std::vector<NewReplica> added{};  // empty if the move only removes or reorders replicas
};

struct Obstacle : PartitionRef {
  enum class Kind : std::uint8_t { no_leader, too_few_brokers, no_space, fewer_racks, broker_down, cannot_give };

  Kind kind = Kind::no_leader;
  NodeId broker = no_node;  // for `fill`, whose obstacles concern a broker and no partition
};

// Points into the Cluster that it was made for.
struct Plan {
  std::vector<Move> moves;
  std::vector<PartitionRef> under_way;  // moves that must end before the goal is reached
  std::vector<PartitionRef> elections;  // their preferred replica is to become the leader
  std::vector<Obstacle> obstacles;      // what keeps the rest of the goal out of reach
};

// Says why the goal makes no sense for this cluster, or returns an empty text.
std::string check_goal(const Cluster& cluster, const Goal& goal);

Plan make_plan(const Cluster& cluster, const Goal& goal);

}  // namespace hayward::tools::replicas
