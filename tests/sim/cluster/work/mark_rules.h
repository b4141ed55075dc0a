// The rules about marked brokers: a draining broker gets no new partition while enough others are active (invariant
// M1), a demoted broker is not elected if that can be avoided (M2), and in the end it leads nothing that another
// replica could lead (M3). Nor is it the preferred leader of a new partition (M4). The marks of a broker end with its
// unregistration, and at no other time (M5).
//
// The controller avoids a broker as soon as it begins to remove it in slices, but the log shows that only after the
// last slice. So a decision that passes a broker over is only a suspicion at first. The suspicion is dropped if that
// broker's registration changes soon, or if a failover may have cancelled the change.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/work/partition_rules.h"

namespace hayward::sim {

inline constexpr std::string_view cordon_key = "cordoned.log.dirs";
// The administrators also set this config whenever they change marks, which tells their batches from the controller's.
// Its record comes after those of the marks. They never delete a cordon.
inline constexpr std::string_view key_of_administrators = "max.connections";

class MarkRules {
 public:
  MarkRules(const FreshReplay& fresh, Judge& judge, Story& story) : fresh_(fresh), judge_(judge), story_(story) {}

  // Call this for each committed batch, before the fresh replay gets it.
  void commits(const EncodedBatch& batch);
  // Call this for each committed record, before the fresh replay gets it.
  void applying(const records::Frame& frame);
  void changed(const PartitionKey& key, const core::Partition* before, const core::Partition& after);
  // Describes a leadership that a demoted broker has not handed over; nullopt if there is none.
  std::optional<std::string> why_not_healthy() const;

 private:
  struct Suspicion {
    std::string violation;
    std::vector<core::BrokerRegistration> passed_over;
    std::int64_t since_wall_ms = 0;
    std::size_t later_batches = 0;
  };

  bool has_mark(std::string_view mark, NodeId broker) const;
  std::string cordon_of(NodeId broker) const;
  bool can_lead(const core::Partition& partition, NodeId broker) const;
  // The first of `candidates` that can lead and is not demoted; no_node if there is none.
  NodeId successor_among(std::span<const NodeId> candidates, const core::Partition& partition) const;
  void check_placement(const PartitionKey& key, const core::Partition& partition);
  void check_preferred_leader(const PartitionKey& key, const core::Partition& partition);
  void check_unregistration(NodeId broker);
  void check_election(const PartitionKey& key, const core::Partition* before, const core::Partition& after);
  void suspect(std::string violation, std::span<const NodeId> passed_over);

  const FreshReplay& fresh_;
  Judge& judge_;
  Story& story_;
  std::vector<Suspicion> suspicions_;
  std::vector<NodeId> unmarked_;  // they have just lost a mark or a cordon, and the log has not yet shown why
  std::vector<NodeId> cordoned_;  // they have lost their drain mark in this batch, but not their cordon
  std::map<NodeId, std::int64_t> lost_replica_wall_ms_;
  Epoch epoch_{-1};           // of the last batch
  std::int64_t wall_ms_ = 0;  // of the last batch
};

}  // namespace hayward::sim
