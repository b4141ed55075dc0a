// R24: a follower that hears of a second leader in its epoch. R28: a follower that hears of a leader outside its
// voters.
#include <gtest/gtest.h>

#include "engine/core/node/report.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/batch/control.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/begin_quorum_epoch_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/vote_request.h"
#include "schemas/messages/vote_response.h"
#include "tests/node_machine/machine.h"

namespace hayward::core {
namespace {

TEST(HistoryConflict, ANodeFetchesWithoutItsIdUntilItsLeaderHasTheComparedBatch) {
  Machine source({.format = Format::static_voters});
  source.boot_and_start();
  const BatchPtr batch = source.disk.batches.front();

  Arena arena;
  std::map<int, NodeId> open_fetches;  // the replica id in them, by peer
  Machine machine({.format = Format::static_voters, .voters = 3});
  machine.watch = [&](const Effect& effect) {
    const auto* send = std::get_if<SendToPeer>(&effect);
    if (send == nullptr || send->api_key != messages::FetchRequest::api_key) return;
    messages::FetchRequest request;
    Reader reader(send->body);
    ASSERT_TRUE(decode(reader, send->api_version, arena, request));
    open_fetches[send->peer.value] = request.replica_state.replica_id;
  };
  const auto id_sent_to = [&](int peer) {
    for (int ms = 0; ms < 5000 && !open_fetches.contains(peer); ++ms) machine.advance_time_ms(1);
    return open_fetches.at(peer);
  };
  const auto answer_as_leader = [&](int peer, Bytes records, ErrorCode error = ErrorCode::none) {
    id_sent_to(peer);
    open_fetches.erase(peer);
    messages::FetchResponse response;
    auto& topic = response.responses.push_back(arena);
    topic.topic_id = metadata_topic_id;
    auto& partition = topic.partitions.push_back(arena);
    partition.error_code = error;
    partition.current_leader = {error == ErrorCode::none ? NodeId{peer} : no_node, batch->epoch};
    partition.high_watermark = Offset{batch->last.value + 1};
    partition.records = records;
    machine.send_response_from_peer(NodeId{peer}, response);
    machine.finish_all_writes();
  };
  machine.boot_and_start();
  EXPECT_EQ(id_sent_to(3), NodeId{1});
  answer_as_leader(2, {});
  answer_as_leader(2, batch->bytes);
  ASSERT_EQ(machine.disk.batches.size(), 1u);
  EXPECT_EQ(id_sent_to(2), NodeId{1});

  answer_as_leader(2, {}, ErrorCode::not_leader_or_follower);
  answer_as_leader(3, {});
  answer_as_leader(2, {});  // this fetch was sent before the conflict
  EXPECT_EQ(id_sent_to(2), no_node);
  EXPECT_EQ(id_sent_to(3), no_node);

  answer_as_leader(2, batch->bytes);
  EXPECT_EQ(id_sent_to(2), NodeId{1});
}

// A leader that nobody has fetched from has written the first batch of epoch 2. Its successor has that of epoch 1.
TEST(HistoryConflict, AnUncommittedFirstBatchMayGiveWayToOneOfALowerEpoch) {
  Machine source({.format = Format::static_voters});
  source.boot_and_start();
  const Buffer older = source.disk.batches.front()->bytes;
  BatchBuilder newer(Offset{0}, Epoch{2}, 1, BatchKind::control);
  add_control(newer, records::LeaderChangeMessage{});
  const Buffer own = newer.finish();

  Arena arena;
  Machine machine({.format = Format::static_voters, .voters = 3});
  const auto answer = [&](int peer, int epoch, Bytes records) {
    messages::FetchResponse response;
    auto& topic = response.responses.push_back(arena);
    topic.topic_id = metadata_topic_id;
    auto& partition = topic.partitions.push_back(arena);
    partition.current_leader = {NodeId{peer}, Epoch{epoch}};
    partition.high_watermark = no_offset;
    partition.records = records;
    machine.send_response_from_peer(NodeId{peer}, response);
    machine.finish_all_writes();
    machine.advance_time_ms(100);
  };
  machine.boot_and_start();
  machine.advance_time_ms(100);
  answer(2, 2, {});
  answer(2, 2, own);
  ASSERT_EQ(machine.disk.batches.size(), 1u);
  answer(3, 3, {});
  ASSERT_EQ(machine.node().view().leader, NodeId{3});
  answer(3, 3, older);
  EXPECT_EQ(machine.node().report(machine.now()).history_conflict, "");
}

// This node is one of three voters. It has one batch, and has just lost its leader.
class OutsideLeader : public ::testing::Test {
 protected:
  static constexpr NodeId old_leader{2};
  static constexpr NodeId outsider{4};
  static constexpr NodeId bootstrap{-2};

  void SetUp() override {
    Machine source({.format = Format::static_voters});
    source.boot_and_start();
    batch = source.disk.batches.front();
    machine.config.bootstrap_servers = {{"CONTROLLER", "host-4", 9093, 0}};
    machine.boot_and_start();
    answer(bootstrap, old_leader, batch->epoch);
    answer(old_leader, old_leader, batch->epoch, batch->bytes);
    machine.advance_time_ms(100);
    machine.fail_request_to_peer(old_leader, messages::FetchRequest::api_key, false);
    machine.fail_request_to_peer(old_leader, messages::FetchRequest::api_key, true);
  }
  void answer(NodeId peer, NodeId leader, Epoch epoch, Bytes records = {}, std::optional<SnapshotId> snapshot = {}) {
    messages::FetchResponse response;
    auto& topic = response.responses.push_back(arena);
    topic.topic_id = metadata_topic_id;
    auto& partition = topic.partitions.push_back(arena);
    partition.current_leader = {leader, epoch};
    partition.high_watermark = Offset{batch->last.value + 1};
    partition.records = records;
    if (snapshot) partition.snapshot_id = {snapshot->end, snapshot->epoch};
    if (leader == outsider) response.node_endpoints.push_back(arena, {outsider, "host-4", 9093, std::nullopt});
    machine.send_response_from_peer(peer, response);
    machine.finish_all_writes();
  }
  Buffer batch_of_another_history() {
    Machine other({.format = Format::static_voters});
    other.advance_time_ms(1);
    other.boot_and_start();
    return other.disk.batches.front()->bytes;
  }
  void expect_no_change() {
    EXPECT_EQ(machine.node().view().epoch, batch->epoch);
    EXPECT_EQ(machine.node().view().leader, old_leader);
    EXPECT_EQ(machine.node().report(machine.now()).history_conflict, "");
  }

  Machine machine{{.format = Format::static_voters, .voters = 3}};
  Arena arena;
  BatchPtr batch;
};

TEST_F(OutsideLeader, IsFollowedWhenItHasShownTheSameHistory) {
  answer(bootstrap, outsider, Epoch{7});
  expect_no_change();
  answer(outsider, outsider, Epoch{7}, batch->bytes);
  EXPECT_EQ(machine.node().view().epoch, Epoch{7});
  EXPECT_EQ(machine.node().view().leader, outsider);
}

TEST_F(OutsideLeader, IsIgnoredIfItHasAnotherHistory) {
  answer(bootstrap, outsider, Epoch{7});
  answer(outsider, outsider, Epoch{7}, batch_of_another_history());
  expect_no_change();
}

TEST_F(OutsideLeader, IsIgnoredIfItsSnapshotHasALaterEpochAtACommittedOffset) {
  answer(bootstrap, outsider, Epoch{7});
  answer(outsider, outsider, Epoch{7}, {}, SnapshotId{Offset{batch->last.value + 1}, Epoch{5}});
  expect_no_change();
}

TEST_F(OutsideLeader, IsNotFollowedBeforeItShowsABatch) {
  answer(bootstrap, outsider, Epoch{7});
  answer(outsider, outsider, Epoch{7});
  expect_no_change();
}

TEST_F(OutsideLeader, NeedsNoBatchIfThisNodeHasVotedForIt) {
  machine.advance_time_ms(2000);  // until the fetch timeout, only voters can raise the epoch
  messages::VoteRequest request;
  request.voter_id = machine.config.node_id;
  messages::VoteRequest::PartitionData partition;
  partition.replica_id = outsider;
  partition.replica_epoch = Epoch{7};
  partition.last_offset_epoch = Epoch{6};
  partition.last_offset = Offset{100};
  raft::add_metadata_partition(request, partition, arena);
  ASSERT_TRUE(machine.asked<messages::VoteResponse>(request).topics[0].partitions[0].vote_granted);
  answer(bootstrap, outsider, Epoch{7});
  answer(outsider, outsider, Epoch{7});
  EXPECT_EQ(machine.node().view().leader, outsider);
}

TEST_F(OutsideLeader, IsNoSecondLeaderOfThisEpoch) {
  answer(bootstrap, outsider, batch->epoch);
  expect_no_change();
}

TEST_F(OutsideLeader, AnEpochWithoutALeaderDoesNotCountFromABootstrapServer) {
  answer(bootstrap, no_node, Epoch{7});
  expect_no_change();
}

TEST_F(OutsideLeader, ItsAnnouncementIsComparedFirst) {
  machine.advance_time_ms(2000);  // until the fetch timeout, only voters can raise the epoch
  messages::BeginQuorumEpochRequest request;
  messages::BeginQuorumEpochRequest::PartitionData partition;
  partition.leader_id = outsider;
  partition.leader_epoch = Epoch{7};
  raft::add_metadata_partition(request, partition, arena);
  request.leader_endpoints.push_back(arena, {"CONTROLLER", "host-4", 9093});
  const auto response = machine.asked<messages::BeginQuorumEpochResponse>(request);
  EXPECT_EQ(response.topics[0].partitions[0].error_code, ErrorCode::unknown_leader_epoch);
  expect_no_change();
  answer(outsider, outsider, Epoch{7}, batch->bytes);
  EXPECT_EQ(machine.node().view().leader, outsider);
}

using ReturningLeader = OutsideLeader;

TEST_F(ReturningLeader, ASecondComparisonDoesNotCountAsAFetch) {
  const auto leader_answers = [this] { return machine.node().report(machine.now()).leader_id != no_node; };
  machine.advance_time_ms(2000);
  machine.fail_request_to_peer(old_leader, messages::FetchRequest::api_key, false);
  machine.advance_time_ms(2100);  // the pre-vote ends, and the node is a follower again
  answer(old_leader, old_leader, batch->epoch, batch->bytes);
  EXPECT_FALSE(leader_answers());
  answer(old_leader, old_leader, batch->epoch);
  EXPECT_TRUE(leader_answers());
}

}  // namespace
}  // namespace hayward::core
