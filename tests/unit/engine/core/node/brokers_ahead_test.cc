// R25: what a leader does with an observer that has more than the leader.
#include <gtest/gtest.h>

#include "engine/core/broker_alias.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/vote_response.h"
#include "tests/node_machine/machine.h"
#include "tests/unit/engine/core/node/peer_script.h"

namespace hayward::core {
namespace {

class ObserverAhead : public ::testing::Test {
 protected:
  enum class Told { nothing, truncate, go_on };

  // Epoch 1 ends at `old_end`, and this node leads epoch 2.
  void SetUp() override {
    machine.boot_and_start();
    register_broker(100);
    old_end = machine.disk.end().value;
    machine.restart_and_start();
  }
  void register_broker(int id) {
    messages::BrokerRegistrationRequest request;
    request.broker_id = NodeId{id};
    request.cluster_id = test_cluster;
    request.incarnation_id = IncarnationId{Uuid{7, 7}};
    request.features.push_back(arena, {"metadata.version", 7, 33});
    request.features.push_back(arena, {"kraft.version", 0, 1});
    request.log_dirs.push_back(arena, DirectoryId{Uuid{7, static_cast<std::uint64_t>(id)}});
    ASSERT_EQ(machine.asked<messages::BrokerRegistrationResponse>(request).error_code, ErrorCode::none);
  }
  Told fetch(int id, std::int64_t offset, int last_epoch, std::int64_t high_watermark) {
    messages::FetchRequest request;
    request.replica_state.replica_id = NodeId{id};
    request.max_wait_ms = 500;
    auto& topic = request.topics.push_back(arena);
    topic.topic_id = metadata_topic_id;
    auto& partition = topic.partitions.push_back(arena);
    partition.current_leader_epoch = std::max(machine.node().view().epoch, Epoch{last_epoch});
    partition.fetch_offset = Offset{offset};
    partition.last_fetched_epoch = Epoch{last_epoch};
    partition.high_watermark = Offset{high_watermark};
    machine.ask(1, request);
    machine.advance_time_ms(500);
    machine.finish_all_writes();
    const auto answer = machine.answer<messages::FetchResponse>(1).value().responses[0].partitions[0];
    if (answer.diverging_epoch.epoch >= Epoch{0}) return Told::truncate;
    return answer.error_code == ErrorCode::unknown_leader_epoch ? Told::nothing : Told::go_on;
  }
  Told fetch_twice(int id, std::int64_t offset, int last_epoch, std::int64_t high_watermark) {
    fetch(id, offset, last_epoch, high_watermark);
    return fetch(id, offset, last_epoch, high_watermark);
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      machine.advance_time_ms(1000);
      machine.finish_all_writes();
    }
  }
  bool is_reported(std::string_view text = "lost metadata") {
    messages::DescribeQuorumRequest request;
    auto& topic = request.topics.push_back(arena);
    topic.topic_name = "__cluster_metadata";
    topic.partitions.push_back(arena);
    return machine.asked<messages::DescribeQuorumResponse>(request).error_message.value_or("").contains(text);
  }

  Machine machine;
  Arena arena;
  std::int64_t old_end = 0;
};

TEST_F(ObserverAhead, RecordsFromJavaAreKeptOnlyBelowTheHighWatermark) {
  EXPECT_EQ(fetch(100, old_end + 5, 1, old_end), Told::truncate);
  EXPECT_FALSE(is_reported());
  EXPECT_EQ(fetch(100, old_end + 5, 1, old_end + 1), Told::nothing);
  EXPECT_EQ(fetch(100, old_end + 5, 1, -1), Told::nothing) << "the broker has restarted";
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, CommittedRecordsAreKeptUntilTheOperatorRemovesThem) {
  EXPECT_EQ(fetch_twice(100, old_end + 5, 1, old_end + 5), Told::nothing);
  EXPECT_TRUE(is_reported());
  EXPECT_EQ(fetch(100, 0, 0, -1), Told::go_on);
  EXPECT_FALSE(is_reported());
}

TEST_F(ObserverAhead, TheBrokerOfACombinedNodeIsReportedByItsTrueId) {
  const NodeId own = machine.config.node_id;
  register_broker(own.value);
  EXPECT_EQ(fetch_twice(alias_of(own).value, old_end + 5, 1, old_end + 5), Told::nothing);
  EXPECT_TRUE(is_reported("broker " + std::to_string(own.value) + " has records"));
}

TEST_F(ObserverAhead, WithoutAHighWatermarkItMustTruncateAndTheLeaderWarnsOnce) {
  int warnings = 0;
  machine.watch = [&](const Effect& effect) {
    const auto* line = std::get_if<LogLine>(&effect);
    if (line != nullptr && line->text.starts_with("node 100 must drop records")) ++warnings;
  };
  EXPECT_EQ(fetch(100, old_end + 5, 1, old_end), Told::truncate);
  EXPECT_EQ(warnings, 0) << "the high watermark shows that these records were not committed";
  for (const std::int64_t none : {std::int64_t{-1}, INT64_MAX})
    EXPECT_EQ(fetch_twice(100, old_end + 5, 1, none), Told::truncate);
  EXPECT_EQ(warnings, 1);
  EXPECT_FALSE(is_reported("ahead"));
}

TEST_F(ObserverAhead, AStrangerIsReportedOnlyWhenItRegisters) {
  EXPECT_EQ(fetch_twice(7, old_end + 5, 1, old_end + 5), Told::nothing);
  EXPECT_FALSE(is_reported());
  register_broker(7);
  fetch(7, old_end + 5, 1, old_end + 5);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, TheVerdictStaysWhenTheLeaderPassesTheOffset) {
  const std::int64_t offset = machine.disk.end().value + 2;
  for (int i = 0; i < 8; ++i) EXPECT_EQ(fetch(100, offset, 2, offset), Told::nothing);
  for (int id = 101; id < 105; ++id) register_broker(id);
  ASSERT_GT(machine.disk.end().value, offset + 1);
  EXPECT_EQ(fetch(100, offset, 2, offset), Told::nothing);
}

TEST_F(ObserverAhead, TheNoOpsPauseOnlyWhileTheBrokerKeepsFetching) {
  fetch(100, 1'000'000, 2, -1);
  const Offset end = machine.disk.end();
  for (int i = 0; i < 30; ++i) fetch(100, 1'000'000, 2, -1);
  EXPECT_EQ(machine.disk.end(), end);
  pass_seconds(11);
  EXPECT_GT(machine.disk.end(), end);
}

TEST_F(ObserverAhead, OneSenderDoesNotStopTheNoOpsOfOtherBrokers) {
  register_broker(101);
  fetch(101, old_end, 1, -1);
  const Offset end = machine.disk.end();
  fetch_twice(100, 1'000'000, 2, -1);
  EXPECT_GT(machine.disk.end(), end);
}

TEST_F(ObserverAhead, AnEpochThatBeginsLaterInTheLeadersLogIsAnotherHistory) {
  EXPECT_EQ(fetch(100, old_end + 1, 2, -1), Told::go_on);
  EXPECT_EQ(fetch_twice(100, old_end, 2, -1), Told::nothing);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, AStrangerIsReportedIfNoRegisteredBrokerFollows) {
  pass_seconds(10);
  fetch_twice(7, old_end + 5, 1, old_end + 5);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, AHigherEpochCountsOnlyIfTheLeaderStillCommits) {
  fetch(100, 3, 9, -1);
  EXPECT_FALSE(is_reported());
  fetch(100, 3, 9, -1);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, OneFetchRaisesNoAlarm) {
  EXPECT_EQ(fetch(100, 1'000'000, 2, -1), Told::nothing);
  EXPECT_FALSE(is_reported("ahead"));
  pass_seconds(11);
  EXPECT_EQ(fetch(100, 1'000'000, 2, -1), Told::nothing);
  EXPECT_FALSE(is_reported("ahead"));
}

TEST_F(ObserverAhead, TheAlarmEndsWhenTheSenderHasGoneButItsCopyStaysProtected) {
  const std::int64_t offset = machine.disk.end().value + 5;
  fetch_twice(100, offset, 2, -1);
  EXPECT_TRUE(is_reported());
  pass_seconds(10);
  EXPECT_FALSE(is_reported("ahead"));
  for (int id = 101; id < 107; ++id) register_broker(id);
  ASSERT_GT(machine.disk.end().value, offset);
  EXPECT_EQ(fetch_twice(100, offset, 2, -1), Told::nothing);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, ANewLeaderWaitsForTheOtherBrokersBeforeItAdvisesARecovery) {
  register_broker(101);
  fetch_twice(100, old_end + 5, 1, old_end + 5);
  EXPECT_TRUE(is_reported("broker ahead:"));
  pass_seconds(9);
  fetch(100, old_end + 5, 1, old_end + 5);
  EXPECT_TRUE(is_reported("lost metadata:"));
}

TEST_F(ObserverAhead, ARecoveryIsAdvisedOnlyIfMoreBrokersAreAheadThanAgree) {
  register_broker(101);
  register_broker(102);
  for (const int id : {101, 102, 7}) EXPECT_EQ(fetch(id, old_end, 1, -1), Told::go_on);  // 7 is no broker
  fetch_twice(100, old_end + 5, 1, old_end + 5);
  EXPECT_TRUE(is_reported("(brokers ahead: 1, brokers that agree with the leader: 2)"));
  EXPECT_FALSE(is_reported("lost metadata:"));
  EXPECT_FALSE(is_reported("hayward recover"));

  fetch_twice(101, old_end + 5, 1, old_end + 5);
  EXPECT_TRUE(is_reported("(brokers ahead: 2, brokers that agree with the leader: 1)"));
  EXPECT_TRUE(is_reported("lost metadata:"));
  EXPECT_TRUE(is_reported("hayward recover"));
}

// R23
TEST(EmptyVoter, VotesOnlyForALogWithTheCommittedRecordsOfABroker) {
  const auto gets_vote = [](std::int64_t high_watermark, std::int64_t candidate_end, std::int64_t broker_end = 100) {
    Machine machine({.voters = 3});
    machine.boot_and_start();
    Arena arena;
    messages::FetchRequest fetch;
    fetch.replica_state.replica_id = NodeId{100};
    fetch.max_wait_ms = 500;
    auto& topic = fetch.topics.push_back(arena);
    topic.topic_id = metadata_topic_id;
    auto& partition = topic.partitions.push_back(arena);
    partition.current_leader_epoch = partition.last_fetched_epoch = Epoch{1};
    partition.fetch_offset = Offset{broker_end};
    partition.high_watermark = Offset{high_watermark};
    machine.ask(1, fetch);
    EXPECT_TRUE(run_peer_command(machine, "vote",
                                 {{"conn", "5"}, {"from", "2"}, {"epoch", "1"}, {"offset", "0"}, {"last-epoch", "0"}}));
    machine.finish_all_writes();
    const std::string offset = std::to_string(candidate_end);
    EXPECT_TRUE(run_peer_command(
        machine, "vote", {{"conn", "6"}, {"from", "3"}, {"epoch", "2"}, {"offset", offset}, {"last-epoch", "1"}}));
    machine.finish_all_writes();
    return machine.answer<messages::VoteResponse>(6).value().topics[0].partitions[0].vote_granted;
  };
  EXPECT_TRUE(gets_vote(100, 100));
  EXPECT_FALSE(gets_vote(100, 99));
  EXPECT_TRUE(gets_vote(-1, 99)) << "nothing shows that the last record is committed";
  EXPECT_FALSE(gets_vote(-1, 0)) << "but so long a log has committed records";
  EXPECT_TRUE(gets_vote(-1, 0, 3)) << "this is only the first batch";
  EXPECT_TRUE(gets_vote(90, 90)) << "Java's leader has sent uncommitted records";
  EXPECT_FALSE(gets_vote(90, 89));
}

}  // namespace
}  // namespace hayward::core
