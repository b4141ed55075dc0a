// Tests the protection of topics, the three rules for topics, and the changes of these settings.
#include "engine/core/control/configs/topic_rules.h"

#include <gtest/gtest.h>

#include "engine/core/control/configs/alter_configs.h"
#include "engine/core/control/configs/incremental_alter_configs.h"
#include "engine/core/control/topics/alter_partition_reassignments.h"
#include "engine/core/control/topics/create_partitions.h"
#include "engine/core/control/topics/create_topics.h"
#include "engine/core/control/topics/delete_topics.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

// Each request returns "ok", or the text of its error.
class RulesForTopics : public ::testing::Test {
 protected:
  RulesForTopics() : cluster_({.brokers = 5}) {}

  void in_file(std::string_view name, std::string_view value) {
    cluster_.config.static_configs[std::string(name)] = value;
  }
  // Stores any value, as Java's controller does.
  void in_log(std::string_view name, std::string_view value) { cluster_.set_config(4, "", name, value); }

  template <class Request, class Handler>
  auto send(const Request& request, Handler handler) {
    return cluster_.run([&](HandlerContext context, RecordList& records) {
      context.topic_rules = &kept_;
      return handler(context, request, records);
    });
  }
  std::string result(const auto& item, ErrorCode refusal = ErrorCode::policy_violation) {
    if (item.error_code == ErrorCode::none) return "ok";
    EXPECT_EQ(item.error_code, refusal);
    EXPECT_EQ(cluster_.lines, Lines{});
    return std::string(item.error_message.value_or(""));
  }
  Array<NodeId> nodes(const Ids& brokers) {
    Array<NodeId> list;
    for (const std::int32_t id : brokers) list.push_back(cluster_.arena, NodeId{id});
    return list;
  }

  std::string create(std::string_view name, std::int32_t partitions, std::int16_t factor,
                     const std::vector<Ids>& assignment = {}) {
    messages::CreateTopicsRequest request;
    request.validate_only = validate_only_;
    auto& topic = request.topics.push_back(cluster_.arena);
    topic.name = name;
    topic.num_partitions = partitions;
    topic.replication_factor = factor;
    for (const Ids& replicas : assignment) {
      const PartitionIndex index{static_cast<std::int32_t>(topic.assignments.size())};
      topic.assignments.push_back(cluster_.arena, {index, nodes(replicas)});
    }
    return result(send(request, create_topics).topics[0]);
  }
  std::string grow(std::string_view name, std::int32_t count) {
    messages::CreatePartitionsRequest request;
    request.validate_only = validate_only_;
    auto& topic = request.topics.push_back(cluster_.arena, {.name = name, .count = count});
    topic.assignments = topic.assignments.null();
    return result(send(request, create_partitions).results[0]);
  }
  // Without a target, it cancels the reassignment.
  std::string reassign(std::string_view name, const Ids& target) {
    messages::AlterPartitionReassignmentsRequest request;
    auto& partition = request.topics.push_back(cluster_.arena, {.name = name}).partitions.push_back(cluster_.arena);
    partition.partition_index = PartitionIndex{0};
    if (!target.empty()) partition.replicas = nodes(target);
    return result(send(request, alter_partition_reassignments).responses[0].partitions[0]);
  }
  std::string remove(std::optional<std::string_view> name, TopicId id = {}) {
    messages::DeleteTopicsRequest request;
    request.topics.push_back(cluster_.arena, {name, id});
    return result(send(request, delete_topics).responses[0]);
  }
  // Without a value, it deletes the config.
  std::string set(std::string_view name, std::optional<std::string_view> value, std::string_view broker = "") {
    messages::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.push_back(cluster_.arena, {4, broker});
    resource.configs.push_back(cluster_.arena, {name, static_cast<std::int8_t>(value ? 0 : 1), value});
    const auto response = send(request, [](const HandlerContext& context, const auto& sent, RecordList& records) {
      return incremental_alter_configs(context, sent, records, nullptr);
    });
    return result(response.responses[0], ErrorCode::invalid_config);
  }
  Lines shown() {
    Lines lines;
    for (const ShownTopicRule& rule : kept_.show(cluster_.config.static_configs, cluster_.image.configs()))
      lines.push_back(rule.name + "=" + rule.value + " " + rule.source + " " +
                      rule.problem.substr(0, rule.problem.find(':')));
    return lines;
  }
  static bool has(const std::string& text, const char* part) { return text.contains(part); }

  TestCluster cluster_;
  TopicRules kept_;
  bool validate_only_ = false;
};

TEST_F(RulesForTopics, AreOffByDefault) {
  EXPECT_EQ(create("Any_Name", 50, 1), "ok");
  EXPECT_EQ(remove("Any_Name"), "ok");
  EXPECT_EQ(shown(), Lines{});
}

TEST_F(RulesForTopics, AProtectedTopicCannotBeDeletedByNameOrId) {
  in_file(protected_topics_key, "orders|pay-.*");
  for (const char* name : {"orders", "pay-eu", "orders-test", "my-orders"}) EXPECT_EQ(create(name, 1, 1), "ok");
  EXPECT_EQ(remove("orders"), "Refused by hayward.topics.protected=orders|pay-.*: topic 'orders' is protected.");
  EXPECT_PRED2(has, remove(std::nullopt, cluster_.topic("pay-eu").id), "'pay-eu' is protected");
  EXPECT_EQ(remove("orders-test"), "ok");
  EXPECT_EQ(remove("my-orders"), "ok");
}

TEST_F(RulesForTopics, AClusterWideConfigOverridesTheFileUntilItIsDeleted) {
  in_file(protected_topics_key, "a|b|c");
  for (const char* name : {"a", "b", "c"}) EXPECT_EQ(create(name, 1, 1), "ok");
  EXPECT_EQ(set(protected_topics_key, "b|c"), "ok");
  EXPECT_EQ(shown(), Lines{"hayward.topics.protected=b|c cluster "});
  EXPECT_EQ(remove("a"), "ok");
  EXPECT_PRED2(has, remove("b"), "=b|c:");
  EXPECT_EQ(set(protected_topics_key, ""), "ok");
  EXPECT_EQ(remove("b"), "ok");
  EXPECT_EQ(set(protected_topics_key, std::nullopt), "ok");
  EXPECT_PRED2(has, remove("c"), "=a|b|c:");
  EXPECT_EQ(shown(), Lines{"hayward.topics.protected=a|b|c file "});
}

TEST_F(RulesForTopics, ApplyToNumbersDefaultsAndManualAssignments) {
  in_file(min_replication_factor_key, "2");
  in_file(max_partitions_key, "2");
  in_file(topic_name_pattern_key, "[a-z]+");
  cluster_.config.num_partitions = 3;
  for (const bool validate_only : {true, false}) {
    validate_only_ = validate_only;
    EXPECT_EQ(create("t", 1, 1),
              "Refused by hayward.topics.min.replication.factor=2: topic 't' would have the replication factor 1.");
    EXPECT_EQ(create("t", 3, 2), "Refused by hayward.topics.max.partitions=2: topic 't' would have 3 partitions.");
    EXPECT_EQ(create("t1", 2, 2),
              "Refused by hayward.topics.name.pattern=[a-z]+: topic 't1' does not match this pattern.");
    EXPECT_PRED2(has, create("t", 1, -1), "factor 1");
    EXPECT_PRED2(has, create("t", -1, 2), "3 partitions");
    EXPECT_PRED2(has, create("t", -1, -1, {{1}}), "factor 1");
    EXPECT_PRED2(has, create("t", -1, -1, {{1, 2}, {2, 3}, {3, 4}}), "3 partitions");
    EXPECT_EQ(create("t", 1, 2), "ok");
  }
  for (const bool validate_only : {true, false}) {
    validate_only_ = validate_only;
    EXPECT_PRED2(has, grow("t", 3), "3 partitions");
    EXPECT_EQ(grow("t", 2), "ok");
  }
}

TEST_F(RulesForTopics, KafkasInternalTopicsAreExemptButCanBeProtected) {
  in_file(min_replication_factor_key, "3");
  in_file(max_partitions_key, "1");
  in_file(topic_name_pattern_key, "[a-z]+");
  in_file(protected_topics_key, "__.*");
  for (const char* name :
       {"__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata"}) {
    EXPECT_EQ(create(name, 2, 2), "ok");
    EXPECT_EQ(grow(name, 3), "ok");
    EXPECT_EQ(reassign(name, {1}), "ok");
    EXPECT_PRED2(has, remove(name), "is protected");
  }
  EXPECT_PRED2(has, create("__mine", 1, 3), "does not match");
}

TEST_F(RulesForTopics, AnOlderTopicCanBeRepairedButNotMadeWorse) {
  EXPECT_EQ(create("Old", -1, -1, {{1, 2}, {1, 2}}), "ok");
  in_file(min_replication_factor_key, "4");
  in_file(topic_name_pattern_key, "[a-z]+");
  EXPECT_EQ(grow("Old", 3), "ok");
  in_file(max_partitions_key, "1");
  EXPECT_PRED2(has, grow("Old", 4), "4 partitions");
  EXPECT_PRED2(has, reassign("Old", {1}), "factor 1");
  for (const Ids& target : {Ids{1, 3}, Ids{1, 2, 3}, Ids{1, 2, 3, 4}}) {
    EXPECT_EQ(reassign("Old", target), "ok");
    EXPECT_PRED2(has, reassign("Old", {3}), "factor 1");
    EXPECT_EQ(reassign("Old", {}), "ok");
  }
  EXPECT_EQ(reassign("Old", {1, 2, 3, 4}), "ok");
  EXPECT_EQ(reassign("Old", {1, 2}), "ok");  // the same as a cancellation
}

TEST_F(RulesForTopics, AReassignmentMayLowerTheFactorToTheMinimum) {
  in_file(min_replication_factor_key, "2");
  EXPECT_EQ(create("t", -1, -1, {{1, 2, 3}}), "ok");
  EXPECT_PRED2(has, reassign("t", {4}), "factor 1");
  EXPECT_EQ(reassign("t", {1, 2}), "ok");
}

TEST_F(RulesForTopics, AValueThatCouldNotWorkIsRefused) {
  EXPECT_PRED2(has, set(protected_topics_key, "a("), "Invalid value a( for configuration hayward.topics.protected");
  EXPECT_PRED2(has, set(topic_name_pattern_key, std::string(4097, 'a')), "longer than 4096");
  EXPECT_PRED2(has, set(topic_name_pattern_key, "((a{1000}){1000}){1000}"), "too large");
  for (const char* number : {"", "-1", "two", "1.5", "32768"})
    EXPECT_PRED2(has, set(min_replication_factor_key, number), "Expected a number from 0 to 32767");
  EXPECT_PRED2(has, set(protected_topics_key, "a", "1"), "only as a cluster-wide config");
  for (const char* name : {"hayward.topics.protect", "hayward.topic.protected"})
    EXPECT_PRED2(has, set(name, "a"), "no such setting");
  EXPECT_EQ(set(max_partitions_key, " 7 "), "ok");
}

TEST_F(RulesForTopics, AnInvalidProtectionInTheLogProtectsAllTopics) {
  EXPECT_EQ(create("t", 1, 1), "ok");
  in_log(protected_topics_key, "orders(");
  EXPECT_PRED2(has, remove("t"), "until this invalid pattern is corrected");
  EXPECT_EQ(shown(), Lines{"hayward.topics.protected=orders( cluster is invalid, so no topic can be deleted"});
  EXPECT_EQ(set("log.retention.ms", "1000"), "ok");
  EXPECT_EQ(set(protected_topics_key, "orders"), "ok");
  EXPECT_EQ(remove("t"), "ok");
}

TEST_F(RulesForTopics, AnInvalidRuleInTheLogLeavesTheFileInForce) {
  in_file(max_partitions_key, "2");
  in_log(max_partitions_key, "many");
  in_log(topic_name_pattern_key, "[");
  EXPECT_PRED2(has, create("t", 3, 1), "partitions=2:");
  EXPECT_EQ(create("t", 2, 1), "ok");
  EXPECT_EQ(shown(), (Lines{"hayward.topics.max.partitions=many cluster is invalid, so it is ignored",
                            "hayward.topics.max.partitions=2 file ",
                            "hayward.topics.name.pattern=[ cluster is invalid, so it is ignored"}));
}

TEST_F(RulesForTopics, StoredConfigsWithoutEffectAreShownAndCanBeDeleted) {
  in_log("hayward.topics.protect", "t");
  cluster_.set_config(4, "1", protected_topics_key, "t");
  EXPECT_EQ(shown(), (Lines{"hayward.topics.protect=[hidden] cluster has no effect",
                            "hayward.topics.protected=t broker 1 has no effect"}));
  EXPECT_EQ(set("hayward.topics.protect", std::nullopt), "ok");
  EXPECT_EQ(set(protected_topics_key, std::nullopt, "1"), "ok");
  EXPECT_EQ(shown(), Lines{});
}

TEST_F(RulesForTopics, BothPatternsTakeAListWithCommas) {
  EXPECT_EQ(set(protected_topics_key, "orders,payments"), "ok");
  in_file(topic_name_pattern_key, "\"orders, payments, test-.*\"");
  for (const char* name : {"orders", "payments", "test-1"}) EXPECT_EQ(create(name, 1, 1), "ok");
  EXPECT_PRED2(has, create("other", 1, 1), "does not match");
  EXPECT_EQ(remove("orders"), "Refused by hayward.topics.protected=orders,payments: topic 'orders' is protected.");
  EXPECT_PRED2(has, remove("payments"), "is protected");
  EXPECT_EQ(remove("test-1"), "ok");
}

TEST_F(RulesForTopics, APatternThatMayBeMeantIsStoredWithAWarning) {
  for (const std::string value : {"orders*", "ab*c", "prod+", "_*schemas", "[orders]"}) {
    EXPECT_EQ(set(protected_topics_key, value), "ok");
    EXPECT_EQ(shown(), Lines{"hayward.topics.protected=" + value + " cluster is probably a mistake"});
  }
  EXPECT_PRED2(has, set(protected_topics_key, "orders*,payments-*"), "In 'payments-*', * only repeats");
  EXPECT_PRED2(has, set(protected_topics_key, "orders*,a;b"), "No topic name can match");
}

TEST_F(RulesForTopics, AStoredMistakeHoldsAndStopsNoOtherChange) {
  for (const char* name : {"orders", "other"}) EXPECT_EQ(create(name, 1, 1), "ok");
  EXPECT_PRED2(has, set(protected_topics_key, "orders|a;b"), "No topic name can match 'a;b'");
  const std::pair<std::string_view, std::string_view> stored[] = {{protected_topics_key, "orders|a;b"},
                                                                  {"Hayward.shards", "2"},
                                                                  {"hayward.drain", "3"},
                                                                  {"hayward.drain.3", "false"},
                                                                  {"hayward.quorum.fast.failover", "no"}};
  messages::AlterConfigsRequest request;
  auto& configs = request.resources.push_back(cluster_.arena, {4, ""}).configs;
  for (const auto& [name, value] : stored) {
    in_log(name, value);
    configs.push_back(cluster_.arena, {name, value});
  }
  EXPECT_EQ(shown(), (Lines{"hayward.topics.protected=orders|a;b cluster is probably a mistake",
                            "hayward.drain=[hidden] cluster has no effect",
                            "hayward.drain.3=[hidden] cluster is probably a mistake",
                            "hayward.quorum.fast.failover=no cluster is invalid, so it is ignored",
                            "Hayward.shards=[hidden] cluster has no effect"}));
  EXPECT_PRED2(has, remove("orders"), "is protected");
  EXPECT_EQ(remove("other"), "ok");
  configs.push_back(cluster_.arena, {"min.insync.replicas", "1"});  // with ELR, it cannot be removed
  EXPECT_EQ(result(send(request, alter_configs).responses[0]), "ok");
  for (const auto& [name, value] : stored) EXPECT_EQ(set(name, std::nullopt), "ok");
  EXPECT_EQ(shown(), Lines{});
}

TEST_F(RulesForTopics, AnExpensivePatternIsCountedInSmallSlices) {
  for (int i = 0; i < 10; ++i) EXPECT_EQ(create(std::string(60 + i, 'a'), 1, 1), "ok");
  EXPECT_EQ(create("ab", 1, 1), "ok");
  in_file(protected_topics_key, "(a+)+b");
  const auto count_more = [&] {
    kept_.count_more(cluster_.config.static_configs, cluster_.image.configs(), cluster_.image.topics());
    return kept_.show(cluster_.config.static_configs, cluster_.image.configs()).at(0).matches.value();
  };
  EXPECT_TRUE(count_more().next && count_more().next);
  for (int i = 0; i < 2; ++i) {  // the complete count stays while the next one runs
    const TopicMatches count = count_more();
    EXPECT_TRUE(!count.next && count.matched == 1 && count.checked == 1);
  }
  in_file(protected_topics_key, "a+");
  EXPECT_EQ(count_more().matched, 10u);
}

TEST_F(RulesForTopics, AMatchThatIsTooExpensiveRefusesTheChange) {
  const std::string name(60, 'a');
  EXPECT_EQ(create(name, 1, 1), "ok");
  in_file(protected_topics_key, "(a+)+b");
  in_file(topic_name_pattern_key, "(a+)+b|.*");
  EXPECT_PRED2(has, remove(name), "too many steps for this name");
  EXPECT_PRED2(has, create(name + "a", 1, 1), "too many steps for this name");
  EXPECT_EQ(create("cheap", 1, 1), "ok");
}

TEST_F(RulesForTopics, TheWorkOfOneRequestIsLimitedButEnoughForOrdinaryPatterns) {
  const auto refusals = [&](std::string_view pattern, const std::string& prefix, const char* reason) {
    in_file(topic_name_pattern_key, pattern);
    const RequestContext request;
    const HandlerContext context{cluster_.image, cluster_.config,    request, Offset{0}, cluster_.arena,
                                 cluster_.prng,  cluster_.authorizer};
    RuleChecks checks(context);
    int count = 0;
    for (int i = 0; i < 10'000; ++i) {
      const auto refusal = checks.creation(prefix + std::to_string(i), 1, 1);
      if (refusal && refusal->text.value_or("").contains(reason)) ++count;
    }
    return count;
  };
  EXPECT_EQ(refusals("(prod|test|dev)[.][a-z-]+[.].*[0-9]+", "test.payment-service.refund-events.v", ""), 0);
  EXPECT_EQ(refusals("(a+)+b", std::string(60, 'a'), "Send fewer topics"),
            10'000 - static_cast<int>(max_pattern_steps_per_request / max_pattern_steps_per_name));
}

TEST(BoundedPatterns, HaveTheSyntaxOfJavaAndMatchTheWholeName) {
  const auto matches = [](std::string_view pattern, std::string_view text) {
    std::size_t steps = max_pattern_steps_per_name;
    return BoundedPattern::compile(pattern).value().matches(text, steps);
  };
  EXPECT_EQ(matches("a|ab", "ab"), true);
  EXPECT_EQ(matches("b", "abc"), false);
  EXPECT_EQ(matches("[a-z&&[^x]]+", "axb"), false);
  EXPECT_EQ(matches("(?i)(\\p{Alpha})-\\1\\Q.\\E", "a-A."), true);
  EXPECT_EQ(matches("(?!tmp-).*", "tmp-1"), false);
  EXPECT_EQ(matches(".*", "\xff"), std::nullopt);
  std::string list = "last";
  while (list.size() + 30 < BoundedPattern::max_bytes)
    list = "payments.refunds." + std::to_string(list.size()) + "|" + list;
  EXPECT_EQ(matches(list, "last"), true);
  EXPECT_EQ(matches(list, "payments.refunds.x"), false);
}

}  // namespace
}  // namespace hayward::core
