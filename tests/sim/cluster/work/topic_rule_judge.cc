// See topic_rule_judge.h.
#include "tests/sim/cluster/work/topic_rule_judge.h"

#include <algorithm>

#include "engine/base/parse_number.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"

namespace hayward::sim {
namespace {

// The simulation uses only patterns such as "data-1|risky-.*".
bool matches_simple_pattern(std::string_view pattern, std::string_view name) {
  while (!pattern.empty()) {
    const std::string_view choice = pattern.substr(0, pattern.find_first_of("|,"));
    if (choice.ends_with(".*") ? name.starts_with(choice.substr(0, choice.size() - 2)) : name == choice) return true;
    pattern.remove_prefix(std::min(choice.size() + 1, pattern.size()));
  }
  return false;
}

}  // namespace

void choose_topic_rules(std::uint64_t seed, core::NodeConfig& config) {
  Prng prng(seed ^ 0x7091c);
  if (prng.chance(1, 2)) config.static_configs["hayward.topics.protected"] = "data-1|risky-.*";
  if (prng.chance(1, 2)) config.static_configs["hayward.topics.min.replication.factor"] = "2";
  if (prng.chance(1, 2)) config.static_configs["hayward.topics.max.partitions"] = "4";
  if (prng.chance(1, 2)) config.static_configs["hayward.topics.name.pattern"] = "topic-.*|data-.*";
}

TopicRuleJudge::TopicRuleJudge(FreshReplay& fresh, const core::NodeConfig& config, Judge& judge, Story& story)
    : fresh_(fresh), file_(config.static_configs), judge_(judge), story_(story) {
  fresh.applying = [this](const records::Frame& frame) { check(frame); };
}

std::string TopicRuleJudge::setting(const std::string& name) const {
  if (const std::string* stored = fresh_.image().configs().value(core::ConfigResourceType::broker, "", name))
    return *stored;
  return file_.contains(name) ? file_.at(name) : "";
}

std::size_t TopicRuleJudge::number(const std::string& name) const {
  return parse_number<std::size_t>(setting(name)).value_or(0);
}

void TopicRuleJudge::expect(const char* invariant, bool holds, const std::string& violation) {
  story_.count(invariant);
  if (!holds) judge_.report(std::string(invariant) + ": " + violation);
}

void TopicRuleJudge::check(const records::Frame& frame) {
  Arena arena;
  if (frame.type == records::RecordType::partition) check_new_partition(frame);
  if (frame.type == records::RecordType::partition_change) check_changed_partition(frame);
  if (frame.type == records::RecordType::topic) {
    const std::string name(records::decode_body<records::TopicRecord>(frame, arena)->name);
    if (const std::string pattern = setting("hayward.topics.name.pattern"); !pattern.empty())
      expect("T2", matches_simple_pattern(pattern, name), name + " is created against the pattern " + pattern);
  }
  if (frame.type == records::RecordType::remove_topic) {
    const TopicId id = records::decode_body<records::RemoveTopicRecord>(frame, arena)->topic_id;
    const core::Topic* topic = fresh_.image().topics().find(id);
    if (const std::string pattern = setting("hayward.topics.protected"); topic != nullptr && !pattern.empty())
      expect("T1", !matches_simple_pattern(pattern, topic->name), "the protected topic " + topic->name + " is removed");
  }
}

void TopicRuleJudge::check_new_partition(const records::Frame& frame) {
  Arena arena;
  const auto record = *records::decode_body<records::PartitionRecord>(frame, arena);
  const core::Topic* topic = fresh_.image().topics().find(record.topic_id);
  if (topic == nullptr) return;  // the replay reports it
  if (const std::size_t most = number("hayward.topics.max.partitions"))
    expect("T2", topic->slots.size() < most, topic->name + " gets too many partitions");
  // Further partitions have the replication factor of the first one (C25).
  if (const std::size_t least = number("hayward.topics.min.replication.factor"); least > 0 && topic->slots.empty())
    expect("T2", record.replicas.size() >= least, topic->name + " is created with too few replicas");
}

void TopicRuleJudge::check_changed_partition(const records::Frame& frame) {
  Arena arena;
  const auto record = *records::decode_body<records::PartitionChangeRecord>(frame, arena);
  const core::Partition* before = fresh_.partition({record.topic_id, record.partition_id});
  const std::size_t least = number("hayward.topics.min.replication.factor");
  if (before == nullptr || least == 0 || (record.replicas.is_null() && record.removing_replicas.is_null())) return;
  const std::size_t all = before->replicas().size();
  const std::size_t old_target = all - before->removing_replicas().size();
  const std::size_t original = all - before->adding_replicas().size();
  const std::size_t target =
      (record.replicas.is_null() ? all : record.replicas.size()) -
      (record.removing_replicas.is_null() ? before->removing_replicas().size() : record.removing_replicas.size());
  if (target < least) story_.count("older topic that is reassigned under a rule");
  expect("T2", target >= std::min({least, old_target, original}),
         "a reassignment leaves " + fresh_.image().topics().topic_of(*before).name + " with too few replicas");
}

}  // namespace hayward::sim
