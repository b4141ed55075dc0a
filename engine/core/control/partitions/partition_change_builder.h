// Builds the change record of one partition. The caller asks for a new ISR, new replicas or an election; the builder
// adds what Kafka's rules on reassignments, eligible leader replicas (ELR), elections and epochs require.
// Owner: engine/core/control; lives for one partition of one operation. Runs on shard 0.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/image/partition.h"
#include "engine/core/metadata_version.h"
#include "schemas/records/partition_change_record.h"

namespace hayward::core {

// Each kind of election chooses a demoted broker only if it cannot choose another one.
enum class Election : std::uint8_t {
  preferred,  // elects the first replica if it may lead, otherwise like `online`
  requested,  // like `preferred`, but as in Kafka, also elects a broker that has not found this controller yet
  online,     // keeps the leader if possible, otherwise elects a replica of the ISR, or of the ELR if the ISR is empty
  unclean,    // like `online`, but as a last resort elects any active replica, which can lose records
  hand_over,  // replaces a demoted leader by a replica that is not demoted, otherwise like `online`
  chosen,     // like `unclean`, but the last resort is only the first replica, even if it is demoted or has a new disk
};

class PartitionChangeBuilder {
 public:
  struct Rules {
    MetadataVersion version;
    bool elr_enabled = false;
    std::size_t min_isr = 1;  // min.insync.replicas, at most the replication factor
    MarkedBrokers demoted{};
  };

  // `partition` and `eligibility` must outlive the builder.
  PartitionChangeBuilder(const Partition& partition, TopicId topic, const Eligibility& eligibility, const Rules& rules);
  PartitionChangeBuilder(const PartitionChangeBuilder&) = delete;
  PartitionChangeBuilder& operator=(const PartitionChangeBuilder&) = delete;

  PartitionChangeBuilder& target_isr(std::span<const NodeId> isr);
  // The new ISR is the old one without the members for which `leaves` is true.
  template <class Leaves>
  PartitionChangeBuilder& remove_from_isr(Leaves leaves) {
    std::erase_if(isr_, leaves);
    return *this;
  }
  bool isr_is_empty() const { return isr_.empty(); }
  PartitionChangeBuilder& target_replicas(std::span<const NodeId> replicas);
  PartitionChangeBuilder& target_removing(std::span<const NodeId> replicas);
  PartitionChangeBuilder& target_adding(std::span<const NodeId> replicas);
  PartitionChangeBuilder& target_recovery_state(LeaderRecoveryState state);
  PartitionChangeBuilder& election(Election election);
  // If a new leader is needed, elects the valid replica with the fewest leaderships, and not the first one.
  PartitionChangeBuilder& spread_leaders(std::function<std::int64_t(NodeId)> leaderships);
  // Sets the log directory in which `broker` has its replica.
  PartitionChangeBuilder& directory(NodeId broker, DirectoryId directory);
  // The same for a replica whose old directory is gone, so that it has no records (image/emptied_replicas.h).
  PartitionChangeBuilder& directory_after_loss(NodeId broker, DirectoryId directory);

  // Returns nullptr if nothing changes. The record is valid as long as the builder exists. Call this only once.
  const records::PartitionChangeRecord* build();

 private:
  using Nodes = std::vector<NodeId>;
  struct Elected {
    NodeId node = no_node;
    bool unclean = false;
  };

  void empty_isr_of_leaving_brokers();
  void complete_reassignment();
  void populate_elr();
  bool may_lead(NodeId node) const;
  DirectoryId directory_of(NodeId node) const;
  bool is_emptied_and_ready(NodeId node) const;
  bool all_are_emptied() const;
  void replace_placeholders();
  bool is_valid_leader(NodeId node) const;
  std::optional<NodeId> best_valid_leader(bool is_demoted) const;
  bool can_elect_last_known_leader() const;
  Elected elect() const;
  void apply_election();
  bool leader_unchanged() const { return record_.leader == no_leader_change; }
  void bump_leader_epoch_if_replica_left();
  void write_elr();
  void write_isr();
  void write_last_known_leader();
  void write_assignment();
  void write_directories();
  bool is_no_op() const;

  static constexpr NodeId no_leader_change{-2};

  const Partition& partition_;
  const Eligibility& eligibility_;
  Rules rules_;
  Election election_ = Election::online;
  std::function<std::int64_t(NodeId)> leaderships_;  // set by spread_leaders()
  Nodes isr_;
  std::span<const NodeId> replicas_;  // those of the partition, or new_replicas_
  Nodes new_replicas_;
  Nodes removing_;
  Nodes adding_;
  Nodes elr_;
  NodeId last_known_leader_ = no_node;
  Nodes unclean_isr_;                              // the ISR after an unclean election: only the new leader
  std::map<NodeId, DirectoryId> new_directories_;  // set by directory()
  std::vector<DirectoryId> directories_;
  LeaderRecoveryState recovery_state_;
  records::PartitionChangeRecord record_;
};

}  // namespace hayward::core
