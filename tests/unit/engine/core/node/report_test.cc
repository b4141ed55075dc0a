// What operators see about partitions: missing replicas, and elections of leaders that were not in the ISR.
#include "engine/core/node/report.h"

#include <gtest/gtest.h>

#include <array>

#include "engine/core/node/append.h"
#include "engine/core/node/node_state.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"
#include "schemas/records/frame.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/topic_record.h"
#include "tests/node_machine/machine.h"
#include "tests/unit/engine/core/node/broker_slices.h"
#include "tests/unit/engine/core/node/scripted_voter.h"

namespace hayward::core {
namespace {

constexpr TopicId topic{Uuid{1, 2}};

template <class Record>
Buffer frame_of(const Record& record) {
  Buffer frame;
  records::append_frame(frame, record, Record::max_version);
  return frame;
}

Buffer new_leader(std::int32_t id) {
  records::PartitionChangeRecord record;
  record.topic_id = topic;
  record.partition_id = PartitionIndex{0};
  record.leader = NodeId{id};
  return frame_of(record);
}

// The only partition has the replicas 1 to 4. Replica 1 is the leader and the only one in the ISR. Replica 2 is in the
// ELR.
class ReportTest : public ::testing::Test {
 protected:
  ReportTest() : node(Machine().config, {}) {
    records::PartitionRecord partition;
    partition.topic_id = topic;
    partition.partition_id = PartitionIndex{0};
    partition.leader = NodeId{1};
    partition.leader_epoch = LeaderEpoch{0};
    partition.partition_epoch = PartitionEpoch{0};
    for (const std::int32_t id : {4, 3, 2, 1}) partition.replicas.push_back(arena, NodeId{id});
    partition.isr.push_back(arena, NodeId{1});
    partition.eligible_leader_replicas = Array<NodeId>();
    partition.eligible_leader_replicas.push_back(arena, NodeId{2});
    EXPECT_TRUE(node.image.replay(frame_of(records::TopicRecord{"t", topic}), Offset{0}));
    EXPECT_TRUE(node.image.replay(frame_of(partition), Offset{0}));
  }

  Arena arena;
  NodeState node;
};

TEST_F(ReportTest, ListsAPartitionWithSeveralMissingReplicasOnce) {
  const Report report = make_report(node, Time{});
  EXPECT_EQ(report.missing_replica_count, 3);
  ASSERT_EQ(report.troubled_partitions.size(), 1u);
  EXPECT_EQ(report.troubled_partitions[0].in_sync_count, 1);
}

TEST_F(ReportTest, CountsLeadersThatWereNotInSync) {
  ElectionCounts counts;
  for (const std::int32_t id : {2, 3, 1, 1, -1, 4})
    EXPECT_TRUE(node.image.replay(new_leader(id), Offset{1}, ReplaySource::log, &counts));
  EXPECT_EQ(counts.from_elr, 1u);
  EXPECT_EQ(counts.unclean, 2u);
}

TEST_F(ReportTest, DoesNotCountElectionsInRefusedBatches) {
  const Buffer election = new_leader(3), impossible = frame_of(records::TopicRecord{"t", topic});
  const std::array<Bytes, 2> frames = {election, impossible};
  Effects effects;
  EXPECT_FALSE(append_frames(node, frames, Time{}, effects));
  EXPECT_EQ(node.elections.unclean, 0u);
}

class UncleanElections : public BrokerSlices {
 protected:
  UncleanElections() : BrokerSlices({.bootstrap_features = true}) { start_brokers(2); }

  void lose(std::int32_t id) {
    expire({id});
    finish();
  }
  void restart_after_crash(std::int32_t id) {
    ASSERT_EQ(register_broker(id, ++incarnation).error_code, ErrorCode::none);
    finish();
    beat(id);
    finish();
  }
  Report report_after(std::int64_t seconds) {
    machine.advance_time_ms(seconds * 1000);
    return machine.node().report(machine.now());
  }

  std::uint64_t incarnation = 10;
};

TEST_F(UncleanElections, TheWarningAboutAnOnlyReplicaEndsAfterAMinuteButTheCounterStays) {
  create_topic("alone", 1, {1});
  lose(1);
  beat(1);
  EXPECT_EQ(report_after(0).recent_unclean_elections, 0) << "a pause loses nothing";
  for (const std::uint64_t crashes : {1u, 2u}) {
    lose(1);
    restart_after_crash(1);
    EXPECT_EQ(report_after(59).recent_unclean_elections, 1);
    EXPECT_EQ(report_after(1).recent_unclean_elections, 0);
    EXPECT_EQ(report_after(0).unclean_elections, crashes);
  }
}

TEST_F(UncleanElections, TheWarningAboutSeveralReplicasLastsAsLongAsTheAlert) {
  create_topic("pair", 1, {1, 2});
  create_topic("alone", 1, {2});
  lose(2);
  lose(1);
  restart_after_crash(1);
  restart_after_crash(2);
  EXPECT_EQ(report_after(599).recent_unclean_elections, 2);
  EXPECT_EQ(report_after(1).recent_unclean_elections, 0);
}

TEST_F(UncleanElections, AnEmptyDiskDoesNotOvertakeABrokerThatLoadsItsLogs) {
  machine.config.static_configs["unclean.leader.election.enable"] = "true";
  machine.restart_and_start();
  for (const bool is_starting : {true, false}) {
    const std::string topic_name = is_starting ? "kept" : "lost";
    create_topic(topic_name, 1, {2, 1});
    lose(1);
    lose(2);
    if (is_starting) {
      ASSERT_EQ(register_broker(2, ++incarnation).error_code, ErrorCode::none);
      finish();
      BrokerHeartbeatRequest loading = heartbeat(2);
      loading.want_fence = true;
      machine.asked<BrokerHeartbeatResponse>(loading);
    }
    BrokerRegistrationRequest emptied = registration(1, ++incarnation);
    emptied.log_dirs[0] = DirectoryId{Uuid{78, incarnation}};
    ASSERT_EQ(machine.asked<BrokerRegistrationResponse>(emptied).error_code, ErrorCode::none);
    finish();
    beat(1);
    finish();
    AssignReplicasToDirsRequest report{NodeId{1}, broker(1).epoch};
    auto& listed = report.directories.push_back(arena, {emptied.log_dirs[0], {}});
    listed.topics.push_back(arena, {image().topics().find(topic_name)->id, {}}).partitions.push_back(arena);
    ASSERT_EQ(machine.asked<AssignReplicasToDirsResponse>(report).error_code, ErrorCode::none);
    EXPECT_EQ(partition(topic_name, 0).leader, is_starting ? no_node : NodeId{1});
    if (!is_starting) break;
    beat(2);
    finish();
    EXPECT_EQ(partition(topic_name, 0).leader, NodeId{2});
  }
}

using CatchingUp = ScriptedVoter;

TEST_F(CatchingUp, TheOfferOfASnapshotIsNotEnough) {
  play({"begin conn 1 from 2 epoch 6", "persisted", "snapshot peer 2 end 300 epoch 6"});
  ASSERT_TRUE(report().has_recent_leader);
  EXPECT_FALSE(report().has_caught_up);
  EXPECT_EQ(machine().node().view().caught_up_commit, no_offset);
}

TEST_F(CatchingUp, ReachingTheHighWatermarkOnceIsEnough) {
  play({"begin conn 1 from 2 epoch 6", "persisted", "fetched peer 2 epoch 6 records 2 high-watermark 4",
        "finish-writes"});
  EXPECT_FALSE(report().has_caught_up);
  EXPECT_EQ(machine().node().view().caught_up_commit, no_offset) << "the end of a short log is no high watermark";
  play({"fetched peer 2 epoch 6 records 2 high-watermark 4", "finish-writes"});
  EXPECT_TRUE(report().has_caught_up);
  EXPECT_EQ(machine().node().view().caught_up_commit, Offset{4});
  play({"begin conn 2 from 3 epoch 7", "persisted"});
  EXPECT_TRUE(report().has_caught_up);
}

}  // namespace
}  // namespace hayward::core
