// See topic_list.h.
#include "tools/server/monitor/topics/topic_list.h"

#include <iterator>

#include "engine/core/image/image.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/runtime/assert.h"

namespace hayward::tools {
namespace {

constexpr std::size_t name_bytes_per_unit = 64;

void make_lower_case(std::string& text) {
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

}  // namespace

TopicList::TopicList(Question question) : question_(std::move(question)) {
  HAYWARD_ASSERT(question_.after.empty() || question_.before.empty(), "a page has one edge");
  make_lower_case(question_.search);
}

std::size_t TopicList::skipped() const {
  return question_.before.empty() ? beyond_edge_ : matches_ - beyond_edge_ - rows_.size();
}

bool TopicList::walk(const core::Image& image, core::WalkBudget& budget) {
  const core::Topics& topics = image.topics();
  if (!end_) end_ = topics.next_ordinal();
  for (auto at = topics.all().lower_bound(next_); at != topics.all().end() && at->first < *end_; ++at) {
    next_ = at->first;
    if (budget.spent() || !visit(image, at->second, budget)) return false;
    ++total_;
  }
  return true;
}

bool TopicList::visit(const core::Image& image, const core::Topic& topic, core::WalkBudget& budget) {
  const core::Topics& topics = image.topics();
  if (!visit_ || visit_->id != topic.id) {
    budget.charge(1 + topic.name.size() / name_bytes_per_unit);
    if (!has_searched_text(topic.name)) return true;
    const bool name_is_enough = question_.filter == PartitionFilter::all && question_.broker == no_node;
    visit_ = Visit{.id = topic.id, .matches = name_is_enough};
  }
  const bool needs_counts = belongs_on_page(topic.name);
  for (; visit_->next < topic.slots.size() && (needs_counts || !visit_->matches); ++visit_->next) {
    if (budget.spent()) return false;
    const core::Partition& partition = topics.at_slot(topic.slots[visit_->next]);
    budget.charge(cost_of(partition));
    const core::IsrLevel level = topics.min_isr().of(topic, partition).level;
    visit_->row.counts.add(partition, level);
    if (visit_->next == 0)
      visit_->row.replication_factor = partition.replicas().size() - partition.adding_replicas().size();
    if (passes(image.cluster(), partition, level, question_.filter) &&
        (question_.broker == no_node || partition.is_replica(question_.broker)))
      visit_->matches = true;
  }
  if (visit_->matches) add_match(topic.name, visit_->row, budget);
  visit_.reset();
  return true;
}

bool TopicList::has_searched_text(const std::string& name) {
  if (question_.search.empty()) return true;
  lower_name_ = name;
  make_lower_case(lower_name_);
  return lower_name_.contains(question_.search);
}

bool TopicList::is_beyond_edge(const std::string& name) const {
  return question_.before.empty() ? name <= question_.after : name >= question_.before;
}

bool TopicList::belongs_on_page(const std::string& name) const {
  if (is_beyond_edge(name)) return false;
  if (rows_.size() < page_size) return true;
  return question_.before.empty() ? name < rows_.rbegin()->first : name > rows_.begin()->first;
}

void TopicList::add_match(const std::string& name, const Row& row, core::WalkBudget& budget) {
  ++matches_;
  if (is_beyond_edge(name)) ++beyond_edge_;
  if (!belongs_on_page(name)) return;
  budget.charge(1);
  rows_.insert_or_assign(name, row);
  if (rows_.size() > page_size) rows_.erase(question_.before.empty() ? std::prev(rows_.end()) : rows_.begin());
}

}  // namespace hayward::tools
