// See topic_collisions.h.
#include "engine/core/image/topic_collisions.h"

#include <algorithm>

namespace hayward::core {
namespace {

bool may_collide(std::string_view name) { return name.contains('.') || name.contains('_'); }

char in_metric_name(char letter) { return letter == '.' ? '_' : letter; }

}  // namespace

std::string MetricName::text() const {
  std::string name(topic_name);
  std::ranges::transform(name, name.begin(), in_metric_name);
  return name;
}

bool operator==(MetricName a, MetricName b) {
  return std::ranges::equal(a.topic_name, b.topic_name, {}, in_metric_name, in_metric_name);
}

void TopicCollisions::add(const Topic& topic) {
  if (!may_collide(topic.name)) return;
  const MetricName name(topic.name);
  if (first_.find(name) == nullptr) first_.insert(&topic);
  else others_.emplace(name.text(), topic.name);
}

void TopicCollisions::remove(const Topic& topic) {
  if (!may_collide(topic.name)) return;
  const MetricName name(topic.name);
  if (first_.find(name) == &topic) first_.erase(&topic);
  else others_.erase({name.text(), topic.name});
}

const std::string* TopicCollisions::find(std::string_view name) const {
  if (!may_collide(name)) return nullptr;
  const Topic* first = first_.find(MetricName(name));
  const std::string* lowest = first == nullptr ? nullptr : &first->name;
  if (others_.empty()) return lowest;
  const std::string metric_name = MetricName(name).text();
  const auto other = others_.lower_bound({metric_name, ""});
  if (other == others_.end() || other->first != metric_name) return lowest;
  return lowest != nullptr && *lowest < other->second ? lowest : &other->second;
}

void TopicCollisions::discard(Garbage& garbage) {
  first_.discard(garbage);
  garbage.add(std::move(others_));
}

}  // namespace hayward::core
