// See frozen_topics.h.
#include "engine/core/image/frozen_topics.h"

#include <algorithm>

#include "engine/core/image/topics.h"

namespace hayward::core {

FrozenTopics::FrozenTopics(const Topics& topics) : topics_(topics), end_(topics.next_ordinal()) {}

FrozenTopics::~FrozenTopics() = default;

void FrozenTopics::save_topic_before_change(TopicOrdinal ordinal) {
  if (has_passed(ordinal) || saved_topics_.contains(ordinal)) return;
  const auto present = topics_.all().find(ordinal);
  std::unique_ptr<Topic>& saved = saved_topics_[ordinal];
  if (present == topics_.all().end()) return;
  saved = std::make_unique<Topic>();
  saved->id = present->second.id;
  saved->name = present->second.name;
  saved->ordinal = ordinal;
}

void FrozenTopics::save_partition_before_change(TopicOrdinal ordinal, PartitionIndex index) {
  if (has_passed(ordinal) || saved_topics_.contains(ordinal)) return;
  if (ordinal == at_ && index.value < next_) return;
  const Key key{ordinal, index};
  if (saved_partitions_.contains(key)) return;
  const Partition* now = topics_.partition(topics_.all().at(ordinal), index);
  saved_partitions_.emplace(key, now == nullptr ? std::nullopt : std::optional(*now));
}

template <class Visit>
bool FrozenTopics::each_partition(const Topic& topic, std::int64_t from, Visit&& visit) const {
  if (from > INT32_MAX) return true;
  const PartitionIndex first{static_cast<std::int32_t>(std::max<std::int64_t>(from, INT32_MIN))};
  auto slot = std::lower_bound(topic.slots.begin(), topic.slots.end(), first,
                               [this](std::uint32_t s, PartitionIndex i) { return topics_.at_slot(s).index < i; });
  auto saved = saved_partitions_.lower_bound({topic.ordinal, first});
  const auto saved_end = saved_partitions_.upper_bound({topic.ordinal, PartitionIndex{INT32_MAX}});
  while (slot != topic.slots.end() || saved != saved_end) {
    const Partition* now = slot == topic.slots.end() ? nullptr : &topics_.at_slot(*slot);
    const bool has_changed = saved != saved_end && (now == nullptr || saved->first.second <= now->index);
    const PartitionIndex index = has_changed ? saved->first.second : now->index;
    const Partition* was = !has_changed ? now : saved->second ? &*saved->second : nullptr;
    if (!visit(index, was)) return false;
    if (now != nullptr && now->index == index) ++slot;
    if (has_changed) ++saved;
  }
  return true;
}

void FrozenTopics::discard(Garbage& garbage) {
  garbage.add(std::move(saved_topics_));
  garbage.add(std::move(saved_partitions_));
}

std::optional<TopicOrdinal> FrozenTopics::next_topic() const {
  const auto present = topics_.all().lower_bound(at_);
  const auto saved = saved_topics_.lower_bound(at_);
  TopicOrdinal next = end_;
  if (present != topics_.all().end()) next = std::min(next, present->first);
  if (saved != saved_topics_.end()) next = std::min(next, saved->first);
  return next == end_ ? std::nullopt : std::optional(next);
}

bool FrozenTopics::walk(WalkBudget& budget, Visitor& visitor) {
  for (auto next = next_topic(); next; next = next_topic()) {
    at_ = *next;
    const auto saved = saved_topics_.find(at_);
    bool done = true;
    if (saved == saved_topics_.end()) done = visit_topic(topics_.all().at(at_), budget, visitor);
    else if (saved->second) done = visit_topic(*saved->second, budget, visitor);
    else if (budget.spent()) done = false;
    else budget.charge(1);
    if (!done) {
      while (!saved_partitions_.empty()) {
        const auto [topic, index] = saved_partitions_.begin()->first;
        if (topic != at_ || index.value >= next_) break;
        saved_partitions_.erase(saved_partitions_.begin());
      }
      return false;
    }
    saved_topics_.erase(at_);
    saved_partitions_.erase(saved_partitions_.begin(), saved_partitions_.upper_bound({at_, PartitionIndex{INT32_MAX}}));
    ++at_;
    begun_ = false;
    next_ = INT64_MIN;
  }
  at_ = end_;
  return true;
}

bool FrozenTopics::begin_topic(TopicId id, std::string_view name, WalkBudget& budget, Visitor& visitor) {
  if (begun_) return true;
  if (budget.spent()) return false;
  budget.charge(1);
  visitor.topic(id, name);
  begun_ = true;
  return true;
}

bool FrozenTopics::visit_topic(const Topic& topic, WalkBudget& budget, Visitor& visitor) {
  if (!begin_topic(topic.id, topic.name, budget, visitor)) return false;
  return each_partition(topic, next_, [&](PartitionIndex index, const Partition* was) {
    if (budget.spent()) return false;
    budget.charge(1);
    next_ = std::int64_t{index.value} + 1;
    if (was != nullptr) visitor.partition(topic.id, *was);
    return true;
  });
}

}  // namespace hayward::core
