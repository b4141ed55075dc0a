// What is wrong with a partition, and what an operator can do. `hayward explain` and the status page both give this
// advice. The facts are separate from the sentences, so that the page can group thousands of partitions by their cause.
// diagnose() runs on the thread that owns the image.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/core/image/image.h"

namespace hayward::tools {

// Why a replica does not count as a working copy.
enum class Obstacle : std::uint8_t { unregistered, lost_disk, fenced, shutting_down, not_in_sync };

// How an offline partition gets a leader again.
//
// The metadata does not show whether a fenced broker has crashed; only its next registration does. After a crash, that
// registration removes the broker from the eligible leader replicas (ELR). The last leader is elected only when no
// eligible replica is left. So the remedy names all brokers that the worst case needs, and those that can be enough.
struct Remedy {
  // Who leads in the worst case.
  enum class Outcome : std::uint8_t {
    complete_copy,    // a replica that had all committed messages
    last_leader,      // the last leader, which may lack some
    first_available,  // any replica, because the topic allows unclean elections
    nobody,           // the operator must start an unclean election
  };

  // All lists are in ascending order, and the other two are parts of `start`.
  std::vector<NodeId> start{};            // the brokers to start or restart; empty: none helps
  std::vector<NodeId> enough_if_clean{};  // each of these avoids the worst case alone, if it has not crashed
  std::vector<NodeId> without_disk{};     // these need the disk with the replica back
  bool needs_all = false;                 // false: any one of `start` is enough
  Outcome outcome = Outcome::nobody;
  NodeId spare = no_node;  // a broker to start for an unclean election, if no other replica can become available

  friend auto operator<=>(const Remedy&, const Remedy&) = default;
};

// How a partition that is below its minimum ISR accepts writes again. All lists are in ascending order.
struct IsrRemedy {
  std::vector<NodeId> start{};        // the brokers whose replicas cannot catch up by themselves
  std::size_t how_many = 0;           // of `start` are needed; with 0, that list is empty
  std::vector<NodeId> catching_up{};  // active brokers whose replicas are not in sync
  bool needs_restart = false;         // one of `start` is running, but without the disk of this replica
  bool is_caused_by_move = false;     // only the new replicas of a move are missing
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
  // Only for a partition with a leader:
  core::MinIsr min_isr;
  std::size_t in_sync = 0;
  bool lacks_replica = false;
  IsrRemedy isr_remedy;
  std::string stopped_work;  // see core::stopped_work_text
};

Diagnosis diagnose(const core::Image& image, const core::Partition& partition);

// All sentences about one partition. A healthy partition has none.
std::vector<std::string> advice_of(const Diagnosis& diagnosis);

// The parts of these sentences.
std::string_view predicate_of(Obstacle obstacle, bool plural);  // for example "is fenced"
std::string advice_of(const Remedy& remedy);
std::string unclean_advice(const std::vector<NodeId>& choices);  // whom unclean elections would choose

}  // namespace hayward::tools
