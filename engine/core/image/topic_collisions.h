// Finds topics that have the same metric name, which has '_' instead of each '.'. Kafka refuses a new topic whose
// metric name is taken, but one request can create several topics with the same one.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "engine/core/image/garbage.h"
#include "engine/core/image/lookup_table.h"
#include "engine/core/image/topic.h"

namespace hayward::core {

// A topic name that is compared and hashed as its metric name.
struct MetricName {
  explicit MetricName(std::string_view of_topic) : topic_name(of_topic) {}
  std::string text() const;
  friend bool operator==(MetricName a, MetricName b);

  std::string_view topic_name;
};

}  // namespace hayward::core

template <>
struct std::hash<hayward::core::MetricName> {
  std::size_t operator()(hayward::core::MetricName name) const { return std::hash<std::string>{}(name.text()); }
};

namespace hayward::core {

class TopicCollisions {
 public:
  // A topic must stay in its place until it is removed.
  void add(const Topic& topic);
  void remove(const Topic& topic);
  // Returns the lowest name of the topics that have the same metric name as `name`, or nullptr.
  const std::string* find(std::string_view name) const;

  void discard(Garbage& garbage);

 private:
  // Only names with '.' or '_' are stored. Thousands of equal hashes would make the table slow, so it has at most one
  // topic for each metric name.
  LookupTable<MetricName, const Topic, &Topic::name> first_;
  std::set<std::pair<std::string, std::string>> others_;  // the metric name and the name
};

}  // namespace hayward::core
