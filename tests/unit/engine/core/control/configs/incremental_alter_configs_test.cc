// Tests IncrementalAlterConfigs: its operations, its validation, and its effect on ELRs (eligible leader replicas).
#include "engine/core/control/configs/incremental_alter_configs.h"

#include <gtest/gtest.h>

#include "tests/unit/engine/core/control/cluster.h"
#include "tests/unit/engine/core/control/configs/resource_types.h"

namespace hayward::core {
namespace {

using messages::IncrementalAlterConfigsRequest;
using messages::IncrementalAlterConfigsResponse;

constexpr std::int8_t set = 0, remove_it = 1, append = 2, subtract = 3;

struct Change {
  std::int8_t operation;
  std::string_view key;
  std::optional<std::string_view> value;
};

class AlterConfigs : public ::testing::Test {
 protected:
  explicit AlterConfigs(TestCluster::Options options = {}) : cluster_(options) {
    cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  }
  void add(std::int8_t type, std::string_view name, const std::vector<Change>& changes) {
    auto& resource = request_.resources.push_back(cluster_.arena);
    resource.resource_type = type;
    resource.resource_name = name;
    for (const Change& change : changes) {
      auto& config = resource.configs.push_back(cluster_.arena);
      config.name = change.key;
      config.config_operation = change.operation;
      config.value = change.value;
    }
  }
  // Runs the request. Returns the name and the error code of each resource, for example "foo 40".
  Lines alter() {
    const IncrementalAlterConfigsResponse response =
        cluster_.run([&](const HandlerContext& context, RecordList& records) {
          return incremental_alter_configs(context, request_, records);
        });
    request_ = {};
    Lines items;
    for (const auto& item : response.responses) {
      items.push_back(std::string(item.resource_name) + " " + std::to_string(static_cast<int>(item.error_code)));
      EXPECT_EQ(item.error_message.has_value(), item.error_code != ErrorCode::none);
    }
    return items;
  }
  int error(std::int8_t type, std::string_view name, const Change& change) {
    add(type, name, {change});
    const Lines items = alter();
    EXPECT_EQ(items.size(), 1u);
    const int code = std::stoi(items[0].substr(name.size() + 1));
    EXPECT_TRUE(code == 0 || cluster_.lines.empty());
    return code;
  }

  TestCluster cluster_;
  IncrementalAlterConfigsRequest request_;
};

TEST_F(AlterConfigs, SetsAndDeletesConfigs) {
  add(resource_type::topic, "a", {{set, "retention.ms", "5"}, {set, "segment.ms", "6"}});
  EXPECT_EQ(alter(), (Lines{"a 0"}));
  EXPECT_EQ(cluster_.lines, (Lines{"Config 2:a retention.ms=5", "Config 2:a segment.ms=6"}));
  EXPECT_TRUE(cluster_.atomic);
  EXPECT_EQ(error(resource_type::topic, "a", {set, "retention.ms", "5"}), 0);
  EXPECT_TRUE(cluster_.lines.empty()) << "an unchanged value gets no record";
  EXPECT_EQ(error(resource_type::topic, "a", {remove_it, "retention.ms", "ignored"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 2:a retention.ms removed"}));
  EXPECT_EQ(error(resource_type::topic, "a", {set, "segment.ms", std::nullopt}), 0)
      << "a null value removes the config";
  EXPECT_EQ(cluster_.lines, (Lines{"Config 2:a segment.ms removed"}));
  EXPECT_EQ(error(resource_type::topic, "a", {remove_it, "segment.ms", std::nullopt}), 0);
  EXPECT_TRUE(cluster_.lines.empty());
}

TEST_F(AlterConfigs, WritesUnchangedConfigsOfBrokersAgain) {
  EXPECT_EQ(error(resource_type::broker, "1", {set, "log.retention.ms", "5"}), 0);
  EXPECT_EQ(error(resource_type::broker, "1", {set, "log.retention.ms", "5"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 4:1 log.retention.ms=5"}));
  EXPECT_EQ(error(resource_type::broker, "", {remove_it, "not.a.key", std::nullopt}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 4: not.a.key removed"}));
}

TEST_F(AlterConfigs, AppendsToListsAndSubtractsFromThem) {
  EXPECT_EQ(error(resource_type::topic, "a", {append, "cleanup.policy", "compact"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 2:a cleanup.policy=delete,compact"}));
  EXPECT_EQ(error(resource_type::topic, "a", {append, "cleanup.policy", "compact"}), 0);
  EXPECT_TRUE(cluster_.lines.empty());
  EXPECT_EQ(error(resource_type::topic, "a", {subtract, "cleanup.policy", "delete,other"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 2:a cleanup.policy=compact"}));
  EXPECT_EQ(error(resource_type::topic, "a", {append, "cleanup.policy", ""}), 40)
      << "the list would have an empty entry";
  EXPECT_EQ(error(resource_type::topic, "a", {subtract, "cleanup.policy", "compact"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 2:a cleanup.policy="}));
  EXPECT_EQ(error(resource_type::topic, "a", {append, "retention.ms", "5"}), 40);
  EXPECT_EQ(error(resource_type::broker, "", {append, "metric.reporters", "x"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 4: metric.reporters=org.apache.kafka.common.metrics.JmxReporter,x"}));
  EXPECT_EQ(error(resource_type::broker, "", {append, "not.a.key", "x"}), 40);
  EXPECT_EQ(error(resource_type::client_metrics, "m", {append, "metrics", "x"}), 40);
}

TEST_F(AlterConfigs, RefusesRequestsThatCauseAFailoverInKafka) {
  EXPECT_EQ(error(resource_type::topic, "a", {9, "cleanup.policy", "compact"}), 42);
  EXPECT_EQ(error(resource_type::topic, "a", {-1, "cleanup.policy", "compact"}), 42);
  EXPECT_EQ(error(resource_type::topic, "a", {append, "cleanup.policy", std::nullopt}), 42);
  EXPECT_EQ(error(resource_type::topic, "a", {subtract, "cleanup.policy", std::nullopt}), 42);
}

TEST_F(AlterConfigs, RefusesValuesThatDoNotFitIntoARecord) {  // cases.md row 37; KAFKA-18907
  const std::string half(20000, 'x');
  EXPECT_EQ(error(resource_type::broker, "", {append, "metric.reporters", half}), 0);
  const std::string other(20000, 'y');
  EXPECT_EQ(error(resource_type::broker, "", {append, "metric.reporters", other}), 40);
  const std::string most(32767, 'z');
  EXPECT_EQ(error(resource_type::broker, "", {set, "x", most}), 0);
}

TEST_F(AlterConfigs, AnInvalidKeyDoesNotAffectOtherResources) {
  add(resource_type::topic, "a", {{set, "retention.ms", "5"}, {set, "nonsense", "1"}});
  add(resource_type::broker, "", {{set, "log.retention.ms", "7"}});
  EXPECT_EQ(alter(), (Lines{"a 40", " 0"}));
  EXPECT_EQ(cluster_.lines, (Lines{"Config 4: log.retention.ms=7"}));
}

TEST_F(AlterConfigs, UsesTheLastValueOfADuplicateKey) {
  add(resource_type::topic, "a", {{set, "retention.ms", "bad"}, {set, "retention.ms", "6"}});
  EXPECT_EQ(alter(), (Lines{"a 0"}));
  EXPECT_EQ(cluster_.lines, (Lines{"Config 2:a retention.ms=6"}));
}

TEST_F(AlterConfigs, ValidateOnlyWritesNothing) {
  add(resource_type::topic, "a", {{set, "retention.ms", "6"}});
  request_.validate_only = true;
  EXPECT_EQ(alter(), (Lines{"a 0"}));
  EXPECT_TRUE(cluster_.lines.empty());
}

// The expected texts come from Kafka.
TEST_F(AlterConfigs, ErrorsHaveKafkasTexts) {
  const auto text = [&](std::int8_t type, std::string_view name, const Change& change) {
    add(type, name, {change});
    const auto response = cluster_.run([&](const HandlerContext& context, RecordList& records) {
      return incremental_alter_configs(context, request_, records);
    });
    request_ = {};
    return std::string(response.responses[0].error_message.value_or("null"));
  };
  EXPECT_EQ(text(resource_type::topic, "a", {set, "nonsense", "1"}), "Unknown topic config name: nonsense");
  EXPECT_EQ(text(resource_type::topic, "a", {append, "retention.ms", "1"}),
            "Can't APPEND to key retention.ms because its type is not LIST.");
  EXPECT_EQ(text(resource_type::topic, "none", {set, "retention.ms", "1"}), "The topic 'none' does not exist.");
  EXPECT_EQ(text(resource_type::topic, "a b", {set, "retention.ms", "1"}),
            "Topic name is invalid: 'a b' contains one or more characters other than ASCII alphanumerics, '.', '_' and "
            "'-'");
  EXPECT_EQ(text(resource_type::broker, "x", {set, "a", "1"}), "Unable to parse broker name as a base 10 number.");
  EXPECT_EQ(text(resource_type::broker, "+9", {set, "a", "1"}), "No node with id 9 found.");
  EXPECT_EQ(text(resource_type::group, "g", {set, "nonsense", "1"}), "Unknown group config name: nonsense");
  EXPECT_EQ(text(resource_type::group, "g", {set, "consumer.session.timeout.ms", "1"}),
            "consumer.session.timeout.ms must be in the range 45000 to 60000 inclusive.");
  EXPECT_EQ(text(resource_type::group, "g", {set, "streams.num.standby.replicas", "3"}),
            "streams.num.standby.replicas must be less than or equal to 2");
  EXPECT_EQ(text(resource_type::group, "g", {set, "streams.task.offset.interval.ms", "9"}),
            "streams.task.offset.interval.ms must be greater than or equal to 15000");
  EXPECT_EQ(text(resource_type::group, "g", {set, "streams.assignor.name", "x"}),
            "streams.assignor.name 'x' is not a registered task assignor. Registered assignors are: [sticky].");
  EXPECT_EQ(text(resource_type::group, "g", {set, "errors.deadletterqueue.topic.name", "__x"}),
            "errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'");
  EXPECT_EQ(text(resource_type::group, "g", {set, "streams.rack.aware.assignment.tags", "a,b,a"}),
            "streams.rack.aware.assignment.tags must not contain duplicate tag keys.");
  EXPECT_EQ(text(resource_type::client_metrics, "m", {set, "nonsense", "1"}),
            "Unknown client metrics configuration: nonsense");
  EXPECT_EQ(text(resource_type::client_metrics, "m", {set, "interval.ms", "99"}),
            "Invalid value 99 for interval.ms, interval must be between 100 and 3600000 (1 hour)");
  EXPECT_EQ(text(99, "a", {set, "a", "1"}), "Unknown resource type 99.");
}

TEST_F(AlterConfigs, RefusesInvalidAndUnknownResources) {
  const Change change{set, "retention.ms", "5"};
  EXPECT_EQ(error(resource_type::topic, "none", change), 3);
  EXPECT_EQ(error(resource_type::topic, "none", {set, "retention.ms", "bad"}), 40)
      << "values are checked before the topic is looked up";
  EXPECT_EQ(error(resource_type::topic, "a b", change), 17);
  EXPECT_EQ(error(resource_type::topic, "", change), 42);
  EXPECT_EQ(error(resource_type::broker, "x", change), 42);
  EXPECT_EQ(error(resource_type::broker, "-1", change), 42);
  EXPECT_EQ(error(resource_type::broker, "9", change), 102);
  EXPECT_EQ(error(99, "a", change), 35);
  EXPECT_EQ(error(resource_type::group, "", {set, "consumer.session.timeout.ms", "46000"}), 42);
  EXPECT_EQ(error(resource_type::client_metrics, "", {set, "interval.ms", "1000"}), 42);
  cluster_.config.static_voters.emplace_back().id = NodeId{9};
  EXPECT_EQ(error(resource_type::broker, "9", change), 0) << "node 9 is a voter in controller.quorum.voters";
  cluster_.add_controller(10, {});
  EXPECT_EQ(error(resource_type::broker, "10", change), 0) << "node 10 is a registered controller";
}

TEST_F(AlterConfigs, AnswersADuplicateResourceOnceAndDoesNotChangeIt) {
  add(resource_type::topic, "a", {{set, "retention.ms", "5"}});
  add(resource_type::broker, "", {{set, "log.retention.ms", "7"}});
  add(resource_type::topic, "a", {{set, "segment.ms", "5"}});
  add(resource_type::topic, "a", {});
  EXPECT_EQ(alter(), (Lines{"a 42", " 0"}));
  EXPECT_EQ(cluster_.lines, (Lines{"Config 4: log.retention.ms=7"}));
}

TEST_F(AlterConfigs, RefusesChangesOfLoggers) {
  EXPECT_EQ(error(resource_type::logger, "x", {set, "root", "INFO"}), 42);
  EXPECT_EQ(error(resource_type::logger, "1", {set, "root", "INFO"}), 42);
  EXPECT_EQ(error(resource_type::logger, "3000", {append, "root", "INFO"}), 42);
  EXPECT_EQ(error(resource_type::logger, "3000", {set, "root", "INFO"}), 40);
}

TEST_F(AlterConfigs, ChecksGroupConfigsAgainstTheLimitsOfBrokerConfigs) {
  EXPECT_EQ(error(resource_type::group, "g", {set, "consumer.session.timeout.ms", "50000"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 32:g consumer.session.timeout.ms=50000"}));
  EXPECT_EQ(error(resource_type::group, "g", {set, "consumer.session.timeout.ms", "44999"}), 40);
  EXPECT_EQ(error(resource_type::group, "g", {set, "consumer.session.timeout.ms", "60001"}), 40);
  EXPECT_EQ(error(resource_type::group, "g", {set, "nonsense", "1"}), 40);
  EXPECT_EQ(error(resource_type::group, "g", {set, "share.auto.offset.reset", "by_duration:PT1H"}), 0);
  EXPECT_EQ(error(resource_type::group, "g", {set, "share.auto.offset.reset", "by_duration:-PT1H"}), 40);
  cluster_.config.static_configs["group.consumer.max.session.timeout.ms"] = "70000";
  EXPECT_EQ(error(resource_type::group, "g", {set, "consumer.session.timeout.ms", "70000"}), 0);
}

TEST_F(AlterConfigs, ValidatesClientMetrics) {
  EXPECT_EQ(error(resource_type::client_metrics, "m", {set, "match", "client_id=x.*,client_software_name=java"}), 0);
  EXPECT_EQ(error(resource_type::client_metrics, "m", {set, "match", "client_id"}), 40);
  EXPECT_EQ(error(resource_type::client_metrics, "m", {set, "match", "nobody=x"}), 40);
  EXPECT_EQ(error(resource_type::client_metrics, "m", {set, "match", "client_id=(x"}), 40);
  EXPECT_EQ(error(resource_type::client_metrics, "m", {set, "interval.ms", "99"}), 42);
  EXPECT_EQ(error(resource_type::client_metrics, "m", {set, "interval.ms", "x"}), 40);
  EXPECT_EQ(error(resource_type::client_metrics, "m", {set, "nonsense", "x"}), 42);
}

TEST_F(AlterConfigs, OnlyForwardedRequestsCanAddCordonedDirectories) {
  EXPECT_EQ(error(resource_type::broker, "1", {set, "cordoned.log.dirs", "/a"}), 40);
  cluster_.request.forwarded = true;
  EXPECT_EQ(error(resource_type::broker, "1", {set, "cordoned.log.dirs", "/a,/b"}), 0);
  cluster_.request.forwarded = false;
  EXPECT_EQ(error(resource_type::broker, "1", {set, "cordoned.log.dirs", "/b"}), 0);
  EXPECT_EQ(error(resource_type::broker, "1", {set, "cordoned.log.dirs", "/b,/c"}), 40);
  EXPECT_EQ(error(resource_type::broker, "1", {set, "cordoned.log.dirs", ""}), 0);
  TestCluster old({.metadata_version = 29});
  IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.push_back(old.arena);
  resource.resource_type = resource_type::broker;
  resource.resource_name = "1";
  resource.configs.push_back(old.arena).name = "cordoned.log.dirs";
  const auto response = old.run([&](const HandlerContext& context, RecordList& records) {
    return incremental_alter_configs(context, request, records);
  });
  EXPECT_EQ(response.responses[0].error_code, ErrorCode::invalid_config);
}

TEST_F(AlterConfigs, ARequestWithTooManyRecordsIsRefusedCompletely) {
  std::vector<std::string> keys;
  for (int i = 0; i < 10001; ++i) keys.push_back("key" + std::to_string(i));
  std::vector<Change> changes;
  for (const std::string& key : keys) changes.push_back({set, key, "x"});
  add(resource_type::topic, "a", {{set, "retention.ms", "5"}});
  add(resource_type::broker, "", changes);
  EXPECT_EQ(alter(), (Lines{"a 44", " 44"}));
  EXPECT_TRUE(cluster_.lines.empty());
}

class AlterConfigsWithElr : public AlterConfigs {
 protected:
  AlterConfigsWithElr() : AlterConfigs({.elr = true}) {
    cluster_.add_topic("small", {.replicas = {1, 2, 3}, .isr = {1}, .elr = {2}});
    cluster_.set_config(4, "", "min.insync.replicas", "2");
  }
};

TEST_F(AlterConfigsWithElr, ChangingMinInsyncReplicasOfATopicClearsItsElr) {  // cases.md row 26; KAFKA-16540
  add(resource_type::topic, "small", {{set, "min.insync.replicas", "1"}});
  add(resource_type::topic, "a", {{set, "retention.ms", "5"}});
  EXPECT_EQ(alter(), (Lines{"small 0", "a 0"}));
  EXPECT_EQ(cluster_.lines,
            (Lines{"Config 2:small min.insync.replicas=1", "Config 2:a retention.ms=5", "ClearElr small"}));
  EXPECT_TRUE(cluster_.partition("small").elr().empty());
}

TEST_F(AlterConfigsWithElr, ChangingTheClusterWideMinInsyncReplicasClearsAllElrs) {  // cases.md row 26
  EXPECT_EQ(error(resource_type::broker, "", {set, "min.insync.replicas", "1"}), 0);
  EXPECT_EQ(cluster_.lines, (Lines{"Config 4: min.insync.replicas=1", "ClearElr small"}));
  EXPECT_TRUE(cluster_.partition("small").elr().empty());
}

TEST_F(AlterConfigsWithElr, TheElrOfAnUnregisteredBrokerIsCleared) {
  cluster_.add_topic("retired", {.replicas = {1, 2, 77}, .isr = {1}, .elr = {77}});
  EXPECT_EQ(error(resource_type::broker, "", {set, "min.insync.replicas", "1"}), 0);
  EXPECT_TRUE(cluster_.partition("retired").elr().empty());
}

// A partition without a leader commits no records, so the members of its ELR still have all committed records.
TEST_F(AlterConfigsWithElr, APartitionWithoutALeaderKeepsItsElr) {
  const TestCluster::PartitionState offline{.replicas = {1, 2, 3}, .isr = {}, .elr = {3}, .leader = -1};
  cluster_.add_topic("offline", offline);
  cluster_.add_topic("other", offline);
  EXPECT_EQ(error(resource_type::topic, "offline", {set, "min.insync.replicas", "1"}), 0);
  EXPECT_EQ(cluster_.lines.size(), 3u);
  EXPECT_EQ(error(resource_type::broker, "", {set, "min.insync.replicas", "1"}), 0);
  EXPECT_EQ(cluster_.lines.size(), 6u)
      << "the config, and two records for each topic without a leader, one for the other";
  for (const char* topic : {"offline", "other"}) EXPECT_EQ(cluster_.partition(topic).elr().size(), 1u);
  EXPECT_TRUE(cluster_.partition("small").elr().empty());
}

TEST_F(AlterConfigsWithElr, MinInsyncReplicasMustBeSetClusterWide) {
  EXPECT_EQ(error(resource_type::broker, "1", {set, "min.insync.replicas", "1"}), 40);
  EXPECT_EQ(error(resource_type::broker, "1", {remove_it, "min.insync.replicas", std::nullopt}), 40);
  EXPECT_EQ(error(resource_type::broker, "", {remove_it, "min.insync.replicas", std::nullopt}), 40);
  EXPECT_EQ(error(resource_type::broker, "", {set, "min.insync.replicas", std::nullopt}), 40);
}

}  // namespace
}  // namespace hayward::core
