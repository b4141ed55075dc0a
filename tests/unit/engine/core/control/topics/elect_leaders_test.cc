// Tests ElectLeaders requests.
#include "engine/core/control/topics/elect_leaders.h"

#include <gtest/gtest.h>

#include "engine/core/control/topics/assign_replicas_to_dirs.h"
#include "engine/core/image/emptied_replicas.h"
#include "engine/core/marks.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

using messages::ElectLeadersRequest;
using messages::ElectLeadersResponse;

constexpr std::int8_t preferred = 0;
constexpr std::int8_t unclean = 1;

class ElectLeaders : public ::testing::Test {
 protected:
  ElectLeadersResponse elect(const ElectLeadersRequest& request) {
    return cluster_.run(
        [&](const HandlerContext& context, RecordList& records) { return elect_leaders(context, request, records); });
  }
  ElectLeadersResponse elect_all(std::int8_t type) {
    ElectLeadersRequest request;
    request.election_type = type;
    request.topic_partitions = Array<ElectLeadersRequest::TopicPartitions>::null();
    return elect(request);
  }
  ErrorCode elect_one(std::int8_t type, std::string_view topic, std::int32_t index = 0) {
    ElectLeadersRequest request;
    request.election_type = type;
    auto& wanted = request.topic_partitions.push_back(cluster_.arena);
    wanted.topic = topic;
    wanted.partitions.push_back(cluster_.arena, PartitionIndex{index});
    const ElectLeadersResponse response = elect(request);
    EXPECT_EQ(response.error_code, ErrorCode::none);
    const auto& item = response.replica_election_results[0].partition_result[0];
    EXPECT_EQ(item.partition_id, PartitionIndex{index});
    EXPECT_EQ(item.error_message.has_value(), item.error_code != ErrorCode::none);
    EXPECT_EQ(cluster_.lines.empty(), item.error_code != ErrorCode::none);
    return item.error_code;
  }

  TestCluster cluster_;
};

TEST_F(ElectLeaders, ThePreferredReplicaIsElectedIfItIsInSyncAndActive) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}, .leader = 2});
  cluster_.add_topic("behind", {.replicas = {1, 2}, .isr = {2}});
  EXPECT_EQ(elect_one(preferred, "a"), ErrorCode::none);
  EXPECT_EQ(cluster_.state("a"), "leader 1 epoch 1/1 isr [1 2]");
  EXPECT_FALSE(cluster_.atomic);
  EXPECT_EQ(elect_one(preferred, "a"), ErrorCode::election_not_needed);
  EXPECT_EQ(elect_one(preferred, "behind"), ErrorCode::preferred_leader_not_available);
  cluster_.add_topic("c", {.replicas = {1, 2}, .isr = {1, 2}, .leader = 2});
  cluster_.ineligible = {NodeId{1}};
  EXPECT_EQ(elect_one(preferred, "c"), ErrorCode::preferred_leader_not_available)
      << "broker 1 is being fenced in slices";
}

TEST_F(ElectLeaders, UncleanElectionsNeedAPartitionWithoutLeader) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1}});
  EXPECT_EQ(elect_one(unclean, "a"), ErrorCode::election_not_needed);
  cluster_.fence({1});
  EXPECT_EQ(elect_one(preferred, "a"), ErrorCode::preferred_leader_not_available);
  EXPECT_EQ(elect_one(unclean, "a"), ErrorCode::none);
  EXPECT_EQ(cluster_.lines, (Lines{"Change a-0 isr [2] leader 2 recovery 1"}));
  cluster_.fence({2});
  EXPECT_EQ(elect_one(unclean, "a"), ErrorCode::eligible_leaders_not_available);
}

TEST_F(ElectLeaders, UnknownPartitionsAndElectionTypesGetErrors) {
  cluster_.add_topic("a", {.replicas = {1}, .isr = {1}});
  EXPECT_EQ(elect_one(preferred, "a", 4), ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(elect_one(preferred, "a", -1), ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(elect_one(unclean, "b"), ErrorCode::unknown_topic_or_partition);
  ElectLeadersRequest request;
  request.election_type = 7;
  EXPECT_EQ(elect(request).error_code, ErrorCode::none) << "the request lists no partitions";
  request.topic_partitions.push_back(cluster_.arena).partitions.push_back(cluster_.arena, PartitionIndex{2});
  const ElectLeadersResponse refused = elect(request);
  EXPECT_EQ(refused.error_code, ErrorCode::invalid_request);
  EXPECT_EQ(refused.replica_election_results[0].partition_result[0].error_code, ErrorCode::invalid_request);
}

TEST_F(ElectLeaders, APartitionThatIsListedTwiceHasOneElection) {
  cluster_.add_topic("a", {.replicas = {1, 2}, .isr = {1, 2}, .leader = 2});
  ElectLeadersRequest request;
  auto& wanted = request.topic_partitions.push_back(cluster_.arena);
  wanted.topic = "a";
  for (int i = 0; i < 2; ++i) wanted.partitions.push_back(cluster_.arena, PartitionIndex{0});
  const ElectLeadersResponse response = elect(request);
  EXPECT_EQ(response.replica_election_results[0].partition_result[1].error_code, ErrorCode::election_not_needed);
  EXPECT_EQ(cluster_.lines.size(), 1u);
}

TEST_F(ElectLeaders, ARequestWithoutAPartitionListElectsLeadersForAllPartitions) {
  cluster_.add_topic("at-rest", {.replicas = {1}, .isr = {1}});
  cluster_.add_topic("moved", {.replicas = {1, 2}, .isr = {1, 2}, .leader = 2});
  cluster_.add_topic("behind", {.replicas = {1, 2}, .isr = {2}});
  const ElectLeadersResponse response = elect_all(preferred);
  ASSERT_EQ(response.replica_election_results.size(), 3u) << "the response lists all topics";
  EXPECT_TRUE(response.replica_election_results[0].partition_result.empty());
  EXPECT_EQ(response.replica_election_results[1].partition_result[0].error_code, ErrorCode::none);
  EXPECT_EQ(response.replica_election_results[2].partition_result[0].error_code,
            ErrorCode::preferred_leader_not_available);
  EXPECT_EQ(cluster_.lines, (Lines{"Change moved-0 leader 1"}));
}

void report_directory(TestCluster& cluster, std::int32_t broker, DirectoryId where) {
  messages::AssignReplicasToDirsRequest request{NodeId{broker}, cluster.epoch_of(broker)};
  auto& listed = request.directories.push_back(cluster.arena, {where, {}});
  listed.topics.push_back(cluster.arena, {cluster.topic("t").id, {}}).partitions.push_back(cluster.arena);
  cluster.run([&](const HandlerContext& context, RecordList& records) {
    return assign_replicas_to_dirs(context, request, records);
  });
}

TEST(ReportOfADirectory, AnOldDiskThatReturnsIsNotTakenForAnEmptyOne) {
  for (const std::int32_t last_leader : {1, 2}) {
    TestCluster cluster;
    cluster.add_topic("t", {.replicas = {1, 2},
                            .isr = {last_leader},
                            .leader = -1,
                            .directories = {directory(150), placeholder_for(directory(200), directory(250))}});
    report_directory(cluster, 1, directory(100));
    EXPECT_EQ(cluster.partition("t").leader, no_node);
    report_directory(cluster, 2, directory(200));
    EXPECT_EQ(cluster.partition("t").leader, last_leader == 2 ? NodeId{2} : no_node);
  }
}

TEST(ReportOfADirectory, ALateOneDoesNotBarAReplicaThatHasCaughtUp) {
  TestCluster cluster({.elr = true});
  cluster.add_topic("t", {.replicas = {1, 2},
                          .isr = {2},
                          .last_known = {1},
                          .leader = -1,
                          .directories = {directory(100), directory(250)}});
  report_directory(cluster, 2, directory(200));
  EXPECT_EQ(cluster.partition("t").leader, NodeId{2});
}

TEST(ReportOfADirectory, ItElectsANewDiskIfTheTopicAllowsThatAndNoLeaderIsLeft) {
  for (const bool allows : {false, true}) {
    for (const bool has_leader : {false, true}) {
      TestCluster cluster;
      if (!has_leader) cluster.fence({2});
      cluster.add_topic("t", {.replicas = {1, 2},
                              .isr = {2},
                              .leader = has_leader ? 2 : -1,
                              .directories = {directory(150), directory(200)}});
      if (allows) cluster.set_config(2, "t", "unclean.leader.election.enable", "true");
      report_directory(cluster, 1, directory_lost);
      EXPECT_NE(cluster.partition("t").leader, NodeId{1});
      report_directory(cluster, 1, directory(100));
      EXPECT_EQ(cluster.partition("t").leader, has_leader ? NodeId{2} : allows ? NodeId{1} : no_node);
    }
  }
}

class WithANewDisk : public ElectLeaders {
 protected:
  WithANewDisk() {
    cluster_.add_topic("t", {.replicas = {1, 2},
                             .isr = {1},
                             .leader = -1,
                             .directories = {placeholder_for(directory(150), directory(100)), directory(200)}});
  }
  std::int32_t elected() {
    elect_one(unclean, "t");
    return cluster_.partition("t").leader.value;
  }
};

TEST_F(WithANewDisk, AnUncleanElectionPrefersAnOldDiskAndStoresTheReportedDirectory) {
  EXPECT_EQ(elect_one(preferred, "t"), ErrorCode::preferred_leader_not_available);
  EXPECT_EQ(elected(), 2);
  EXPECT_EQ(cluster_.partition("t").directories(), (std::vector{directory(100), directory(200)}));
}

TEST_F(WithANewDisk, ItLeadsIfAnUncleanElectionHasNoOtherReplica) {
  cluster_.fence({2});
  EXPECT_EQ(elected(), 1);
}

TEST_F(WithANewDisk, AClientThatHasComparedTheLogsGetsTheFirstReplicaOrNone) {
  cluster_.request.client_id = choosing_client_id;
  cluster_.fence({1});
  EXPECT_EQ(elected(), -1);
  cluster_.unfence(1);
  EXPECT_EQ(elected(), 1);
}

}  // namespace
}  // namespace hayward::core
