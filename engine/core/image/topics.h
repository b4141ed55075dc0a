// Topics and their partitions, with indexes by broker. All iterations have a deterministic order: topics by creation,
// partitions by slot.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/image/configs.h"
#include "engine/core/image/lookup_table.h"
#include "engine/core/image/min_isr.h"
#include "engine/core/image/partition.h"
#include "engine/core/image/partition_index.h"
#include "engine/core/image/slot_set.h"
#include "engine/core/image/topic.h"
#include "engine/core/image/topic_collisions.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// A topic without partitions while it is not in the image: before the topic is added, or after it was removed.
struct DetachedTopic {
  TopicId id;
  std::string name;
};

class Topics;

// The partitions in one of the sets of PartitionIndexes, in ascending order of slot.
class PartitionRange {
 public:
  PartitionRange(const Topics& topics, const SlotSet& slots) : topics_(&topics), slots_(&slots) {}

  class Iterator {
   public:
    using value_type = Partition;
    using difference_type = std::ptrdiff_t;
    Iterator() = default;
    Iterator(const Topics* topics, SlotSet::Iterator at) : topics_(topics), at_(at) {}
    const Partition& operator*() const;
    const Partition* operator->() const { return &**this; }
    Iterator& operator++() {
      ++at_;
      return *this;
    }
    Iterator operator++(int) {
      Iterator before = *this;
      ++at_;
      return before;
    }
    friend bool operator==(const Iterator& a, const Iterator& b) { return a.at_ == b.at_; }

   private:
    const Topics* topics_ = nullptr;
    SlotSet::Iterator at_;
  };

  // The image must not change while a range or an iterator is in use.
  Iterator begin() const { return {topics_, slots_->begin()}; }
  Iterator end() const { return {topics_, slots_->end()}; }
  std::size_t size() const { return slots_->size(); }
  bool empty() const { return slots_->empty(); }
  // Returns the first slot in this range that is not below `slot`. Work that is done in slices creates a new range for
  // each slice, and calls this function to continue where the previous slice ended.
  std::optional<std::uint32_t> next_slot(std::uint32_t slot) const { return slots_->at_or_after(slot); }
  const SlotSet& slots() const { return *slots_; }

 private:
  const Topics* topics_;
  const SlotSet* slots_;
};

class Topics {
 public:
  Topics() = default;
  Topics(const Topics&) = delete;
  Topics& operator=(const Topics&) = delete;
  Topics(Topics&&) = default;
  Topics& operator=(Topics&&) = default;

  // find() and partition() return nullptr if the topic or partition does not exist. The pointers are valid until the
  // next replay.
  const Topic* find(TopicId id) const;
  const Topic* find(std::string_view name) const;
  const Partition* partition(const Topic& topic, PartitionIndex index) const;
  const Partition* partition(TopicId id, PartitionIndex index) const;
  // Returns the topic of `partition`, which must be in this image.
  const Topic& topic_of(const Partition& partition) const { return at_ordinal(partition.topic); }
  const Partition& at_slot(std::uint32_t slot) const { return chunks_[slot / chunk_size][slot % chunk_size]; }

  // All topics in the order of their creation.
  const std::map<TopicOrdinal, Topic>& all() const { return topics_; }
  std::size_t partition_count() const { return partition_count_; }

  PartitionRange led_by(NodeId broker) const { return {*this, indexes_.broker(broker).leads}; }
  PartitionRange in_isr_of(NodeId broker) const { return {*this, indexes_.broker(broker).in_isr}; }
  PartitionRange replica_of(NodeId broker) const { return {*this, indexes_.broker(broker).replica}; }
  PartitionRange in_elr_of(NodeId broker) const { return {*this, indexes_.broker(broker).in_elr}; }
  // The partitions that have a replica on the broker but no leader.
  PartitionRange leaderless_of(NodeId broker) const { return {*this, indexes_.broker(broker).leaderless}; }
  PartitionRange leaderless() const { return {*this, indexes_.leaderless()}; }
  PartitionRange imbalanced() const { return {*this, indexes_.imbalanced()}; }
  PartitionRange reassigning() const { return {*this, indexes_.reassigning()}; }

  // Returns the name of a topic that has the same metric name as `name`, or nullptr. Metric names contain '_' instead
  // of '.'.
  const std::string* colliding_name(std::string_view name) const { return collisions_.find(name); }

  const PartitionIndexes& indexes() const { return indexes_; }
  const MinIsrIndex& min_isr() const { return min_isr_; }
  MinIsr min_isr_of(const Partition& partition) const { return min_isr_.of(topic_of(partition), partition); }
  // The approximate memory use of topics, partitions and indexes.
  std::size_t memory_bytes() const;

  // If `other` contains a topic, adds it and sets `other` to nullptr. If `other` is nullptr, removes the topic,
  // which must have no partitions, and moves it to `other`. Calling this again undoes the change.
  void exchange_topic(TopicOrdinal ordinal, std::unique_ptr<DetachedTopic>& other);
  // Call this after min.insync.replicas of the resource has changed, and after a topic was added.
  void read_min_isr(const Configs& configs, const ConfigResource& resource);
  // Swaps the present partition with `other`; nullopt stands for no partition. Calling this again undoes the change.
  void exchange_partition(TopicOrdinal topic, PartitionIndex index, std::optional<Partition>& other);
  // Moves the content to `garbage`. This object can then only be replaced or destroyed.
  void discard(Garbage& garbage);
  // The number of the next new topic.
  TopicOrdinal next_ordinal() const { return next_ordinal_; }

 private:
  static constexpr std::size_t chunk_size = 256;

  Topic& at_ordinal(TopicOrdinal ordinal) const;
  std::size_t position_of(const Topic& topic, PartitionIndex index) const;
  // add_partition and remove_partition also update the indexes.
  std::uint32_t add_partition(Partition&& partition);
  Partition remove_partition(std::uint32_t slot);
  Partition& mutable_slot(std::uint32_t slot) { return chunks_[slot / chunk_size][slot % chunk_size]; }
  void attach(TopicOrdinal ordinal, DetachedTopic&& from);
  std::unique_ptr<DetachedTopic> detach(TopicOrdinal ordinal);

  std::map<TopicOrdinal, Topic> topics_;
  // The topic of the last lookup, or nullptr. Records and partitions of one topic mostly follow each other.
  mutable Topic* recent_ = nullptr;
  LookupTable<TopicId, Topic, &Topic::id> by_id_;
  LookupTable<std::string_view, Topic, &Topic::name> by_name_;
  TopicCollisions collisions_;
  std::vector<std::unique_ptr<Partition[]>> chunks_;
  std::deque<std::uint32_t> free_slots_;
  std::uint32_t slots_used_ = 0;
  std::size_t partition_count_ = 0;
  TopicOrdinal next_ordinal_ = 0;
  PartitionIndexes indexes_;
  MinIsrIndex min_isr_;
};

inline const Partition& PartitionRange::Iterator::operator*() const { return topics_->at_slot(*at_); }

}  // namespace hayward::core
