// Checks of the invariants in docs/internals/invariants.md that are visible in the image. check() looks at one image;
// InvariantHistory compares the successive images of one node. Both read the whole image, so they are meant for tests
// and the simulator. The controller itself calls check_change() for each partition that it writes.
// check() covers C1-C4, C17, a part of C8, and the image's own indexes. InvariantHistory covers C5-C8 and C18.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "engine/core/image/image.h"

namespace hayward::core {

// Returns the first broken invariant, for example "C1: topic foo partition 3: leader 5 is not in the ISR [1, 2]", or
// nullopt if all hold.
std::optional<std::string> check(const Image& image);

// Checks C1 to C4 for a partition that is about to change from `before` (null if it is new) to `next`. Java's
// controller can leave partitions that break these rules, and it must be possible to fence their brokers and to repair
// them. So if `before` already breaks a rule, only a newly elected leader is checked.
std::optional<std::string> check_change(const Image& image, const Topic& topic, const Partition* before,
                                        const Partition& next);
// ReplayError::expected of a record that check_change() has refused.
inline constexpr std::string_view valid_partition = "a partition that keeps the invariants";

// Checks that the indexes of partitions by broker match the partitions. Its errors begin with "index: ". check()
// includes this check.
std::optional<std::string> check_indexes(const Topics& topics);
// The same for the counts of partitions at and below their minimum ISR.
std::optional<std::string> check_min_isr(const Image& image);

// Checks that epochs and ids only rise and that topic ids are never used again. Call observe() only with committed
// states, in the order of the log.
class InvariantHistory {
 public:
  std::optional<std::string> observe(const Image& image);

 private:
  struct PartitionSeen {
    NodeId leader;
    LeaderEpoch leader_epoch;
    PartitionEpoch partition_epoch;
    std::uint64_t content = 0;
  };
  struct BrokerSeen {
    BrokerEpoch epoch;
    IncarnationId incarnation_id;
  };

  std::optional<std::string> observe_topics(const Topics& topics);
  std::optional<std::string> observe_partition(const Topic& topic, const Partition& now);
  std::optional<std::string> observe_brokers(const Cluster& cluster);

  std::map<TopicId, std::string> topics_;  // the topics of the last observed image
  std::set<TopicId> gone_;
  std::map<std::pair<TopicId, PartitionIndex>, PartitionSeen> partitions_;
  std::map<NodeId, BrokerSeen> brokers_;
  std::int64_t next_producer_id_ = -1;
};

}  // namespace hayward::core
