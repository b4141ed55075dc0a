// The planner: a pure function from the state of a cluster and a goal to the moves that reach the goal.
//
// A move that is under way counts as done. So planning again in the middle of the work gives the rest of the work, and
// the command needs no memory. A plan makes no copy that its goal does not need, and its cost is linear in the number
// of partitions.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/commands/replicas/plan/cluster.h"

namespace hayward::tools::replicas {

struct Obstacle : PartitionRef {
  enum class Kind : std::uint8_t {
    no_leader,
    too_few_brokers,
    no_space,
    fewer_racks,
    broker_down,
    cannot_give,
    not_in_sync,
    // The Risks that the user has not accepted.
    weaker,
    pauses_clients,
    no_spare_replica,
  };

  Kind kind = Kind::no_leader;
  NodeId broker = no_node;  // for `fill`, whose obstacles concern a broker and no partition
};

// The harm that a move does to its partition.
struct Risks {
  bool is_weaker = false;           // it survives fewer failures of racks afterwards (safety.h)
  bool pauses_clients = false;      // while it is copied
  bool has_no_spare = false;        // with its lower factor, the loss of one broker or rack stops its writes
  bool gives_up_dead_rack = false;  // it is weaker than it was while all its brokers ran; this needs no consent

  bool any() const { return is_weaker || pauses_clients || has_no_spare || gives_up_dead_rack; }
};

struct Goal {
  enum class Kind : std::uint8_t {
    drain,   // `brokers` hold no replica
    fill,    // `brokers` hold their share of the replicas and of the preferred leaderships
    racks,   // each partition uses as many racks as it can, and as evenly
    factor,  // each partition of `topic` has `factor` replicas
  };

  Kind kind = Kind::drain;
  Nodes brokers{};
  std::string topic{};
  std::size_t factor = 0;
  int max_disk_percent = 80;
  // Whether to go on if the brokers that would keep a partition in its racks are down or full.
  bool allow_fewer_racks = false;
  bool accepts_risks = false;
  // A broker that restarts during the work must not cause harm that the user has never seen. So once a plan is
  // confirmed, this names the only partitions that may take a risk.
  std::optional<std::set<std::string>> confirmed_risks{};

  std::optional<Obstacle::Kind> objection(const PartitionRef& partition, const Risks& risks) const;
};

struct NewReplica {
  NodeId broker;
  std::size_t directory = 0;
};

struct Move : PartitionRef {
  Nodes target{};
  std::vector<NewReplica> added{};  // empty if the move only removes or reorders replicas
  Risks risks{};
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
