// The controller handles requests with very many items in parts. Between two parts, it answers other requests.
#include "engine/core/encode_response.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"
#include "tests/unit/engine/core/node/broker_slices.h"
#include "tests/unit/engine/core/node/peer_script.h"

namespace hayward::core {
namespace {

constexpr std::int8_t group_resource = 32;
constexpr std::uint32_t long_slot = 5, other_slot = 6;

class LongRequestsTest : public BrokerSlices {
 protected:
  // Returns the number of ticks until `long_slot` has its response. Checks that another request is answered after each
  // tick.
  int parts_until_answered() {
    int parts = 0;
    while (!machine.answered(long_slot) && parts < 1000) {
      machine.step(Tick{});
      ++parts;
      machine.ask(other_slot, heartbeat(1));
      machine.finish_all_writes();
      EXPECT_TRUE(machine.answered(other_slot));
    }
    return parts;
  }

  Buffer encoded(const DescribeConfigsResponse::DescribeConfigsResult& result, std::int16_t version) {
    DescribeConfigsResponse response;
    response.results.push_back(arena, result);
    return encode_response(0, version, response);
  }

  // Returns a request that removes all followers of the topic from the ISRs. Before this topic, the request contains a
  // topic without partitions.
  AlterPartitionRequest shrink(std::string_view topic, std::int32_t leader) {
    AlterPartitionRequest request;
    request.broker_id = NodeId{leader};
    request.broker_epoch = broker(leader).epoch;
    request.topics.push_back(arena, {});
    AlterPartitionRequest::TopicData data;
    data.topic_id = image().topics().find(topic)->id;
    for (std::size_t i = 0; i < image().topics().find(topic)->slots.size(); ++i) {
      const Partition& now = partition(topic, static_cast<std::int32_t>(i));
      auto& wanted = data.partitions.push_back(arena);
      wanted.partition_index = now.index;
      wanted.leader_epoch = now.leader_epoch;
      wanted.partition_epoch = now.partition_epoch;
      wanted.new_isr_with_epochs.push_back(arena, {now.leader, BrokerEpoch{-1}});
    }
    request.topics.push_back(arena, data);
    return request;
  }
};

TEST_F(LongRequestsTest, AlterPartitionHandlesVeryManyPartitionsInParts) {
  start_brokers(2);
  constexpr std::int32_t count = 5 * static_cast<std::int32_t>(slice) + 1;
  create_topic("t", count, {1, 2});
  machine.ask(long_slot, shrink("t", 1));
  EXPECT_FALSE(machine.answered(long_slot));
  EXPECT_GE(parts_until_answered(), 5);
  const auto answer = machine.answer<AlterPartitionResponse>(long_slot);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->error_code, ErrorCode::none);
  ASSERT_GT(answer->topics.size(), 1u);
  EXPECT_TRUE(answer->topics[0].partitions.empty());
  std::int32_t next = 0;
  for (const auto& topic : answer->topics) {
    for (const auto& item : topic.partitions) {
      EXPECT_EQ(item.partition_index.value, next);
      const bool leads = next % 2 == 0;  // broker 1 leads the partitions with even numbers, and broker 2 the others
      EXPECT_EQ(item.error_code, leads ? ErrorCode::none : ErrorCode::invalid_request);
      EXPECT_EQ(partition("t", next).isr().size(), leads ? 1u : 2u);
      ++next;
    }
  }
  EXPECT_EQ(next, count);
}

TEST_F(LongRequestsTest, DescribeConfigsDescribesEachResourceOnce) {
  start_brokers(1);
  for (const std::int16_t version : {std::int16_t{1}, std::int16_t{4}}) {
    DescribeConfigsRequest request;
    request.include_synonyms = true;
    std::vector<std::string> names;
    for (int i = 0; i < 60; ++i) names.push_back("group-" + std::to_string(i % 35));
    for (const std::string& name : names) {
      auto& resource = request.resources.push_back(arena);
      resource.resource_type = group_resource;
      resource.resource_name = name;
      resource.configuration_keys = Array<std::string_view>::null();
    }
    machine.ask(long_slot, request, version);
    EXPECT_GE(parts_until_answered(), 4);
    const auto answer = machine.answer<DescribeConfigsResponse>(long_slot);
    ASSERT_TRUE(answer);
    ASSERT_EQ(answer->results.size(), 35u);
    const Buffer last = encoded(answer->results[34], version);
    DescribeConfigsRequest one;
    one.include_synonyms = true;
    one.resources.push_back(arena, request.resources[34]);
    const auto alone = machine.asked<DescribeConfigsResponse>(one, version);
    EXPECT_EQ(last, encoded(alone.results[0], version)) << "the same as in a request for this resource only";
  }
}

// The permissions for the items are checked when the parts are handled.
TEST(LongRequests, DeniedItemsAreLogged) {
  Machine machine;
  machine.config.authorizer = {true, {}, false};
  machine.boot_and_start();
  DescribeConfigsRequest request;
  Arena arena;
  for (int i = 0; i < 20; ++i) {  // two parts
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = group_resource;
    resource.resource_name = arena.copy("group-" + std::to_string(i));
    resource.configuration_keys = Array<std::string_view>::null();
  }
  machine.ask(long_slot, request);
  bool is_logged = false;
  for (int i = 0; i < 5; ++i) {
    machine.step(Tick{});
    for (const Effect& effect : machine.effects()) {
      const auto* line = std::get_if<LogLine>(&effect);
      if (line != nullptr && line->text.starts_with("denied a request with api 32")) is_logged = true;
    }
  }
  EXPECT_TRUE(machine.answered(long_slot));
  EXPECT_TRUE(is_logged);
}

// A node that stops leading can lose uncommitted records. The results of the parts that it has already handled may
// still show these records, so the node must handle all parts again.
TEST(LongRequests, ANodeThatNoLongerLeadsHandlesTheWholeRequestAgain) {
  Machine machine({.voters = 3});
  const auto peer = [&machine](const std::string& name, const Words& words) {
    ASSERT_TRUE(run_peer_command(machine, name, words));
    machine.finish_all_writes();
  };
  machine.boot_and_start();
  machine.advance_time_ms(2000);
  peer("granted", {{"peer", "3"}});                              // an empty voter waits for all pre-votes
  for (int i = 0; i < 2; ++i) peer("granted", {{"peer", "2"}});  // the pre-vote and the vote
  ASSERT_EQ(machine.node().view().leader, machine.config.node_id);
  DescribeConfigsRequest request;
  Arena arena;
  for (int i = 0; i < 20; ++i) {  // two parts
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = group_resource;
    resource.resource_name = arena.copy("group-" + std::to_string(i));
    resource.configuration_keys = Array<std::string_view>::null();
  }
  machine.ask(long_slot, request);
  for (int i = 0; i < 2; ++i) machine.step(Tick{});
  peer("vote", {{"conn", "6"}, {"from", "3"}, {"epoch", "2"}, {"offset", "99"}});
  ASSERT_EQ(machine.node().view().leader, no_node);
  for (int i = 0; i < 2; ++i) machine.step(Tick{});
  EXPECT_FALSE(machine.answered(long_slot));
  machine.step(Tick{});
  EXPECT_TRUE(machine.answered(long_slot));
}

TEST_F(LongRequestsTest, AClosedConnectionCancelsTheRemainingParts) {
  start_brokers(2);
  create_topic("t", 20, {1, 2});
  machine.ask(long_slot, shrink("t", 1));
  machine.step(Tick{});
  machine.step(ConnectionClosed{{long_slot, 1, 0}});
  finish();
  EXPECT_FALSE(machine.answered(long_slot));
  EXPECT_EQ(partition("t", 18).isr().size(), 2u) << "the remaining parts change nothing";
}

}  // namespace
}  // namespace hayward::core
