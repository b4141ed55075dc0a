// The net difference between the two ends of a window: what was changed and changed back does not appear.
//
// An item's value is saved before the first record that touches it, and is compared at the end. All items of a topic
// are saved together, because the topic can be deleted later, and its deletion shows what it had at the start.
#pragma once

#include <map>
#include <memory>

#include "tools/commands/history/walk.h"

namespace hayward::tools::history {

class Difference final : public Listener {
 public:
  explicit Difference(Sink sink) : sink_(std::move(sink)) {}

  void before(const recovery::Metadata& metadata, const Step& step) override;
  void end_window(const recovery::Metadata& metadata) override;

 private:
  void compare_topic(const std::string& name, TopicValue before, TopicValue after) const;
  void compare_assignments(const std::string& name, const TopicValue& before, const TopicValue& after) const;
  void compare_configs(const std::string& name, const TopicValue& before, const TopicValue& after) const;

  Sink sink_;
  std::map<std::string, std::unique_ptr<TopicValue>> topics_;  // nullptr: nothing had this name
  std::map<Item, Value> others_;
};

}  // namespace hayward::tools::history
