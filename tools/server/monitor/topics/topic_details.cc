// See topic_details.h.
#include "tools/server/monitor/topics/topic_details.h"

#include "engine/core/image/walk_budget.h"
#include "schemas/runtime/assert.h"

namespace hayward::tools {

TopicDetails::TopicDetails(std::string name, PartitionFilter filter, std::size_t page)
    : name_(std::move(name)), filter_(filter), skip_((page - 1) * page_size) {
  HAYWARD_ASSERT(page > 0, "pages are counted from 1");
}

bool TopicDetails::walk(const core::Image& image, core::WalkBudget& budget) {
  const core::Topic* topic = id_ ? image.topics().find(*id_) : image.topics().find(name_);
  if (topic == nullptr) {
    id_.reset();
    return true;
  }
  id_ = topic->id;
  for (; next_ < topic->slots.size(); ++next_) {
    if (budget.spent()) return false;
    const core::Partition& partition = image.topics().at_slot(topic->slots[next_]);
    add(image, *topic, partition);
    budget.charge(cost_of(partition));
  }
  return true;
}

void TopicDetails::add(const core::Image& image, const core::Topic& topic, const core::Partition& partition) {
  const core::IsrLevel level = image.topics().min_isr().of(topic, partition).level;
  counts_.add(partition, level);
  if (!partition.has_leader()) causes_.add(topic, diagnose(image, partition));
  if (!passes(image.cluster(), partition, level, filter_)) return;
  ++matches_;
  if (matches_ <= skip_ || rows_.size() == page_size) return;
  const auto copy = [](std::span<const NodeId> ids) { return std::vector(ids.begin(), ids.end()); };
  rows_.push_back({partition.index, partition.leader, copy(partition.replicas()), copy(partition.isr()),
                   copy(partition.elr()), copy(partition.adding_replicas()), copy(partition.removing_replicas()),
                   diagnose(image, partition)});
}

}  // namespace hayward::tools
