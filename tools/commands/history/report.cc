// See report.h.
#include "tools/commands/history/report.h"

#include <map>
#include <memory>

#include "engine/base/counted.h"
#include "tools/commands/history/answer.h"
#include "tools/commands/history/words.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/time_text.h"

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

// The net difference between the two ends of a window: what was changed and changed back does not appear.
//
// An item's value is saved before the first record that touches it, and is compared at the end. All items of a topic
// are saved together, because the topic can be deleted later, and its deletion shows what it had at the start.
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

class ListOfChanges final : public Answer {
 public:
  using Answer::Answer;

  void run() override {
    const Sink sink = [this](const Change& change) { add(change); };
    if (question_.view == View::net) listener_ = std::make_unique<Difference>(sink);
    else listener_ = std::make_unique<Listing>(sink);
    if (question_.json) json_.key("changes").begin_array();
    in_changes_ = true;
    const Reach reach = walk(*listener_);
    in_changes_ = false;
    if (question_.json) {
      json_.end_array();
      add_reach(reach, warnings(reach));
      return end_json();
    }
    const char* noun = question_.view == View::net ? "net change" : "change";
    text_ += fmt::format("{}{} {}{}.\n", count_ > 0 ? "\n" : "", counted(count_, noun), window_text(question_.window),
                         question_.filter.is_set() ? ", with this filter" : "");
    text_ += reach_text(question_, reach) + ".\n";
    text_ += "The log does not name the caller. The controller's audit line does.\n";
    for (const std::string& line : warnings(reach)) text_ += "WARNING: " + line + ".\n";
  }

  void fail(const std::string& error) override {
    if (question_.json && in_changes_) json_.end_array();
    Answer::fail(error);
  }

 private:
  void add(const Change& change) {
    if (!question_.filter.passes(change)) return;
    ++count_;
    if (question_.json) {
      add_change(json_, change);
    } else {
      if (change.at.offset != no_offset) add_place(change.at);
      text_.append(change_text(change)).append("\n");
    }
    write_if_full();
  }

  void add_place(Stamp at) {
    if (at.time_ms / 1000 != second_ || time_text_.empty()) time_text_ = recovery::utc_text(at.time_ms);
    second_ = at.time_ms / 1000;
    text_.append(time_text_).append("  offset ").append(std::to_string(at.offset.value)).append("  ");
  }

  std::unique_ptr<Listener> listener_;
  bool in_changes_ = false;
  std::size_t count_ = 0;
  std::int64_t second_ = 0;
  std::string time_text_;  // of `second_`
};

}  // namespace

std::shared_ptr<void> report(const recovery::Copy& copy, const Question& question, std::FILE* out) {
  recovery::hide_progress();  // its lines would appear between the changes
  const recovery::Copy whole = recovery::from_the_start(copy);
  const std::shared_ptr<Answer> report = question.view == View::undo
                                             ? undo_answer(whole, question, out)
                                             : std::make_shared<ListOfChanges>(whole, question, out);
  try {
    report->run();
  } catch (const Stop& stop) {
    report->fail(stop.what());
    report->flush();
    throw;
  }
  report->flush();
  return report;
}

}  // namespace hayward::tools::history
