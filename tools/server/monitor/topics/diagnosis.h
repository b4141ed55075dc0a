// What is wrong with a partition, and what an operator can do. `hayward explain` and the status page both give this
// advice. The facts are separate from the sentences, so that the page can group thousands of partitions by their cause.
// Owner: pure functions. diagnose() runs on the thread that owns the image.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/core/image/image.h"

namespace hayward::tools {

// Why a replica does not count as a working copy.
enum class Obstacle : std::uint8_t { unregistered, lost_disk, fenced, shutting_down, not_in_sync };

// How an offline partition gets a leader without an unclean election.
struct Remedy {
  std::vector<NodeId> start;    // any of these brokers brings it back; empty: none does
  bool is_last_leader = false;  // `start` is only the last leader, and may lack committed messages
  bool needs_disk = false;      // all of `start` have lost their disks, so starting them is not enough
  NodeId spare = no_node;       // then: a stopped broker with an older copy, if no other replica is available

  friend auto operator<=>(const Remedy&, const Remedy&) = default;
};

struct Diagnosis {
  struct Replica {
    NodeId broker;
    Obstacle obstacle;
  };
  std::vector<Replica> obstacles;  // in the order of the replicas
  bool offline = false;
  // Only for an offline partition:
  Remedy remedy;
  NodeId unclean_choice = no_node;  // whom an unclean election would choose
};

Diagnosis diagnose(const core::Image& image, const core::Partition& partition);

// All sentences about one partition. A healthy partition has none.
std::vector<std::string> advice_of(const Diagnosis& diagnosis);

// The parts of these sentences.
std::string_view predicate_of(Obstacle obstacle, bool plural);  // for example "is fenced"
std::string advice_of(const Remedy& remedy);
std::string unclean_advice(NodeId choice);

}  // namespace hayward::tools
