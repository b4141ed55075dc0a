// Long work is done in steps. The tests count what each step changes, so they do not depend on the speed of the
// machine.
#include <gtest/gtest.h>

#include "engine/core/node/job_queue.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_client_quotas_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "schemas/messages/fetch_request.h"
#include "tests/unit/engine/core/node/envelope.h"
#include "tests/unit/engine/core/node/peer_script.h"
#include "tests/unit/engine/core/node/watched_brokers.h"

namespace hayward::core {
namespace {

class Jobs : public WatchedBrokers {
 protected:
  static constexpr std::size_t per_step = 20;
  static constexpr std::size_t all_partitions = 300;

  Jobs() : WatchedBrokers({.format = Format::static_voters}) {
    machine.config.records_per_step = per_step;
    machine.config.freed_per_step = per_step;
    machine.restart_and_start();
    machine.before_step = [this] { partitions_before_ = partitions(); };
    machine.after_step = [this] {
      // Undo takes back whole groups of partitions, so it can exceed its budget by one group.
      const auto [less, more] = std::minmax({partitions_before_, partitions()});
      EXPECT_LT(more - less, 2 * per_step) << "partitions that one step has added or removed";
    };
    start_brokers(2);
    for (const char* name : {"a", "b", "c"}) create_topic(name, all_partitions / 3, {1, 2});
  }

  std::size_t partitions() { return image().topics().partition_count(); }
  DeleteTopicsRequest deletion(std::initializer_list<std::string_view> names) {
    DeleteTopicsRequest request;
    request.timeout_ms = 5000;
    for (const std::string_view name : names) request.topics.push_back(arena).name = name;
    return request;
  }
  void ticks(int count) {
    for (int i = 0; i < count; ++i) machine.step(Tick{});
  }
  void peer(const std::string& name, const Words& words) { ASSERT_TRUE(run_peer_command(machine, name, words)); }
  void restart_with_three_voters() {
    machine.config.static_voters = Machine({.voters = 3}).config.static_voters;
    machine.disk.quorum_state.reset();
    machine.restart_and_start();
  }
  void win_election() {
    machine.advance_time_ms(2000);
    for (int i = 0; i < 2; ++i) {  // the pre-vote and the vote
      peer("granted", {{"peer", "2"}});
      machine.persist();
    }
  }
  // Voter 2 reports that it has the whole log.
  void commit() {
    machine.flush();
    FetchRequest request;
    request.replica_state.replica_id = NodeId{2};
    auto& topic = request.topics.push_back(arena);
    topic.topic_id = metadata_topic_id;
    auto& wanted = topic.partitions.push_back(arena);
    wanted.current_leader_epoch = wanted.last_fetched_epoch = machine.node().view().epoch;
    wanted.fetch_offset = machine.disk.end();
    machine.ask(20, request);
    ASSERT_EQ(machine.node().view().high_watermark, wanted.fetch_offset);
  }

 private:
  std::size_t partitions_before_ = 0;
};

TEST_F(Jobs, ADeletionTakesManyStepsAndIsOneBatch) {
  const std::size_t batches = machine.disk.batches.size();
  machine.ask(1, deletion({"a", "b", "c"}));
  ticks(5);
  EXPECT_GT(partitions(), 0u);
  EXPECT_EQ(machine.disk.batches.size(), batches);
  machine.finish_all_writes();
  EXPECT_TRUE(machine.answered(1));
  EXPECT_EQ(partitions(), 0u);
  EXPECT_EQ(machine.disk.batches.size(), batches + 1);
  ticks(5);
  EXPECT_TRUE(image().has_garbage()) << "the memory is freed in steps, too";
  finish();
  EXPECT_FALSE(image().has_garbage());
}

TEST_F(Jobs, EvidenceOfACrashWaitsForTheEndOfAChange) {
  watch_all();
  const WatchNews crashed = end_watch(1, {2});
  machine.ask(1, deletion({"a", "b"}));
  machine.step(crashed);
  EXPECT_EQ(machine.node().report(machine.now()).early_fences, 0u);
  machine.finish_all_writes();
  finish();
  EXPECT_TRUE(broker(1).fenced);
}

TEST_F(Jobs, NoRequestSeesHalfOfAChangeAndBrokersGoFirst) {
  machine.ask(1, deletion({"a", "b"}));
  machine.ask(2, deletion({"b"}));
  machine.ask(3, heartbeat(1));
  EXPECT_FALSE(machine.answered(3));
  machine.finish_all_writes();
  ticks(1);
  EXPECT_TRUE(machine.answered(3));
  EXPECT_FALSE(machine.answered(2));
  finish();
  EXPECT_EQ(machine.answer<DeleteTopicsResponse>(2).value().responses[0].error_code,
            ErrorCode::unknown_topic_or_partition);
}

TEST_F(Jobs, AClosedConnectionCancelsOnlyARequestThatHasNotBegun) {
  machine.ask(1, deletion({"a"}));
  machine.ask(2, deletion({"b"}));
  for (const std::uint32_t slot : {1u, 2u}) machine.step(ConnectionClosed{{slot, 1, 0}});
  finish();
  EXPECT_EQ(image().topics().find("a"), nullptr);
  EXPECT_NE(image().topics().find("b"), nullptr);
}

TEST_F(Jobs, ABrokerThatExpiresDuringAChangeIsFencedAfterIt) {
  machine.ask(1, deletion({"a", "b"}));
  expire({2});
  finish();
  EXPECT_TRUE(broker(2).fenced);
  EXPECT_EQ(led_by(1), all_partitions / 3);
}

TEST_F(Jobs, UsersAddNoRecordsWhileFencingWaitsForCommits) {
  expire({2});
  ticks(100);
  ASSERT_FALSE(broker(2).fenced);
  machine.ask(1, deletion({"a"}));
  ticks(20);
  EXPECT_EQ(partitions(), all_partitions);
  finish();
  EXPECT_TRUE(broker(2).fenced);
  EXPECT_EQ(image().topics().find("a"), nullptr);
}

TEST_F(Jobs, AStopWaitsForAForwardedChange) {
  const Buffer data = inner(deletion({"a"})), user = principal(), address(4);
  EnvelopeRequest request;
  request.request_data = data;
  request.request_principal = user;
  request.client_host_address = address;
  machine.ask(1, request);
  machine.step(Stop{});
  EXPECT_FALSE(machine.stopped());
  machine.finish_all_writes();
  EXPECT_EQ(machine.answer<EnvelopeResponse>(1).value().error_code, ErrorCode::none);
  EXPECT_TRUE(machine.stopped());
  machine.restart_and_start();
  EXPECT_EQ(image().topics().find("a"), nullptr);
}

TEST_F(Jobs, AStopWaitsForTheQueuedRequestsOfUsers) {
  machine.ask(1, deletion({"a"}));
  for (const std::uint32_t slot : {2u, 3u}) machine.ask(slot, deletion({"b"}));
  machine.step(Stop{});
  machine.finish_all_writes();
  EXPECT_FALSE(machine.stopped());
  ticks(10);
  EXPECT_TRUE(machine.answered(3));
  EXPECT_TRUE(machine.stopped());
}

TEST_F(Jobs, AStopWaitsForTheQueuedRequestsOfBrokers) {
  machine.ask(1, deletion({"a"}));
  for (const std::uint32_t slot : {2u, 3u}) machine.ask(slot, heartbeat(1));
  machine.step(Stop{});
  machine.finish_all_writes();
  EXPECT_FALSE(machine.stopped());
  ticks(10);
  EXPECT_TRUE(machine.answered(3));
  EXPECT_TRUE(machine.stopped());
}

TEST_F(Jobs, ARecordThatIsRefusedInALaterStepUndoesTheWholeChange) {
  const std::uint64_t before = image().hash();
  const Offset end = machine.disk.end();
  AlterClientQuotasRequest request;
  for (std::size_t i = 0; i <= 3 * per_step; ++i) {
    // Each invalid byte of the last name becomes three bytes, so that the name is too long for a record.
    const std::string user = i < 3 * per_step ? std::to_string(i) : std::string(20'000, '\xff');
    auto& entry = request.entries.push_back(arena);
    entry.entity.push_back(arena, {"user", arena.copy(user)});
    entry.ops.push_back(arena, {"producer_byte_rate", 1000, false});
  }
  machine.ask(1, request);
  while (image().hash() == before && !machine.answered(1)) ticks(1);  // the walk comes before the replay
  EXPECT_NE(image().hash(), before);
  finish();
  EXPECT_TRUE(machine.answered(1));
  EXPECT_EQ(image().hash(), before);
  EXPECT_EQ(machine.disk.end(), end);
}

TEST_F(Jobs, ARestartedFollowerReplaysInSteps) {
  machine.asked<DeleteTopicsResponse>(deletion({"a", "b"}));
  const std::uint64_t expected = image().hash();
  restart_with_three_voters();
  machine.advance_time_ms(100);
  peer("begin", {{"conn", "1"}, {"from", "2"}, {"epoch", "9"}});
  machine.finish_all_writes();
  const Words fetched{{"peer", "2"}, {"epoch", "9"}, {"high-watermark", std::to_string(machine.disk.end().value)}};
  for (int i = 0; i < 4; ++i) {  // the first fetch was sent before the leader was known, and two compare the logs
    machine.advance_time_ms(100);
    peer("fetched", fetched);
  }
  ticks(10);
  EXPECT_EQ(machine.node().view().high_watermark, machine.disk.end());
  EXPECT_EQ(machine.node().view().applied_commit, no_offset) << "old access rules are not published";
  finish();
  EXPECT_EQ(image().hash(), expected);
  EXPECT_EQ(machine.node().view().applied_commit, machine.disk.end());
}

TEST_F(Jobs, ANewLeaderCommitsWhileItReplaysAndBecomesActiveAfterwards) {
  restart_with_three_voters();
  win_election();
  commit();
  EXPECT_FALSE(machine.node().view().active);
  finish();
  EXPECT_TRUE(machine.node().view().active);
  EXPECT_EQ(partitions(), all_partitions);
}

TEST_F(Jobs, ALeaderThatIsReplacedDuringADeletionVotesAtOnceAndUndoesInSteps) {
  restart_with_three_voters();
  win_election();
  commit();
  finish();
  commit();
  const std::uint64_t before = image().hash();
  machine.ask(1, deletion({"a", "b", "c"}));
  ticks(11);
  peer("vote", {{"conn", "6"}, {"from", "3"}, {"epoch", "9"}, {"offset", "999"}, {"last-epoch", "8"}});
  machine.persist();
  EXPECT_TRUE(machine.answered(6));
  EXPECT_EQ(machine.answer<DeleteTopicsResponse>(1).value().responses[0].error_code, ErrorCode::not_controller);
  EXPECT_LT(partitions(), all_partitions);
  finish();
  EXPECT_EQ(image().hash(), before);
}

TEST(JobOrder, AnUrgentJobGetsMostStepsButNotAll) {
  JobQueue queue;
  std::string order;
  for (int step = 0; step < 8; ++step) {
    JobSet ready;
    ready.set(Job::snapshot);
    ready.set(Job::broker_changes);
    const Job first = queue.take_next(ready, 3).value();
    queue.ran(first);
    queue.skipped(queue.take_next(ready, 3).value());
    order += first == Job::snapshot ? 's' : 'b';
  }
  EXPECT_EQ(order, "bbbsbbbs");
}

}  // namespace
}  // namespace hayward::core
