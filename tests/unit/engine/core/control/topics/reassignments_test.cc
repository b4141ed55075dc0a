// Tests AlterPartitionReassignments and ListPartitionReassignments.
#include <gtest/gtest.h>

#include "engine/core/control/partitions/reassignment.h"
#include "engine/core/control/topics/alter_partition_reassignments.h"
#include "engine/core/control/topics/list_partition_reassignments.h"
#include "engine/core/image/emptied_replicas.h"
#include "schemas/batch/format.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

using messages::AlterPartitionReassignmentsRequest;
using messages::AlterPartitionReassignmentsResponse;
using ListRequest = messages::ListPartitionReassignmentsRequest;

class Reassignments : public ::testing::Test {
 protected:
  Reassignments() : cluster_({.brokers = 5}) {}

  AlterPartitionReassignmentsRequest request(std::string_view topic, const std::optional<Ids>& target,
                                             std::int32_t index = 0) {
    AlterPartitionReassignmentsRequest request;
    auto& wanted_topic = request.topics.push_back(cluster_.arena);
    wanted_topic.name = topic;
    auto& wanted = wanted_topic.partitions.push_back(cluster_.arena);
    wanted.partition_index = PartitionIndex{index};
    if (!target) return request;
    wanted.replicas = Array<NodeId>();
    for (std::int32_t id : *target) wanted.replicas.push_back(cluster_.arena, NodeId{id});
    return request;
  }
  AlterPartitionReassignmentsResponse alter(const AlterPartitionReassignmentsRequest& request) {
    return cluster_.run([&](const HandlerContext& context, RecordList& records) {
      return alter_partition_reassignments(context, request, records);
    });
  }
  ErrorCode reassign(std::string_view topic, const std::optional<Ids>& target, bool factor_may_change = true) {
    AlterPartitionReassignmentsRequest wanted = request(topic, target);
    wanted.allow_replication_factor_change = factor_may_change;
    const AlterPartitionReassignmentsResponse response = alter(wanted);
    EXPECT_EQ(response.error_code, ErrorCode::none);
    EXPECT_EQ(response.error_message, std::nullopt);
    EXPECT_EQ(response.allow_replication_factor_change, factor_may_change);
    EXPECT_TRUE(cluster_.atomic);
    const auto& item = response.responses[0].partitions[0];
    EXPECT_EQ(item.error_message.has_value(),
              item.error_code != ErrorCode::none && item.error_code != ErrorCode::no_reassignment_in_progress);
    EXPECT_TRUE(item.error_code == ErrorCode::none || cluster_.lines.empty());
    return item.error_code;
  }
  ErrorCode cancel(std::string_view topic) { return reassign(topic, std::nullopt); }
  std::string listed(const ListRequest& request) {
    std::string text;
    cluster_.run([&](const HandlerContext& context, RecordList&) {
      const auto response = list_partition_reassignments(context, request);
      EXPECT_EQ(response.error_code, ErrorCode::none);
      for (const auto& topic : response.topics) {
        for (const auto& partition : topic.partitions) {
          text.append(topic.name).append("-").append(std::to_string(partition.partition_index.value));
          for (NodeId node : partition.replicas) text += " " + std::to_string(node.value);
          for (NodeId node : partition.adding_replicas) text += " +" + std::to_string(node.value);
          for (NodeId node : partition.removing_replicas) text += " -" + std::to_string(node.value);
          text += "; ";
        }
      }
      return 0;
    });
    return text;
  }

  TestCluster cluster_;
};

TEST_F(Reassignments, NoReplicaIsRemovedInFavorOfOneThatHasLostItsDisk) {
  for (const DirectoryId lost : {directory(150), placeholder_for(directory(150), directory(100))}) {
    const std::string name = is_placeholder(lost) ? "reported" : "unreported";
    cluster_.add_topic(
        name, {.replicas = {1, 2}, .isr = {1}, .leader = -1, .adding = {2}, .directories = {lost, directory(200)}});
    EXPECT_EQ(cancel(name), ErrorCode::invalid_replica_assignment);
    EXPECT_EQ(reassign(name, Ids{1}), ErrorCode::none);
    EXPECT_EQ(ids(cluster_.partition(name).replicas()), (Ids{1, 2}));
    EXPECT_FALSE(cluster_.partition(name).has_leader());
  }
}

TEST_F(Reassignments, NewReplicasAreAddedBeforeOldOnesAreRemoved) {
  cluster_.add_topic("a", {.replicas = {2, 1}, .isr = {2, 1}});
  EXPECT_EQ(reassign("a", Ids{4, 3}), ErrorCode::none);
  EXPECT_EQ(cluster_.lines,
            (Lines{"Change a-0 replicas [4 3 1 2] adding [3 4] removing [1 2] dirs [400 300 100 200]"}));
  EXPECT_EQ(reassign("a", Ids{4, 3}), ErrorCode::none);
  EXPECT_TRUE(cluster_.lines.empty()) << "repeating the request changes nothing";
}

TEST_F(Reassignments, AReassignmentWithoutNewReplicasEndsImmediately) {
  cluster_.add_topic("a", {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  EXPECT_EQ(reassign("a", Ids{1, 2, 3}), ErrorCode::none);
  EXPECT_TRUE(cluster_.lines.empty());
  EXPECT_EQ(reassign("a", Ids{3, 1, 2}), ErrorCode::none);
  EXPECT_EQ(cluster_.lines, (Lines{"Change a-0 replicas [3 1 2] dirs [300 100 200]"}));
  EXPECT_EQ(reassign("a", Ids{3, 2}), ErrorCode::none);
  EXPECT_EQ(cluster_.lines, (Lines{"Change a-0 replicas [3 2] isr [2 3] leader 3 dirs [300 200]"}))
      << "the leader is removed, so another replica leads";
}

TEST_F(Reassignments, ANewTargetReplacesTheOldOne) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  reassign("a", Ids{1, 3});
  EXPECT_EQ(reassign("a", Ids{1, 4}), ErrorCode::none);
  EXPECT_EQ(cluster_.lines, (Lines{"Change a-0 replicas [1 4 2 3] adding [4] removing [2 3] dirs [100 400 200 300]"}));
}

TEST_F(Reassignments, AReassignmentBackToTheOriginalReplicasEndsImmediately) {  // in Kafka it never ends
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  reassign("a", Ids{1, 3});
  EXPECT_EQ(reassign("a", Ids{1, 2}), ErrorCode::none);
  EXPECT_EQ(cluster_.state("a"), "leader 1 epoch 1/2 isr [1 2]");
  EXPECT_EQ(ids(cluster_.partition("a").replicas()), (Ids{1, 2}));
}

TEST_F(Reassignments, ATargetWithANewReplicaWaitsUntilTheReplicaIsInSync) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  reassign("a", Ids{1, 3});
  EXPECT_EQ(reassign("a", Ids{1, 2, 3}), ErrorCode::none);
  const Partition& now = cluster_.partition("a");
  EXPECT_EQ(ids(now.replicas()), (Ids{1, 2, 3}));
  EXPECT_EQ(ids(now.adding_replicas()), (Ids{3}));
  EXPECT_TRUE(now.removing_replicas().empty()) << "replica 2 is in the new target";
}

TEST_F(Reassignments, CancellingRestoresTheOriginalReplicas) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  EXPECT_EQ(cancel("a"), ErrorCode::no_reassignment_in_progress);
  reassign("a", Ids{3, 4});
  EXPECT_EQ(cancel("a"), ErrorCode::none);
  EXPECT_EQ(cluster_.lines, (Lines{"Change a-0 replicas [1 2] leader 1 adding [] removing [] dirs [100 200]"}));
  EXPECT_EQ(cancel("a"), ErrorCode::no_reassignment_in_progress);
}

TEST_F(Reassignments, AReassignmentBackToTheOriginalReplicasDoesNotWaitUntilTheyAreInSync) {
  cluster_.add_topic("a", {.replicas = {1, 2, 3}, .isr = {1, 2}});
  reassign("a", Ids{1, 2, 4});
  EXPECT_EQ(reassign("a", Ids{1, 2, 3}), ErrorCode::none);
  EXPECT_EQ(ids(cluster_.partition("a").replicas()), (Ids{1, 2, 3}));
  EXPECT_EQ(cancel("a"), ErrorCode::no_reassignment_in_progress);
}

TEST_F(Reassignments, CancellingTheSecondTargetRestoresTheOriginalReplicas) {
  cluster_.add_topic("a", {.replicas = {1, 2, 3}, .isr = {3}});
  reassign("a", Ids{1, 4});
  EXPECT_EQ(reassign("a", Ids{1}), ErrorCode::none);
  EXPECT_EQ(cancel("a"), ErrorCode::none);
  EXPECT_EQ(ids(cluster_.partition("a").replicas()), (Ids{1, 2, 3}));
}

TEST_F(Reassignments, CancellingCanNeedAnUncleanElection) {
  const TestCluster::PartitionState state{.replicas = {2, 1}, .isr = {2}, .adding = {2}, .removing = {1}};
  cluster_.add_topic("clean", state);
  cluster_.add_topic("unclean", state);
  cluster_.set_config(2, "unclean", "unclean.leader.election.enable", "true");
  EXPECT_EQ(cancel("clean"), ErrorCode::invalid_replica_assignment);
  EXPECT_EQ(cancel("unclean"), ErrorCode::none);
  EXPECT_EQ(ids(cluster_.partition("unclean").replicas()), (Ids{1}));
  EXPECT_EQ(cluster_.partition("unclean").leader, NodeId{1});
}

TEST_F(Reassignments, InvalidTargetsAreRefused) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  for (const Ids& target : std::vector<Ids>{{}, {1, 1}, {9}, {-1}, {1, 2, 1}}) {
    EXPECT_EQ(reassign("a", target), ErrorCode::invalid_replica_assignment);
  }
  EXPECT_EQ(reassign("b", Ids{1}), ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(alter(request("a", Ids{1}, 3)).responses[0].partitions[0].error_code,
            ErrorCode::unknown_topic_or_partition);
}

TEST_F(Reassignments, CordonedBrokersGetNoNewReplicas) {  // cases.md row 23; KAFKA-20441, KAFKA-20832
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  cluster_.add_broker({.id = 1, .cordoned = std::vector<DirectoryId>{directory(100)}});
  cluster_.add_broker({.id = 4, .cordoned = std::vector<DirectoryId>{directory(400)}});
  EXPECT_EQ(reassign("a", Ids{1, 4}), ErrorCode::invalid_replica_assignment);
  EXPECT_EQ(reassign("a", Ids{1, 3}), ErrorCode::none);
}

TEST_F(Reassignments, TheReplicationFactorIsComparedWithTheCurrentTarget) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}});
  EXPECT_EQ(reassign("a", Ids{1, 2, 3}, false), ErrorCode::invalid_replication_factor);
  EXPECT_EQ(reassign("a", Ids{1, 2, 3}), ErrorCode::none);
  EXPECT_EQ(reassign("a", Ids{1, 4}, false), ErrorCode::invalid_replication_factor)
      << "the current target has three replicas";
  EXPECT_EQ(reassign("a", Ids{1, 4, 5}, false), ErrorCode::none);
  EXPECT_EQ(reassign("a", std::nullopt, false), ErrorCode::none) << "a cancellation may always change the factor";
}

TEST_F(Reassignments, TooManyReassignmentsAreRefused) {
  AlterPartitionReassignmentsRequest many = request("a", Ids{2});
  cluster_.add_topic("a", {.replicas = {1}, .isr = {1}});
  for (std::size_t i = 0; i < max_records_per_user_operation; ++i) {
    auto& wanted = many.topics[0].partitions.push_back(cluster_.arena, many.topics[0].partitions[0]);
    if (i % 2 == 0) wanted.replicas = Array<NodeId>::null();
  }
  const AlterPartitionReassignmentsResponse response = alter(many);
  const auto& items = response.responses[0].partitions;
  ASSERT_EQ(items.size(), max_records_per_user_operation + 1);
  EXPECT_EQ(items[max_records_per_user_operation - 1].error_code, ErrorCode::none);
  EXPECT_EQ(items[max_records_per_user_operation].error_code, ErrorCode::policy_violation);
  EXPECT_EQ(cluster_.lines.size(), max_records_per_user_operation);
}

TEST_F(Reassignments, ReassignmentsInProgressAreListed) {
  cluster_.add_topic("at-rest", {.replicas = {1}, .isr = {1}});
  cluster_.add_topic("b", {.replicas = {1, 2}, .isr = {1, 2}});
  cluster_.add_topic("c", {.replicas = {1}, .isr = {1}});
  reassign("c", Ids{2, 1});
  reassign("b", Ids{3});
  ListRequest all;
  all.topics = Array<ListRequest::ListPartitionReassignmentsTopics>::null();
  EXPECT_EQ(listed(all), "b-0 3 1 2 +3 -1 -2; c-0 2 1 +2; ");
  ListRequest some;
  some.topics = {};
  EXPECT_EQ(listed(some), "");
  for (const char* name : {"at-rest", "c", "nope"}) {
    auto& topic = some.topics.push_back(cluster_.arena);
    topic.name = name;
    for (std::int32_t index : {7, 0}) topic.partition_indexes.push_back(cluster_.arena, PartitionIndex{index});
  }
  EXPECT_EQ(listed(some), "c-0 2 1 +2; ");
  cancel("b");
  cancel("c");
  EXPECT_EQ(listed(all), "");
}

TEST_F(Reassignments, LongListsOfReplicasMakeStepsShorterAndTheWorkEndsWithTheBatch) {
  Ids all{1, 2, 3, 4, 5};
  for (std::int32_t id = 6; id <= 100; ++id) cluster_.add_broker({.id = all.emplace_back(id)});
  cluster_.add_topic("a", {.replicas = {1}, .isr = {1}});
  AlterPartitionReassignmentsRequest wanted = request("a", all);
  std::ranges::reverse(all);
  const auto forwards = wanted.topics[0].partitions[0], backwards = request("a", all).topics[0].partitions[0];
  for (int i = 1; i < 9000; ++i)
    wanted.topics[0].partitions.push_back(cluster_.arena, i % 2 == 0 ? forwards : backwards);
  cluster_.run([&](const HandlerContext& context, RecordList& records) {
    ReassignmentChanges changes(context, wanted, context.arena);
    WalkBudget step(1000), rest(SIZE_MAX);
    EXPECT_FALSE(changes.step(context, step, records));
    EXPECT_LT(records.size(), 100u);
    EXPECT_TRUE(changes.step(context, rest, records));
    EXPECT_GT(records.total_bytes(), max_batch_bytes);
    EXPECT_LT(records.total_bytes(), max_batch_bytes + 10'000);
    records.truncate(0);
    return 0;
  });
}

}  // namespace
}  // namespace hayward::core
