// A view of all topics at one moment, which can be walked in slices while the topics change. If a topic or partition
// changes before the walk has visited it, its old state is saved here. So memory use depends only on how much changes
// during the walk.
// Owner: a FrozenImage. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "engine/core/image/partition.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class Topics;
struct Topic;
class Garbage;

class FrozenTopics {
 public:
  // Freezes the present state. `topics` must outlive this object.
  explicit FrozenTopics(const Topics& topics);
  ~FrozenTopics();

  class Visitor {
   public:
    virtual ~Visitor() = default;
    virtual void topic(TopicId id, std::string_view name) = 0;
    virtual void partition(TopicId topic, const Partition& partition) = 0;
  };
  // Continues the walk until the budget is spent: topics in the order of their creation, partitions by number. Returns
  // true when everything has been visited.
  bool walk(WalkBudget& budget, Visitor& visitor);

  // Before a topic is added or removed, call save_topic_before_change(). Before a partition is added, changed or
  // removed, call save_partition_before_change().
  void save_topic_before_change(TopicOrdinal ordinal);
  void save_partition_before_change(TopicOrdinal ordinal, PartitionIndex index);

  // Gives up the walk, and moves the saved values to `garbage`.
  void discard(Garbage& garbage);

  std::size_t saved_value_count() const { return saved_partitions_.size() + saved_topics_.size(); }

 private:
  using Key = std::pair<TopicOrdinal, PartitionIndex>;
  bool has_passed(TopicOrdinal ordinal) const { return ordinal < at_ || ordinal >= end_; }
  std::optional<TopicOrdinal> next_topic() const;
  // Calls visit(index, old state) for each partition that exists now or existed when the image was frozen, but skips
  // indexes below `from`. The old state is nullptr if the partition was created after the freeze. Stops when `visit`
  // returns false.
  template <class Visit>
  bool each_partition(const Topic& topic, std::int64_t from, Visit&& visit) const;
  // Visits the remaining partitions of one topic until the budget is spent. Returns true when all have been visited.
  bool visit_topic(const Topic& topic, WalkBudget& budget, Visitor& visitor);
  bool begin_topic(TopicId id, std::string_view name, WalkBudget& budget, Visitor& visitor);

  const Topics& topics_;
  const TopicOrdinal end_;         // topics with this number or a higher one were created after the freeze
  TopicOrdinal at_ = 0;            // the topic that the walk visits now or next
  bool begun_ = false;             // the topic `at_` has been visited, but perhaps not all of its partitions
  std::int64_t next_ = INT64_MIN;  // the lowest partition index that has not been visited
  // The old state of topics that were added or removed since the freeze; nullptr if the topic did not exist before.
  // They have no slots: partitions are removed before their topic, so they are in saved_partitions_.
  std::map<TopicOrdinal, std::unique_ptr<Topic>> saved_topics_;
  // The old state of partitions that have changed since the freeze; nullopt if the partition did not exist before.
  std::map<Key, std::optional<Partition>> saved_partitions_;
};

}  // namespace hayward::core
