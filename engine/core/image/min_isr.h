// Which partitions are below their minimum ISR (min.insync.replicas), so that producers with acks=all fail, and which
// are exactly at it, so that the next failure has this effect.
//
// One config can change the answer for a million partitions, and no step may visit that many. But the answer depends
// only on the topic's own minimum, the leader and the size of the ISR. So the index counts groups of partitions that
// agree in these, and a new config only judges the groups again. A partition with a full ISR is in no group, because
// Kafka never asks for more replicas than there are. Neither is an offline partition, which has its own count.
// The class Topics updates it with each change. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "engine/core/image/lookup_cache.h"
#include "engine/core/image/slot_set.h"
#include "engine/core/image/topic.h"

namespace hayward::core {

inline constexpr std::string_view min_isr_key = "min.insync.replicas";

// Returns 0 for nullptr, and 1 for a value that cannot be read.
std::int32_t parse_min_isr(const std::string* value);

enum class IsrLevel : std::uint8_t {
  enough,  // also a partition that is offline, or that lacks only the replicas which a move is still copying
  at_minimum,
  below_minimum,
};

// The minimum that the leader of one partition applies.
struct MinIsr {
  std::size_t needed = 1;   // at most the number of replicas
  bool is_assumed = false;  // the metadata has no value, so only the leader's file can tell
  IsrLevel level = IsrLevel::enough;
};

// Numbers of partitions.
struct MinIsrCounts {
  std::int64_t below = 0;
  std::int64_t at = 0;
  std::int64_t assumed = 0;  // they lack a replica, and would be below the minimum if their leader's file set enough
  friend bool operator==(const MinIsrCounts&, const MinIsrCounts&) = default;
};

class MinIsrIndex {
 public:
  // The value that `node` finds in the metadata for this topic: the topic's own, or else the node's, or else the
  // cluster's. With nullopt, the node uses its file.
  std::optional<std::int32_t> stored(const Topic& topic, NodeId node) const { return stored(topic.min_isr, node); }
  MinIsr of(const Topic& topic, const Partition& partition) const;

  const MinIsrCounts& counts() const { return counts_; }
  // At most `most` topics that have a partition at this level.
  std::set<TopicOrdinal> some_topics(IsrLevel level, std::size_t most) const;

  // `before` is nullptr if the partition was added, and `now` is nullptr if it was removed.
  void update(Topic& topic, const Partition* before, const Partition* now);
  // Called when min.insync.replicas has changed. `value` is nullptr if it was deleted.
  void set_of_topic(Topic& topic, const std::string* value);
  // `name` is the id of a node, or empty for the whole cluster.
  void set_of_node(std::string_view name, const std::string* value);

 private:
  struct Group {
    IsrShape shape;
    std::int32_t own_minimum = 0;  // of one of its topics; those of the others have the same effect
    std::int64_t partitions = 0;
    SlotSet topics;  // their ordinals
  };

  std::optional<std::int32_t> stored(std::int32_t own_minimum, NodeId node) const;
  IsrLevel level_of(const Group& group) const;
  void count(const Group& group, std::int64_t partitions);
  void change_shape(Topic& topic, const IsrShape& shape, std::int32_t partitions);
  // `changes_topics`: these are the first or the last partitions that the topic has in the group.
  void change_group(const Topic& topic, const IsrShape& shape, std::int64_t partitions, bool changes_topics);

  std::map<std::uint64_t, Group> groups_;  // none is empty; those of one leader are neighbours
  LookupCache<std::uint64_t, Group> by_key_;
  std::map<NodeId, std::int32_t> of_nodes_;
  std::int32_t of_cluster_ = 0;  // 0: not set
  MinIsrCounts counts_;
};

}  // namespace hayward::core
