// R25: what a leader does with an observer that has more than the leader.
#include <gtest/gtest.h>

#include "engine/core/control/quorum/self_registration.h"
#include "engine/core/image/image.h"
#include "engine/core/node/own_incarnation.h"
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

  explicit ObserverAhead(const MachineOptions& options = {}) : machine(options) {}

  // Epoch 1 ends at `old_end`, and Hayward leads epoch 2.
  void start(bool java_led_before) {
    if (!java_led_before) machine.config.incarnation_id = hayward_incarnation(Uuid{1, 1});
    machine.boot_and_start();
    register_broker(100);
    old_end = machine.disk.end().value;
    machine.config.incarnation_id = hayward_incarnation(Uuid{1, 2});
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
  start(true);
  EXPECT_EQ(fetch(100, old_end + 5, 1, old_end), Told::truncate);
  EXPECT_FALSE(is_reported());
  EXPECT_EQ(fetch(100, old_end + 5, 1, old_end + 1), Told::nothing);
  EXPECT_EQ(fetch(100, old_end + 5, 1, -1), Told::nothing) << "the broker has restarted";
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, RecordsFromHaywardAreKeptUntilTheOperatorRemovesThem) {
  start(false);
  EXPECT_EQ(fetch_twice(100, old_end + 5, 1, -1), Told::nothing);
  EXPECT_TRUE(is_reported());
  EXPECT_EQ(fetch(100, 0, 0, -1), Told::go_on);
  EXPECT_FALSE(is_reported());
}

TEST_F(ObserverAhead, ALaterLeaderNamesTheRemedyForRecordsFromJava) {
  start(true);
  EXPECT_EQ(fetch_twice(100, old_end + 5, 1, -1), Told::nothing);
  EXPECT_TRUE(is_reported("move its __cluster_metadata-0 away"));
  EXPECT_EQ(fetch(100, 0, 0, -1), Told::go_on);
  EXPECT_FALSE(is_reported());
  EXPECT_EQ(fetch_twice(100, old_end + 5, 1, old_end + 5), Told::nothing);
  EXPECT_TRUE(is_reported());
  EXPECT_FALSE(is_reported("move its")) << "the high watermark leaves no doubt";
}

TEST_F(ObserverAhead, AStrangerIsReportedOnlyWhenItRegisters) {
  start(false);
  EXPECT_EQ(fetch_twice(7, old_end + 5, 1, -1), Told::nothing);
  EXPECT_FALSE(is_reported());
  register_broker(7);
  fetch(7, old_end + 5, 1, -1);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, TheVerdictStaysWhenTheLeaderPassesTheOffset) {
  start(false);
  const std::int64_t offset = machine.disk.end().value + 2;
  for (int i = 0; i < 8; ++i) EXPECT_EQ(fetch(100, offset, 2, offset), Told::nothing);
  EXPECT_LT(machine.disk.end().value, offset) << "there are no no-ops";
  for (int id = 101; id < 105; ++id) register_broker(id);
  ASSERT_GT(machine.disk.end().value, offset + 1);
  EXPECT_EQ(fetch(100, offset, 2, offset), Told::nothing);
}

TEST_F(ObserverAhead, OneSenderDoesNotStopTheNoOpsOfOtherBrokers) {
  start(false);
  register_broker(101);
  fetch(101, old_end, 1, -1);
  const Offset end = machine.disk.end();
  fetch_twice(100, 1'000'000, 2, -1);
  EXPECT_GT(machine.disk.end(), end);
}

TEST_F(ObserverAhead, AnEpochThatBeginsLaterInTheLeadersLogIsAnotherHistory) {
  start(false);
  EXPECT_EQ(fetch(100, old_end + 1, 2, -1), Told::go_on);
  EXPECT_EQ(fetch_twice(100, old_end, 2, -1), Told::nothing);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, AStrangerIsReportedIfNoRegisteredBrokerFollows) {
  start(false);
  pass_seconds(10);
  fetch_twice(7, old_end + 5, 1, -1);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, AHigherEpochCountsOnlyIfTheLeaderStillCommits) {
  start(true);
  fetch(100, 3, 9, -1);
  EXPECT_FALSE(is_reported());
  fetch(100, 3, 9, -1);
  EXPECT_TRUE(is_reported());
}

TEST_F(ObserverAhead, OneFetchRaisesNoAlarm) {
  start(false);
  EXPECT_EQ(fetch(100, 1'000'000, 2, -1), Told::nothing);
  EXPECT_FALSE(is_reported("ahead"));
  pass_seconds(11);
  EXPECT_EQ(fetch(100, 1'000'000, 2, -1), Told::nothing);
  EXPECT_FALSE(is_reported("ahead"));
}

TEST_F(ObserverAhead, TheAlarmEndsWhenTheSenderHasGoneButItsCopyStaysProtected) {
  start(false);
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
  start(false);
  register_broker(101);
  fetch_twice(100, old_end + 5, 1, -1);
  EXPECT_TRUE(is_reported("broker ahead:"));
  pass_seconds(9);
  fetch(100, old_end + 5, 1, -1);
  EXPECT_TRUE(is_reported("lost metadata:"));
}

TEST_F(ObserverAhead, ARecoveryIsAdvisedOnlyIfMoreBrokersAreAheadThanAgree) {
  start(false);
  register_broker(101);
  register_broker(102);
  for (const int id : {101, 102, 7}) EXPECT_EQ(fetch(id, old_end, 1, -1), Told::go_on);  // 7 is no broker
  fetch_twice(100, old_end + 5, 1, -1);
  EXPECT_TRUE(is_reported("(brokers ahead: 1, brokers that agree with the leader: 2)"));
  EXPECT_FALSE(is_reported("lost metadata:"));
  EXPECT_FALSE(is_reported("hayward recover"));

  fetch_twice(101, old_end + 5, 1, -1);
  EXPECT_TRUE(is_reported("(brokers ahead: 2, brokers that agree with the leader: 1)"));
  EXPECT_TRUE(is_reported("lost metadata:"));
  EXPECT_TRUE(is_reported("hayward recover"));
}

class ObserverAheadOfThreeVoters : public ObserverAhead {
 protected:
  // This node leads epoch 6, and its log has no earlier epoch.
  ObserverAheadOfThreeVoters() : ObserverAhead({.voters = 3}) {
    machine.boot_and_start();
    peer("vote", {{"conn", "6"}, {"from", "3"}, {"epoch", "5"}, {"pre", ""}});
    machine.advance_time_ms(2000);
    for (const char* voter : {"3", "2", "2"}) peer("granted", {{"peer", voter}});
    follow_for_seconds(4);
  }
  void peer(const std::string& name, const Words& words) {
    ASSERT_TRUE(run_peer_command(machine, name, words));
    machine.finish_all_writes();
  }
  void follow_for_seconds(int seconds) {
    for (int i = 0; i < 2 * seconds; ++i) fetch(2, machine.disk.end().value, 6, -1);
  }
  void register_controller(int id, IncarnationId incarnation) {
    NodeConfig other = machine.config;
    other.node_id = NodeId{id};
    other.incarnation_id = incarnation;
    machine.ask(7, registration_of_self(other, arena));
    follow_for_seconds(1);
    ASSERT_NE(machine.node().image().cluster().controller(NodeId{id}), nullptr);
  }
};

TEST_F(ObserverAheadOfThreeVoters, OnlyAPresentVoterOfJavaTurnsTheProtectionOff) {
  const IncarnationId of_java{Uuid{0x4000, 1}};
  register_controller(9, of_java);
  EXPECT_EQ(fetch(100, 50, 3, -1), Told::nothing) << "controller 9 is no voter";
  register_controller(3, of_java);
  EXPECT_NE(fetch(101, 50, 3, -1), Told::nothing);
  EXPECT_EQ(fetch(101, 50, 3, 50), Told::nothing) << "the high watermark leaves no doubt";
  register_controller(3, hayward_incarnation(Uuid{1, 3}));
  EXPECT_EQ(fetch(102, 50, 3, -1), Told::nothing);
}

// R29
TEST(EmptyVoter, VotesOnlyForALogWithTheCommittedRecordsOfABroker) {
  const auto gets_vote = [](std::int64_t high_watermark, std::int64_t candidate_end) {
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
    partition.fetch_offset = Offset{100};
    partition.high_watermark = Offset{high_watermark};
    machine.ask(1, fetch);
    const std::string offset = std::to_string(candidate_end);
    EXPECT_TRUE(run_peer_command(
        machine, "vote", {{"conn", "6"}, {"from", "3"}, {"epoch", "2"}, {"offset", offset}, {"last-epoch", "1"}}));
    machine.finish_all_writes();
    return machine.answer<messages::VoteResponse>(6).value().topics[0].partitions[0].vote_granted;
  };
  EXPECT_TRUE(gets_vote(100, 100));
  EXPECT_FALSE(gets_vote(100, 99));
  EXPECT_FALSE(gets_vote(-1, 99));
  EXPECT_TRUE(gets_vote(90, 90)) << "Java's leader has sent uncommitted records";
  EXPECT_FALSE(gets_vote(90, 89));
}

}  // namespace
}  // namespace hayward::core
