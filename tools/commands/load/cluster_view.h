// The state of the cluster as `hayward load` needs it, built from metadata records: leader and ISR of each partition,
// and which brokers exist and are fenced.
// Owner: LogWatcher. One thread at a time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "schemas/records/frame.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"
#include "tools/commands/load/alter_partition.h"

namespace hayward::tools {

class ClusterView {
 public:
  // The effect of one record, as far as LogWatcher needs it: the leader of a partition has changed, or a broker was
  // fenced.
  struct Change {
    enum class What : std::uint8_t { nothing, leader, fenced } what = What::nothing;
    NodeId before = no_node;  // for What::leader: the previous leader
    NodeId after = no_node;   // for What::leader: the new leader or no_node; for What::fenced: the fenced broker
  };

  // Applies the value of one record. Malformed records and records of other types are ignored.
  Change apply(Bytes value);

  // The number of partitions whose leader is in `nodes`, which must be sorted.
  std::size_t led_by(const std::vector<NodeId>& nodes) const;
  bool fenced(NodeId broker) const;
  // Returns up to `limit` partitions that have at least two in-sync replicas, all of them on unfenced brokers. The
  // names of their topics begin with the prefix.
  std::vector<LedPartition> partitions_to_alter(std::string_view topic_prefix, std::size_t limit) const;

 private:
  struct Partition {
    NodeId leader = no_node;
    LeaderEpoch leader_epoch{0};
    PartitionEpoch partition_epoch{0};
    std::vector<NodeId> isr;
  };
  struct Broker {
    BrokerEpoch epoch{-1};
    bool fenced = true;
  };
  template <class Record>
  Change decode_and_apply(const records::Frame& frame);
  template <class Record>
  Change apply_record(const Record& record);
  Change set_fenced(NodeId broker, bool fenced);

  std::unordered_map<TopicId, std::vector<Partition>> topics_;
  std::unordered_map<TopicId, std::string> names_;
  std::unordered_map<NodeId, Broker> brokers_;
  Arena arena_;
};

}  // namespace hayward::tools
