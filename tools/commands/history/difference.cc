// See difference.h.
#include "tools/commands/history/difference.h"

namespace hayward::tools::history {
namespace {

using recovery::Metadata;

// The image also accepts configs for a name that no topic has. The id is then zero.
TopicValue topic_named(const Metadata& metadata, const std::string& name) {
  Value value = read(metadata, TopicItem{name});
  if (auto* topic = std::get_if<TopicValue>(&value)) return std::move(*topic);
  return {{}, {}, metadata.image.configs().of(core::ConfigResourceType::topic, name)};
}

Value value_in(const core::ConfigMap& configs, const std::string& key) {
  const auto at = configs.find(key);
  return at == configs.end() ? Value() : Value(at->second);
}

}  // namespace

void Difference::before(const Metadata& metadata, const Step& step) {
  for (const Item& item : step.items) {
    if (const std::string* name = topic_of(item)) {
      const auto [at, is_new] = topics_.try_emplace(*name);
      if (!is_new) continue;
      if (TopicValue topic = topic_named(metadata, *name); topic != TopicValue{})
        at->second = std::make_unique<TopicValue>(std::move(topic));
    } else if (const auto [at, is_new] = others_.try_emplace(item); is_new) {
      at->second = read(metadata, item);
    }
  }
}

void Difference::end_window(const Metadata& metadata) {
  for (auto& [name, before] : topics_)
    compare_topic(name, before ? std::move(*before) : TopicValue{}, topic_named(metadata, name));
  for (auto& [item, before] : others_) {
    const Change change{{}, item, std::move(before), read(metadata, item)};
    if (change.before != change.after) sink_(change);
  }
}

void Difference::compare_topic(const std::string& name, TopicValue before, TopicValue after) const {
  if (before.id != after.id && before.id != TopicId{}) sink_({{}, TopicItem{name}, std::exchange(before, {}), {}});
  if (before.id != after.id) return sink_({{}, TopicItem{name}, {}, std::move(after)});
  compare_assignments(name, before, after);
  compare_configs(name, before, after);
}

// A topic never loses a partition.
void Difference::compare_assignments(const std::string& name, const TopicValue& before, const TopicValue& after) const {
  std::vector<Assignment> added;
  auto old = before.assignments.begin();
  for (const Assignment& now : after.assignments) {
    if (old == before.assignments.end() || old->partition != now.partition) {
      added.push_back(now);
      continue;
    }
    if (old->replicas != now.replicas) sink_({{}, AssignmentItem{name, now.partition}, old->replicas, now.replicas});
    ++old;
  }
  if (added.empty()) return;
  const std::int64_t had = std::ssize(before.assignments), has = std::ssize(after.assignments);
  sink_({{}, PartitionCountItem{name}, had, has, std::move(added)});
}

void Difference::compare_configs(const std::string& name, const TopicValue& before, const TopicValue& after) const {
  if (before.configs == after.configs) return;
  core::ConfigMap both = before.configs;
  both.insert(after.configs.begin(), after.configs.end());
  for (const auto& [key, value] : both) {
    const Change change{{},
                        ConfigItem{{core::ConfigResourceType::topic, name}, key},
                        value_in(before.configs, key),
                        value_in(after.configs, key)};
    if (change.before != change.after) sink_(change);
  }
}

}  // namespace hayward::tools::history
