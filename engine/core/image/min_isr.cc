// See min_isr.h.
// Runs on shard 0.
#include "engine/core/image/min_isr.h"

#include <algorithm>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/image/sorted_search.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

// nullopt: no config can put this partition at or below its minimum.
std::optional<IsrShape> shape_of(const Partition* partition) {
  if (partition == nullptr || !partition->has_leader()) return std::nullopt;
  const std::size_t in_sync = partition->isr().size();
  if (in_sync >= partition->replicas().size()) return std::nullopt;
  return IsrShape{partition->leader, static_cast<std::int32_t>(in_sync),
                  partition->is_reassigning() && !partition->lacks_old_replica()};
}

// The cap by the number of replicas does not matter here, because the ISR of a shape is smaller than that number.
IsrLevel level_of_shape(const IsrShape& shape, std::int32_t minimum) {
  if (shape.in_sync < minimum) return IsrLevel::below_minimum;
  return shape.in_sync == minimum && !shape.only_copies ? IsrLevel::at_minimum : IsrLevel::enough;
}

// One number, because a failover looks up a group for each partition. It has only how the topic's minimum compares with
// the ISR, so users cannot make ever more groups.
std::uint64_t key_of(const IsrShape& shape, std::int32_t own_minimum) {
  const std::uint64_t relation = own_minimum == 0               ? 0
                                 : own_minimum < shape.in_sync  ? 1
                                 : own_minimum == shape.in_sync ? 2
                                                                : 3;
  return std::uint64_t{static_cast<std::uint32_t>(shape.leader.value)} << 32 |
         static_cast<std::uint64_t>(shape.in_sync) << 3 | (shape.only_copies ? 4U : 0U) | relation;
}

}  // namespace

std::int32_t parse_min_isr(const std::string* value) {
  return value == nullptr ? 0 : static_cast<std::int32_t>(parse_integer(trim(*value), 1, INT32_MAX).value_or(1));
}

std::optional<std::int32_t> MinIsrIndex::stored(std::int32_t own_minimum, NodeId node) const {
  if (own_minimum > 0) return own_minimum;
  if (const auto at = of_nodes_.find(node); at != of_nodes_.end()) return at->second;
  return of_cluster_ > 0 ? std::optional(of_cluster_) : std::nullopt;
}

MinIsr MinIsrIndex::of(const Topic& topic, const Partition& partition) const {
  const std::optional<std::int32_t> value = stored(topic, partition.leader);
  const std::int32_t minimum = value.value_or(1);
  const std::optional<IsrShape> shape = shape_of(&partition);
  return {std::min(static_cast<std::size_t>(minimum), partition.replicas().size()), !value,
          shape ? level_of_shape(*shape, minimum) : IsrLevel::enough};
}

IsrLevel MinIsrIndex::level_of(const Group& group) const {
  return level_of_shape(group.shape, stored(group.own_minimum, group.shape.leader).value_or(1));
}

void MinIsrIndex::count(const Group& group, std::int64_t partitions) {
  const std::optional<std::int32_t> minimum = stored(group.own_minimum, group.shape.leader);
  const IsrLevel level = level_of_shape(group.shape, minimum.value_or(1));
  if (level == IsrLevel::below_minimum) counts_.below += partitions;
  if (level == IsrLevel::at_minimum) counts_.at += partitions;
  if (!minimum && !group.shape.only_copies) counts_.assumed += partitions;
}

std::set<TopicOrdinal> MinIsrIndex::some_topics(IsrLevel level, std::size_t most) const {
  std::set<TopicOrdinal> found;
  for (const auto& [key, group] : groups_) {
    if (level_of(group) != level) continue;
    for (const TopicOrdinal topic : group.topics) {
      if (found.size() == most) return found;
      found.insert(topic);
    }
  }
  return found;
}

void MinIsrIndex::change_group(const Topic& topic, const IsrShape& shape, std::int64_t partitions,
                               bool changes_topics) {
  const std::uint64_t key = key_of(shape, topic.min_isr);
  Group* found = by_key_.find(groups_, key);
  Group& group = found != nullptr ? *found : groups_.emplace(key, Group{shape, topic.min_isr, 0, {}}).first->second;
  group.partitions += partitions;
  HAYWARD_ASSERT(group.partitions >= 0, "only partitions that were counted leave a group");
  count(group, partitions);
  if (group.partitions == 0) {
    by_key_.forget(key);
    groups_.erase(key);
  } else if (changes_topics && partitions > 0) {
    group.topics.insert(topic.ordinal);
  } else if (changes_topics) {
    group.topics.erase(topic.ordinal);
  }
}

void MinIsrIndex::change_shape(Topic& topic, const IsrShape& shape, std::int32_t partitions) {
  if (topic.short_isrs == nullptr) {
    constexpr std::size_t usual_shapes = 4;
    topic.short_isrs = std::make_unique<std::vector<ShortIsrs>>();
    topic.short_isrs->reserve(usual_shapes);
  }
  std::vector<ShortIsrs>& all = *topic.short_isrs;
  const std::uint64_t key = key_of(shape, 0);
  const std::size_t before = count_leading(std::span<const ShortIsrs>(all),
                                           [key](const ShortIsrs& each) { return key_of(each.shape, 0) < key; });
  auto at = all.begin() + static_cast<std::ptrdiff_t>(before);
  const bool is_new = at == all.end() || at->shape != shape;
  if (is_new) at = all.insert(at, {shape, 0});
  at->partitions += partitions;
  change_group(topic, shape, partitions, is_new || at->partitions == 0);
  if (at->partitions == 0) all.erase(at);
  if (all.empty()) topic.short_isrs.reset();
}

[[gnu::flatten]] void MinIsrIndex::update(Topic& topic, const Partition* before, const Partition* now) {
  const std::optional<IsrShape> old_shape = shape_of(before), new_shape = shape_of(now);
  if (old_shape == new_shape) return;
  if (new_shape) change_shape(topic, *new_shape, 1);
  if (old_shape) change_shape(topic, *old_shape, -1);
}

void MinIsrIndex::set_of_topic(Topic& topic, const std::string* value) {
  const auto change_groups = [&](std::int64_t sign) {
    if (topic.short_isrs == nullptr) return;
    for (const ShortIsrs& each : *topic.short_isrs) change_group(topic, each.shape, sign * each.partitions, true);
  };
  change_groups(-1);
  topic.min_isr = parse_min_isr(value);
  change_groups(1);
}

void MinIsrIndex::set_of_node(std::string_view name, const std::string* value) {
  const NodeId node{parse_number<std::int32_t>(name).value_or(-1)};
  const bool is_cluster = name.empty();
  if (!is_cluster && (node.value < 0 || std::to_string(node.value) != name)) return;  // no node reads this config
  const auto count_groups = [&](std::int64_t sign) {
    auto at = is_cluster ? groups_.begin() : groups_.lower_bound(key_of({node, 0, false}, 0));
    for (; at != groups_.end() && (is_cluster || at->second.shape.leader == node); ++at)
      count(at->second, sign * at->second.partitions);
  };
  count_groups(-1);
  if (is_cluster) of_cluster_ = parse_min_isr(value);
  else if (value != nullptr) of_nodes_[node] = parse_min_isr(value);
  else of_nodes_.erase(node);
  count_groups(1);
}

}  // namespace hayward::core
