// What operators are told about the rules for topics, and about moves, marks and throttles.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "engine/core/image/image.h"
#include "engine/core/node/report.h"
#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/records/config_record.h"
#include "schemas/records/frame.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"
#include "tests/unit/engine/core/node/samples.h"

namespace hayward::core {
namespace {

class EventsOfTopicRules : public testing::Test {
 protected:
  EventsOfTopicRules() {
    machine.config.static_configs["hayward.topics.name.pattern"] = "a\"?";
    machine.boot_and_start();
    start_broker(machine);
    lines();
  }
  std::string create(int count, bool validate_only = false) {
    messages::CreateTopicsRequest request;
    request.validate_only = validate_only;
    for (int i = 0; i < count; ++i) request.topics.push_back(arena, {arena.copy("t" + std::to_string(i)), 1, 1});
    machine.ask(1, request);
    return lines();
  }
  std::string set(std::string_view name, std::string_view value) {
    messages::IncrementalAlterConfigsRequest request;
    request.resources.push_back(arena, {4, ""}).configs.push_back(arena, {name, 0, value});
    machine.ask(1, request);
    return lines();
  }
  // Returns the warnings.
  std::string lines() {
    machine.finish_all_writes();
    std::string text;
    for (const LogLine& line : machine.node().take_events(machine.now().mono, SIZE_MAX)) {
      if (line.level == LogLevel::warn) text += line.text + "\n";
    }
    return text;
  }
  static bool has(const std::string& text, const char* part) { return text.contains(part); }

  Machine machine;
  Arena arena;
};

TEST_F(EventsOfTopicRules, ARefusalIsAnEventAndNotALimit) {
  EXPECT_EQ(create(1, true), "");
  EXPECT_PRED2(has, create(1),
               R"(audit: refused by hayward.topics.name.pattern="a\"?": topic 't0' does not match this pattern; )"
               "CreateTopics by");
  EXPECT_TRUE(machine.node().take_reached_limits().empty());
}

TEST_F(EventsOfTopicRules, ManyRefusalsDoNotFloodTheLog) {
  const std::string text = create(10'000);
  EXPECT_EQ(std::ranges::count(text, '\n'), 11);
  EXPECT_PRED2(has, text, "9990 more changes of the same request were refused");
  std::string storm;
  for (int i = 0; i < 500; ++i) storm += create(1);
  EXPECT_LE(std::ranges::count(storm, '\n'), 100);
}

TEST_F(EventsOfTopicRules, OnlyTheLossOrChangeOfASettingIsAWarning) {
  EXPECT_EQ(set("hayward.topics.protected", "a"), "");
  EXPECT_EQ(set("hayward.topics.protected", "a"), "");
  EXPECT_PRED2(has, set("hayward.topics.protected", "b"),
               R"(hayward.topics.protected was "a" until it was set to "b")");
  EXPECT_PRED2(has, set("hayward.topics.name.pattern", "c"), R"(was "a\"?" until it was set to "c")");

  messages::AlterConfigsRequest replacement;
  replacement.resources.push_back(arena, {4, ""}).configs.push_back(arena, {"log.retention.ms", "1000"});
  machine.ask(1, replacement);
  const std::string text = lines();
  EXPECT_PRED2(has, text, R"(protected was "b" until it was deleted, and the setting is off; AlterConfigs by)");
  EXPECT_PRED2(has, text, R"(pattern was "c" until it was deleted, and the file has "a\"?")");
}

TEST_F(EventsOfTopicRules, TheStatusLeavesOutTheCountsOfThePageBecauseTheyCoverAllTopics) {
  set("hayward.topics.name.pattern", "t.*");
  create(2);
  const Report of_page = machine.node().report(machine.now());
  ASSERT_EQ(of_page.topic_rules.size(), 1u);
  EXPECT_EQ(of_page.topic_rules[0].matched_topics, 2);
  const auto sent = machine.asked<messages::HaywardStatusResponse>(messages::HaywardStatusRequest{});
  ASSERT_EQ(sent.topic_rules.size(), 1u);
  EXPECT_EQ(std::pair(sent.topic_rules[0].matched_topics, sent.topic_rules[0].checked_topics), std::pair(-1L, -1L));
}

class ReportOfMoves : public testing::Test {
 protected:
  template <class Record>
  void replay(const Record& record) {
    Buffer frame;
    records::append_frame(frame, record, 0);
    EXPECT_TRUE(image.replay(frame, Offset{image.last_offset().value + 1}));
  }
  // The topic has two partitions on the brokers 1 and 2. If it `moves`, partition 0 moves from broker 1 to broker 2.
  TopicId add_topic(const std::string& name, bool moves) {
    const TopicId id{Uuid{1, 1 + image.topics().all().size()}};
    replay(records::TopicRecord{name, id});
    for (const std::int32_t index : {0, 1}) {
      records::PartitionRecord partition;
      partition.topic_id = id;
      partition.partition_id = PartitionIndex{index};
      partition.leader = NodeId{1};
      partition.leader_epoch = LeaderEpoch{0};
      partition.partition_epoch = PartitionEpoch{0};
      for (const std::int32_t broker : {1, 2}) partition.replicas.push_back(arena, NodeId{broker});
      partition.isr.push_back(arena, NodeId{1});
      if (moves && index == 0) {
        partition.removing_replicas.push_back(arena, NodeId{1});
        partition.adding_replicas.push_back(arena, NodeId{2});
      }
      replay(partition);
    }
    return id;
  }
  void throttle(const std::string& topic, std::optional<std::string_view> list, std::size_t key = 1) {
    replay(records::ConfigRecord{2, topic, throttle_list_keys[key], list});
  }
  Report report_of_image() const {
    Report report;
    TopicRules rules;
    add_metadata(image, rules, {}, report);
    return report;
  }
  std::size_t forgotten() const { return static_cast<std::size_t>(report_of_image().forgotten_throttle_count); }

  Image image;
  Arena arena;
};

TEST_F(ReportOfMoves, NamesMovesAndMarks) {
  add_topic("t", true);
  for (const char* mark : {"hayward.drain.1", "hayward.demote.1", "hayward.demote.2", "hayward.drain.02"})
    replay(records::ConfigRecord{4, "", mark, "true"});
  const Report report = report_of_image();
  ASSERT_EQ(report.moves.size(), 1u);
  EXPECT_TRUE(std::ranges::equal(report.moves[0].adding_replicas, std::array{NodeId{2}}));
  EXPECT_TRUE(std::ranges::equal(report.moves[0].removing_replicas, std::array{NodeId{1}}));
  const auto& marked = report.marked_brokers;
  ASSERT_EQ(marked.size(), 2u);
  EXPECT_TRUE(marked[0].draining && marked[0].demoted && marked[1].demoted);
  EXPECT_FALSE(marked[1].draining || marked[1].registered || report.has_moving_mark);
  EXPECT_EQ(std::pair(marked[1].replica_count, marked[1].leader_count), std::pair(2, 0));
}

TEST_F(ReportOfMoves, AThrottleIsForgottenUnlessAllItsPartitionsMove) {
  const TopicId id = add_topic("t", true);
  for (const char* list : {"", " , ", "0:2", "0:1, 0:2,"}) {
    throttle("t", list);
    EXPECT_EQ(forgotten(), 0u) << list;
  }
  for (const char* list : {"*", "1:2", "0:2,1:2", "7:2", "99999999999:2"}) {
    throttle("t", list);
    EXPECT_TRUE(std::ranges::equal(report_of_image().throttled_topics, std::array{"t"})) << list;
  }
  throttle("t", "1:1", 0);
  throttle("t", std::nullopt);
  EXPECT_EQ(forgotten(), 1u);
  replay(records::RemoveTopicRecord{id});
  EXPECT_EQ(forgotten(), 0u);
}

TEST_F(ReportOfMoves, CountsTheThrottlesThatItDoesNotRead) {
  const auto add = [&](const std::string& prefix, int count, bool moves) {
    for (int i = 0; i < count; ++i) {
      add_topic(prefix + std::to_string(i), moves);
      throttle(prefix + std::to_string(i), "0:2");
    }
  };
  add("a-moving-", 1000, true);
  EXPECT_EQ(forgotten(), 0u);
  add("b-forgotten-", 3000, false);
  EXPECT_GT(forgotten(), 2000u);
  EXPECT_LE(forgotten(), 3000u);
  EXPECT_EQ(report_of_image().moves.size(), 20u);
}

}  // namespace
}  // namespace hayward::core
