// Lookups in topics and partitions, and changes to them. See topics.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/topics.h"

#include <algorithm>

#include "schemas/runtime/assert.h"

namespace hayward::core {

const Topic* Topics::find(TopicId id) const {
  if (recent_ == nullptr || recent_->id != id) recent_ = by_id_.find(id);
  return recent_;
}

Topic& Topics::at_ordinal(TopicOrdinal ordinal) const {
  if (recent_ == nullptr || recent_->ordinal != ordinal) recent_ = const_cast<Topic*>(&topics_.at(ordinal));
  return *recent_;
}

const Topic* Topics::find(std::string_view name) const { return by_name_.find(name); }

// Returns the position of partition `index` in topic.slots, or the position where it would be inserted. Tries the
// position `index` first, because partitions are usually numbered from 0 without gaps.
std::size_t Topics::position_of(const Topic& topic, PartitionIndex index) const {
  const auto guess = static_cast<std::size_t>(index.value);
  if (index.value >= 0 && guess < topic.slots.size() && at_slot(topic.slots[guess]).index == index) return guess;
  if (topic.slots.empty() || at_slot(topic.slots.back()).index < index) return topic.slots.size();
  const auto at = std::lower_bound(topic.slots.begin(), topic.slots.end(), index,
                                   [this](std::uint32_t slot, PartitionIndex i) { return at_slot(slot).index < i; });
  return static_cast<std::size_t>(at - topic.slots.begin());
}

const Partition* Topics::partition(const Topic& topic, PartitionIndex index) const {
  const std::size_t at = position_of(topic, index);
  if (at == topic.slots.size()) return nullptr;
  const Partition& partition = at_slot(topic.slots[at]);
  return partition.index == index ? &partition : nullptr;
}

const Partition* Topics::partition(TopicId id, PartitionIndex index) const {
  const Topic* topic = find(id);
  return topic ? partition(*topic, index) : nullptr;
}

std::uint32_t Topics::add_partition(Partition&& partition) {
  std::uint32_t slot;
  if (free_slots_.empty()) {
    slot = slots_used_++;
    if (slot / chunk_size == chunks_.size()) chunks_.push_back(std::make_unique<Partition[]>(chunk_size));
  } else {
    slot = free_slots_.back();
    free_slots_.pop_back();
  }
  mutable_slot(slot) = std::move(partition);
  indexes_.update(slot, nullptr, &at_slot(slot));
  ++partition_count_;
  return slot;
}

Partition Topics::remove_partition(std::uint32_t slot) {
  indexes_.update(slot, &at_slot(slot), nullptr);
  Partition taken = std::move(mutable_slot(slot));
  mutable_slot(slot) = Partition();
  free_slots_.push_back(slot);
  --partition_count_;
  return taken;
}

void Topics::exchange_topic(TopicOrdinal ordinal, std::unique_ptr<DetachedTopic>& other) {
  if (!other) {
    other = detach(ordinal);
    return;
  }
  attach(ordinal, std::move(*other));
  other.reset();
}

void Topics::read_min_isr(const Configs& configs, const ConfigResource& resource) {
  const auto at = configs.all().find(resource);
  const std::string* value = nullptr;
  if (at != configs.all().end()) {
    if (const auto entry = at->second.find(min_isr_key); entry != at->second.end()) value = &entry->second;
  }
  if (resource.type == ConfigResourceType::broker) min_isr_.set_of_node(resource.name, value);
  if (resource.type != ConfigResourceType::topic) return;
  Topic* topic = recent_ != nullptr && recent_->name == resource.name ? recent_ : by_name_.find(resource.name);
  if (topic != nullptr) min_isr_.set_of_topic(*topic, value);
}

void Topics::attach(TopicOrdinal ordinal, DetachedTopic&& from) {
  const std::size_t before = topics_.size();
  Topic& topic = topics_.try_emplace(topics_.end(), ordinal)->second;
  HAYWARD_ASSERT(topics_.size() > before, "a new topic has a new ordinal");
  recent_ = &topic;
  topic.id = from.id;
  topic.name = std::move(from.name);
  topic.ordinal = ordinal;
  by_id_.insert(&topic);
  by_name_.insert(&topic);
  collisions_.add(topic);
  next_ordinal_ = std::max(next_ordinal_, ordinal + 1);
}

std::unique_ptr<DetachedTopic> Topics::detach(TopicOrdinal ordinal) {
  const auto at = topics_.find(ordinal);
  HAYWARD_ASSERT(at != topics_.end(), "a topic that is removed exists");
  Topic& topic = at->second;
  auto taken = std::make_unique<DetachedTopic>();
  taken->id = topic.id;
  HAYWARD_ASSERT(topic.slots.empty(), "the partitions are removed before their topic");
  by_id_.erase(&topic);
  by_name_.erase(&topic);
  collisions_.remove(topic);
  taken->name = std::move(topic.name);
  recent_ = nullptr;
  topics_.erase(at);
  return taken;
}

[[gnu::flatten]] void Topics::exchange_partition(TopicOrdinal ordinal, PartitionIndex index,
                                                 std::optional<Partition>& other) {
  Topic& topic = at_ordinal(ordinal);
  const std::size_t at = position_of(topic, index);
  const auto position = topic.slots.begin() + static_cast<std::ptrdiff_t>(at);
  if (at == topic.slots.size() || at_slot(topic.slots[at]).index != index) {
    HAYWARD_ASSERT(other.has_value(), "a partition that is removed exists");
    min_isr_.update(topic, nullptr, &*other);
    topic.slots.insert(position, add_partition(std::move(*other)));
    other.reset();
  } else if (!other) {
    other = remove_partition(topic.slots[at]);
    min_isr_.update(topic, &*other, nullptr);
    topic.slots.erase(position);
  } else {
    const std::uint32_t slot = topic.slots[at];
    std::swap(mutable_slot(slot), *other);
    indexes_.update(slot, &*other, &at_slot(slot));
    min_isr_.update(topic, &*other, &at_slot(slot));
  }
}

void Topics::discard(Garbage& garbage) {
  garbage.add(std::move(chunks_), chunk_size);
  garbage.add(std::move(topics_));
  collisions_.discard(garbage);
  by_id_.discard(garbage);
  by_name_.discard(garbage);
}

std::size_t Topics::memory_bytes() const {
  constexpr std::size_t map_node = 40;  // estimated bytes per map entry for pointers, hash and allocator overhead
  std::size_t bytes = chunks_.size() * chunk_size * sizeof(Partition) + chunks_.capacity() * sizeof(chunks_[0]) +
                      free_slots_.size() * sizeof(std::uint32_t) + indexes_.heap_bytes() + by_id_.heap_bytes() +
                      by_name_.heap_bytes();
  for (std::uint32_t slot = 0; slot < slots_used_; ++slot) bytes += at_slot(slot).heap_bytes();
  for (const auto& [ordinal, topic] : topics_) {
    bytes += sizeof(ordinal) + sizeof(topic) + topic.name.capacity() + topic.slots.capacity() * sizeof(std::uint32_t) +
             map_node;
  }
  return bytes;
}

}  // namespace hayward::core
