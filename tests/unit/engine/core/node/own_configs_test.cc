// cases.md row 94: after a restart or a failover, the controller still uses the configs that the log contains for it.
#include <gtest/gtest.h>

#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

class OwnConfigs : public BrokerSlices {
 protected:
  // t-0 has lost its leader, broker 2. Broker 3 is alive, but not in the ISR.
  OwnConfigs() {
    start_brokers(3);
    create_topic("t", 1, {2, 3});
    expire({3});
    beat(3);
    expire({2});
    EXPECT_EQ(partition("t", 0).leader, no_node);
  }
  void set(std::string_view node, std::string_view value) {
    IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = 4;
    resource.resource_name = node;
    auto& config = resource.configs.push_back(arena);
    config.name = "unclean.leader.election.enable";
    config.value = value;
    EXPECT_EQ(machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
  }
  void wait_for_unclean_election_scan() {
    machine.advance_time_ms(machine.config.unclean_election_interval_ms + 1000);
    finish();
  }
};

TEST_F(OwnConfigs, ConfigsOfThisNodeApplyAfterARestart) {  // cases.md row 94
  set("1", "true");
  machine.restart_and_start();
  wait_for_unclean_election_scan();
  EXPECT_EQ(partition("t", 0).leader, NodeId{3});
}

TEST_F(OwnConfigs, TheResponseToCreateTopicsFollowsEachChange) {
  const auto value_for = [&](std::string_view name) {
    CreateTopicsRequest request;
    auto& topic = request.topics.push_back(arena);
    topic.name = name;
    topic.num_partitions = topic.replication_factor = 1;
    const auto response = machine.asked<CreateTopicsResponse>(request);
    for (const auto& config : response.topics[0].configs) {
      if (config.name == "unclean.leader.election.enable") return std::string(config.value.value());
    }
    return std::string();
  };
  EXPECT_EQ(value_for("a"), "false");
  set("", "true");
  EXPECT_EQ(value_for("b"), "true");
  set("1", "false");
  EXPECT_EQ(value_for("c"), "false");
}

TEST_F(OwnConfigs, ConfigsOfAnotherControllerAreIgnored) {
  set("2", "true");
  machine.restart_and_start();
  wait_for_unclean_election_scan();
  EXPECT_EQ(partition("t", 0).leader, no_node);
}

TEST_F(OwnConfigs, ConfigsOfOneNodeOverrideTheConfigsOfAllNodes) {  // cases.md row 94
  set("", "true");
  set("1", "false");
  machine.restart_and_start();
  wait_for_unclean_election_scan();
  EXPECT_EQ(partition("t", 0).leader, no_node);
}

TEST_F(OwnConfigs, LoggersInheritTheirLevelsAndAreLimited) {
  const auto change = [&](std::string_view logger, std::optional<std::string_view> level) {
    IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = 8;
    resource.resource_name = "1";
    auto& config = resource.configs.push_back(arena);
    config.name = logger;
    config.config_operation = level ? 0 : 1;
    config.value = level;
    return machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code;
  };
  EXPECT_EQ(change("root", "ERROR"), ErrorCode::none);
  EXPECT_EQ(change("kafka.request.logger", "TRACE"), ErrorCode::none);
  EXPECT_EQ(machine.node().view().log_level, LogLevel::error);
  EXPECT_EQ(change("org.apache.kafka", "WARN"), ErrorCode::none);
  EXPECT_EQ(machine.node().view().log_level, LogLevel::warn);
  EXPECT_EQ(change("org.apache.kafka", std::nullopt), ErrorCode::none);
  EXPECT_EQ(machine.node().view().log_level, LogLevel::error);
  EXPECT_EQ(change("root", std::nullopt), ErrorCode::invalid_request);
  EXPECT_EQ(change("no.such.logger", "INFO"), ErrorCode::invalid_config);
  int added = 0;
  while (added < 1000 && change("kafka.Class" + std::to_string(added), "INFO") == ErrorCode::none) ++added;
  EXPECT_GT(added, 400);
  EXPECT_LT(added, 500);
  EXPECT_EQ(change("kafka.Class0", "WARN"), ErrorCode::none);
}

}  // namespace
}  // namespace hayward::core
