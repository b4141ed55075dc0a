// The brokers and partitions according to the committed metadata log, as one broker sees them. Implemented
// independently of the engine, so that it can detect records that must not occur.
// Owner: a model broker, or a test that reads the log itself.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "schemas/records/frame.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::sim {

struct PartitionKey {
  TopicId topic;
  PartitionIndex index;
  friend auto operator<=>(const PartitionKey&, const PartitionKey&) = default;
};

class BrokerView {
 public:
  struct Broker {
    BrokerEpoch epoch{-1};
    IncarnationId incarnation;
    bool fenced = true;
    bool shutting_down = false;
    Offset registered_at{-1};
    Offset unfenced_at{-1};  // offset of the last record that unfenced the broker; -1 if none
    Offset fenced_at{-1};    // offset of the last record that fenced the broker after its registration; -1 if none
    bool may_join() const { return !fenced && !shutting_down; }
  };
  struct Partition {
    std::vector<NodeId> replicas;
    std::vector<NodeId> isr;
    NodeId leader{-1};
    LeaderEpoch leader_epoch{0};
    PartitionEpoch partition_epoch{0};
    bool has_elr = false;
    bool has_last_known_elr = false;
    std::vector<DirectoryId> directories{};

    // Whether the replica has lost its directory, so that it must not lead (C29).
    bool is_emptied(NodeId replica) const;
  };

  // Applies one committed batch. Batches must come in order. Control batches only change the offset.
  void apply(Bytes batch);
  // Forgets everything, including the highest epochs.
  void reset();
  // Replaces the state by a snapshot, given as its batches in order. Does not check the records.
  void load_snapshot(Bytes batches, Offset last_contained);

  Offset offset() const { return offset_; }  // last applied offset; -1 if none
  const std::map<NodeId, Broker>& brokers() const { return brokers_; }
  const Broker* broker(NodeId id) const;
  const std::map<PartitionKey, Partition>& partitions() const { return partitions_; }
  bool assigns(const PartitionKey& key, NodeId replica) const;
  // Whether a partition has no leader although a member of its ISR is active (V5).
  bool has_needlessly_offline_partition() const;
  // The min.insync.replicas of a topic.
  std::size_t min_isr(TopicId topic) const;
  // The number of applied records that may have changed a broker or a partition.
  std::uint64_t changes() const { return changes_; }
  std::uint64_t fences() const { return fences_; }  // number of records that have fenced a broker
  // The first record that breaks a rule (P8, C5 to C8, L7); nullopt if there is none.
  const std::optional<std::string>& violation() const { return violation_; }

 private:
  void apply_record(Offset offset, Bytes value);
  void apply_broker_record(Offset offset, const records::Frame& frame);
  void apply_partition_record(const records::Frame& frame);
  void apply_config_record(const records::Frame& frame);
  void register_broker(Offset offset, const records::Frame& frame);
  void change_registration(Offset offset, const records::Frame& frame);
  void clear_elrs(const records::Frame& frame);
  void change_partition(const records::Frame& frame);
  void check_leader(const PartitionKey& key, const Partition& partition);
  void fail(std::string what);

  Arena arena_;
  Offset offset_{-1};
  std::map<NodeId, Broker> brokers_;
  std::map<PartitionKey, Partition> partitions_;
  std::map<TopicId, std::string> topic_names_;
  std::map<std::string, std::size_t> min_isrs_;  // by topic name; "" is the default of the cluster
  std::map<NodeId, BrokerEpoch> highest_epochs_;
  std::map<std::pair<PartitionKey, LeaderEpoch>, NodeId> leaders_;  // kept forever to check C5
  std::uint64_t changes_ = 0;
  std::uint64_t fences_ = 0;
  // The records of an open transaction. They take effect together at its end.
  std::vector<std::pair<Offset, Buffer>> transaction_;
  bool in_transaction_ = false;
  bool in_snapshot_ = false;
  std::optional<std::string> violation_;
};

}  // namespace hayward::sim
