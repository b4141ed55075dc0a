// A new process of broker 1 reports its directories under the epoch of its predecessor (invariant C29).
#include <gtest/gtest.h>

#include "engine/core/control/brokers/broker_change_records.h"
#include "engine/core/control/topics/assign_replicas_to_dirs.h"
#include "engine/core/image/emptied_replicas.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

// The parameter says whether ELR is enabled.
class EarlyReport : public ::testing::TestWithParam<bool> {
 protected:
  ErrorCode report(DirectoryId where, Sender sender = Sender::unknown) {
    messages::AssignReplicasToDirsRequest request{NodeId{1}, cluster_.epoch_of(1)};
    auto& listed = request.directories.push_back(cluster_.arena, {where, {}});
    listed.topics.push_back(cluster_.arena, {cluster_.topic("t").id, {}}).partitions.push_back(cluster_.arena);
    const auto response = cluster_.run([&](HandlerContext context, RecordList& records) {
      context.copied_directories = kept_;
      return assign_replicas_to_dirs(context, request, records, {}, sender);
    });
    return response.directories[0].topics[0].partitions[0].error_code;
  }
  void restart(std::int32_t broker, const std::vector<DirectoryId>& directories = {}, bool is_clean = false) {
    if (!cluster_.image.cluster().broker(NodeId{broker})->fenced) cluster_.fence({broker});
    cluster_.run([&](const HandlerContext& context, RecordList& records) {
      return remove_old_incarnation(context, NodeId{broker}, is_clean, records);
    });
    cluster_.add_broker({.id = broker, .fenced = true, .dirs = directories});
    cluster_.unfence(broker);
  }
  void add_topic(const TestCluster::PartitionState& state) {
    cluster_.set_config(2, "t", "min.insync.replicas", "2");
    cluster_.add_topic("t", state);
  }
  void allow_unclean_elections() { cluster_.set_config(2, "t", "unclean.leader.election.enable", "true"); }
  std::int32_t leader() const { return cluster_.partition("t").leader.value; }
  DirectoryId stored() const { return *cluster_.partition("t").directory_of(NodeId{1}); }

  const DirectoryId old_ = directory(100), new_ = directory(101);
  TestCluster cluster_{{.elr = GetParam()}};
  std::vector<LostDirectory> kept_;
};

INSTANTIATE_TEST_SUITE_P(WithAndWithoutElr, EarlyReport, ::testing::Bool());

TEST_P(EarlyReport, BesideAnotherReplicaInSyncThePartitionHealsByItself) {
  add_topic({.replicas = {1, 2}, .isr = {1, 2}});
  EXPECT_EQ(report(new_), ErrorCode::none);
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(stored(), new_);
  EXPECT_FALSE(cluster_.partition("t").in_elr(NodeId{1}));
  cluster_.fence({2});
  restart(1, {new_});
  EXPECT_EQ(leader(), -1);
  restart(2);
  EXPECT_EQ(leader(), 2);
}

TEST_P(EarlyReport, TheLastMemberOfTheIsrDoesNotLeadAgain) {
  add_topic({.replicas = {1, 2}, .isr = {1}});
  EXPECT_EQ(report(new_), ErrorCode::none);
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(stored(), placeholder_for(old_, new_));
  report(new_);
  EXPECT_EQ(cluster_.lines, Lines{});
  restart(1, {new_});
  report(new_, Sender::registered_process);
  EXPECT_EQ(cluster_.lines, Lines{});
  EXPECT_EQ(leader(), -1);
}

// With ELR, the ISR is empty then, and the broker is both in the ELR and the last known leader.
TEST_P(EarlyReport, AFencedLastLeaderDoesNotLeadAgain) {
  add_topic({.replicas = {1, 2}, .isr = {1, 2}});
  cluster_.fence({2});
  cluster_.fence({1});
  restart(2);
  EXPECT_EQ(report(new_), ErrorCode::none);
  restart(1, {new_});
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(stored(), placeholder_for(old_, new_));
}

TEST_P(EarlyReport, AnElectionBeforeTheRegistrationMakesTheBrokerReportAgain) {
  add_topic({.replicas = {1, 2}, .isr = {1, 2}});
  cluster_.fence({1});
  cluster_.fence({2});
  report(new_);
  restart(2, {}, /*is_clean=*/true);
  EXPECT_EQ(leader(), 2);
  EXPECT_FALSE(cluster_.partition("t").in_elr(NodeId{1}));
  EXPECT_EQ(stored(), directory_lost);
  report(new_);
  EXPECT_EQ(stored(), new_);
}

TEST_P(EarlyReport, ASingleReplicaLeadsAgain) {
  add_topic({.replicas = {1}, .isr = {1}});
  report(new_);
  EXPECT_EQ(leader(), -1);
  restart(1, {new_});
  EXPECT_EQ(leader(), 1);
}

TEST_P(EarlyReport, AnUncleanElectionTakesAnOldDiskAtOnce) {
  add_topic({.replicas = {1, 2}, .isr = {1}});
  allow_unclean_elections();
  report(new_);
  EXPECT_EQ(leader(), 2);
}

TEST_P(EarlyReport, AnUncleanElectionTakesTheNewDiskIfNoOtherIsAvailable) {
  cluster_.fence({2});
  add_topic({.replicas = {1, 2}, .isr = {1}});
  allow_unclean_elections();
  report(new_);
  EXPECT_EQ(leader(), -1);
  restart(1, {new_});
  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(stored(), new_);
}

TEST_P(EarlyReport, TheOldDiskLeadsIfItReturnsAfterAStartWithoutIt) {
  add_topic({.replicas = {1, 2}, .isr = {1}});
  report(new_);
  restart(1, {new_});
  report(old_);
  restart(1, {old_});
  EXPECT_EQ(leader(), 1);
}

TEST_P(EarlyReport, ALogThatWasCopiedOrMovedToAnAddedDirectoryLeadsAgain) {
  add_topic({.replicas = {1, 2}, .isr = {1}});
  kept_ = {{NodeId{1}, old_}};
  report(new_);
  EXPECT_EQ(stored(), new_);
  restart(1, {new_}, /*is_clean=*/true);
  EXPECT_EQ(leader(), 1);
}

TEST_P(EarlyReport, WithoutALeaseItWaitsForTheRegistrationWhichCanProveACopy) {
  add_topic({.replicas = {1, 2}, .isr = {1}});
  cluster_.fence({1});
  EXPECT_EQ(report(new_, Sender::without_lease), ErrorCode::stale_broker_epoch);
  restart(1, {new_}, /*is_clean=*/true);
  kept_ = {{NodeId{1}, old_}};
  EXPECT_EQ(report(new_, Sender::without_lease), ErrorCode::none);
  EXPECT_EQ(leader(), 1);
}

TEST_P(EarlyReport, TheFirstDirectoryOfAReplicaIsNoLoss) {
  for (const DirectoryId unknown : {directory_unassigned, directory_migrating}) {
    restart(1, {old_});
    if (cluster_.image.topics().find("t") == nullptr) add_topic({.replicas = {1, 2}, .isr = {1}});
    report(unknown);
    EXPECT_EQ(stored(), unknown);
    report(new_);
    restart(1, {old_, new_});
    EXPECT_EQ(leader(), 1);
  }
}

// The broker keeps the log where it was, and says so when it sees another directory in the metadata.
TEST_P(EarlyReport, AMoveToADirectoryThatHasJustFailedIsTakenBack) {
  add_topic({.replicas = {1, 2}, .isr = {1}});
  report(new_, Sender::registered_process);
  EXPECT_EQ(leader(), -1);
  report(old_, Sender::registered_process);
  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(stored(), old_);
}

TEST_P(EarlyReport, AMoveBetweenRegisteredDirectoriesNeedsAKnownSender) {
  restart(1, {old_, new_});
  add_topic({.replicas = {1, 2}, .isr = {1}, .directories = {old_, directory(200)}});
  EXPECT_EQ(report(old_), ErrorCode::none);
  EXPECT_EQ(report(new_), ErrorCode::stale_broker_epoch);
  EXPECT_EQ(cluster_.lines, Lines{});
  EXPECT_EQ(report(new_, Sender::registered_process), ErrorCode::none);
  EXPECT_EQ(stored(), new_);
  EXPECT_EQ(leader(), 1);
}

TEST_P(EarlyReport, AReplicaOfADiskThatWasLeftOutDoesNotLeadAgain) {
  restart(1, {old_, new_});
  add_topic({.replicas = {1, 2}, .isr = {1}, .directories = {old_, directory(200)}});
  report(new_);
  restart(1, {new_});
  EXPECT_EQ(report(new_), ErrorCode::none);
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(stored(), placeholder_for(old_, new_));
}

}  // namespace
}  // namespace hayward::core
