// Tests CreatePartitions requests.
#include "engine/core/control/topics/create_partitions.h"

#include <gtest/gtest.h>

#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

using messages::CreatePartitionsRequest;
using messages::CreatePartitionsResponse;

class CreatePartitions : public ::testing::Test {
 protected:
  CreatePartitions() {
    cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
    cluster_.add_topic("b", {.replicas = {1}, .isr = {1}});
  }
  CreatePartitionsRequest::CreatePartitionsTopic& add(std::string_view name, std::int32_t count) {
    auto& topic = request_.topics.push_back(cluster_.arena);
    topic.name = name;
    topic.count = count;
    topic.assignments = Array<CreatePartitionsRequest::CreatePartitionsAssignment>::null();
    return topic;
  }
  void assign(CreatePartitionsRequest::CreatePartitionsTopic& topic, const Ids& brokers) {
    auto& assignment = topic.assignments.push_back(cluster_.arena);
    for (std::int32_t id : brokers) assignment.broker_ids.push_back(cluster_.arena, NodeId{id});
  }
  Lines grow() {
    response_ = cluster_.run([&](const HandlerContext& context, RecordList& records) {
      return create_partitions(context, request_, records);
    });
    request_ = {};
    Lines items;
    for (const auto& item : response_.results) {
      items.push_back(std::string(item.name) + " " + std::to_string(static_cast<int>(item.error_code)));
    }
    return items;
  }

  TestCluster cluster_;
  CreatePartitionsRequest request_;
  CreatePartitionsResponse response_;
};

TEST_F(CreatePartitions, NewPartitionsGetTheNextIndexes) {
  auto& topic = add("a", 3);
  assign(topic, {2, 3});
  assign(topic, {3, 1});
  EXPECT_EQ(grow(), (Lines{"a 0"}));
  EXPECT_FALSE(response_.results[0].error_message.has_value());
  EXPECT_EQ(cluster_.lines, (Lines{"Partition a-1 [2 3] isr [2 3] leader 2 dirs [200 300]",
                                   "Partition a-2 [3 1] isr [3 1] leader 3 dirs [300 100]"}));
  EXPECT_TRUE(cluster_.atomic);
}

TEST_F(CreatePartitions, NewPartitionsHaveTheReplicationFactorOfTheTopic) {
  add("a", 6);
  EXPECT_EQ(grow(), (Lines{"a 0"}));
  for (int i = 1; i < 6; ++i) EXPECT_EQ(cluster_.partition("a", i).replicas().size(), 2u);
}

TEST_F(CreatePartitions, ReplicasThatAreBeingRemovedDoNotRaiseTheReplicationFactor) {
  cluster_.add_topic("moving", {.replicas = {1, 2}, .isr = {2}, .adding = {1}, .removing = {2}});
  add("moving", 2);
  EXPECT_EQ(grow(), (Lines{"moving 0"}));
  EXPECT_EQ(cluster_.partition("moving", 1).replicas().size(), 1u);
}

TEST_F(CreatePartitions, ValidateOnlyWritesNothing) {
  add("a", 6);
  request_.validate_only = true;
  EXPECT_EQ(grow(), (Lines{"a 0"}));
  EXPECT_TRUE(cluster_.lines.empty());
}

TEST_F(CreatePartitions, AnUnknownTopicGetsNoErrorText) {
  add("none", 3);
  add("b", 2);
  EXPECT_EQ(grow(), (Lines{"none 3", "b 0"}));
  EXPECT_FALSE(response_.results[0].error_message.has_value());
}

TEST_F(CreatePartitions, TheCountMustIncrease) {
  for (std::int32_t count : {1, 0, -1, INT32_MIN}) {
    add("a", count);
    EXPECT_EQ(grow(), (Lines{"a 37"})) << count;
  }
}

TEST_F(CreatePartitions, ADuplicateTopicIsRefused) {
  add("a", 3);
  add("b", 3);
  add("a", 4);
  EXPECT_EQ(grow(), (Lines{"b 0", "a 42"}));
}

TEST_F(CreatePartitions, InvalidAssignmentsAreRefused) {
  assign(add("a", 3), {1, 2});
  EXPECT_EQ(grow(), (Lines{"a 39"})) << "one assignment for two new partitions";
  add("a", 2).assignments = {};
  EXPECT_EQ(grow(), (Lines{"a 39"})) << "an empty list of assignments";
  for (const Ids& brokers : std::vector<Ids>{{1}, {1, 2, 3}, {}, {1, 9}, {2, 2}}) {
    assign(add("a", 2), brokers);
    EXPECT_EQ(grow(), (Lines{"a 39"}));
  }
  cluster_.mark_fenced(3, true);
  cluster_.add_broker({.id = 4, .shutting_down = true});
  assign(add("a", 2), {3, 4});
  EXPECT_EQ(grow(), (Lines{"a 39"})) << "no assigned broker is active";
  EXPECT_TRUE(cluster_.lines.empty());
  assign(add("a", 2), {3, 1});
  EXPECT_EQ(grow(), (Lines{"a 0"})) << "one assigned broker is active";
}

TEST_F(CreatePartitions, CordonedBrokersAreRefused) {  // cases.md row 23
  cluster_.add_broker({.id = 4, .dirs = {directory(1)}, .cordoned = std::vector{directory(1)}});
  assign(add("a", 2), {4, 1});
  EXPECT_EQ(grow(), (Lines{"a 39"}));
  assign(add("a", 2), {3, 1});
  EXPECT_EQ(grow(), (Lines{"a 0"}));
}

TEST_F(CreatePartitions, FailsIfAllBrokersAreFenced) {
  cluster_.fence({1, 2, 3});
  add("a", 2);
  EXPECT_EQ(grow(), (Lines{"a 38"}));
}

TEST_F(CreatePartitions, ARequestForTooManyPartitionsIsRefusedCompletely) {
  add("a", 10002);
  EXPECT_EQ(grow(), (Lines{"a 44"}));
  EXPECT_TRUE(cluster_.lines.empty());
  add("a", 6001);
  add("b", 6001);
  EXPECT_EQ(grow(), (Lines{"a 44", "b 44"}));
  EXPECT_TRUE(cluster_.lines.empty());
  add("a", INT32_MAX);  // with this count, Kafka runs out of memory
  EXPECT_EQ(grow(), (Lines{"a 44"}));
  add("a", 10001);
  EXPECT_EQ(grow(), (Lines{"a 0"}));
  EXPECT_EQ(cluster_.lines.size(), 10000u);
}

TEST_F(CreatePartitions, MoreThanABatchIsRefusedBeforeThePlacement) {
  Ids all{1, 2, 3};
  for (std::int32_t id = 4; id <= 300; ++id) cluster_.add_broker({.id = all.emplace_back(id)});
  cluster_.add_topic("wide", {.replicas = all, .isr = all});
  Prng before = cluster_.prng;
  add("wide", 9000);
  add("b", 2);
  EXPECT_EQ(grow(), (Lines{"wide 44", "b 44"}));
  EXPECT_TRUE(cluster_.lines.empty());
  add("wide", 9000);
  request_.validate_only = true;
  EXPECT_EQ(grow(), (Lines{"wide 0"}));
  EXPECT_EQ(before.next(), cluster_.prng.next()) << "a placement takes random numbers";
}

}  // namespace
}  // namespace hayward::core
