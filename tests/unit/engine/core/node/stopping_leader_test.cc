// A leader stops: whom it proposes as its successor, and how long it waits for voters and brokers.
#include <gtest/gtest.h>

#include "schemas/messages/controller_registration_request.h"
#include "tests/unit/engine/core/node/scripted_voter.h"

namespace hayward::core {
namespace {

class StoppingLeader : public ScriptedVoter {
 protected:
  // The other voters register in this order, so the first one has run longest. Voter 2 has the whole log, and voter 3
  // has not fetched yet.
  void lead(std::initializer_list<int> registrations = {}) {
    successors.clear();
    machine().watch = [this](const Effect& effect) {
      const std::string line = describe(effect), label = "successors ";
      if (line.contains(label)) successors = line.substr(line.find(label) + label.size());
    };
    win_election();
    has_whole_log(2);
    for (const int id : registrations) register_controller(id);
    has_whole_log(2);
    ASSERT_TRUE(report().is_active);
  }
  void register_controller(int id) {
    messages::ControllerRegistrationRequest request;
    request.controller_id = NodeId{id};
    machine().ask(10 + static_cast<std::uint32_t>(id), request);
  }
  void lacks_records(int voter, int count) {
    const std::string offset = std::to_string(machine().disk.end().value - count);
    play({"flushed", "fetch wait 0 replica " + std::to_string(voter) + " offset " + offset});
  }
  void has_whole_log(int voter) { lacks_records(voter, 0); }

  void successor_asks_for_vote() { play({"vote conn 3 from 2 epoch 2 offset 100 last-epoch 1", "persisted"}); }
  void successor_leads() { play({"begin conn 3 from 2 epoch 2", "persisted"}); }
  int ms_until_stopped() {
    int ms = 0;
    for (; ms < 60'000 && !machine().stopped(); ++ms) pass_ms(1);
    return ms;
  }

  std::string successors;  // as proposed in EndQuorumEpoch; empty until the leader resigns
};

TEST_F(StoppingLeader, AmongEqualLogsItPrefersTheVoterThatHasRunLongest) {
  const auto proposed_after = [&](std::initializer_list<int> registrations) {
    play({"machine voters 3", "start"});
    lead(registrations);
    has_whole_log(3);
    play({"stop"});
    return successors;
  };
  EXPECT_EQ(proposed_after({2, 3}), "2 3");
  EXPECT_EQ(proposed_after({3, 2}), "3 2");
  EXPECT_EQ(proposed_after({3}), "3 2") << "a voter that has not registered counts as the newest";
  EXPECT_EQ(proposed_after({}), "2 3");
}

TEST_F(StoppingLeader, ItWaitsUntilTheOldestVoterHasTheLastRecord) {
  lead({3, 2});
  lacks_records(3, 2);
  play({"stop", "pass 199"});
  EXPECT_EQ(successors, "");
  lacks_records(3, 1);
  EXPECT_EQ(successors, "");
  has_whole_log(3);
  EXPECT_EQ(successors, "3 2");
  EXPECT_EQ(ms_until_stopped(), 1000) << "nobody begins an election";
}

TEST_F(StoppingLeader, After200MillisecondsItPrefersTheLongerLog) {
  lead({3, 2});
  lacks_records(3, 2);
  play({"stop", "pass 100"});
  lacks_records(3, 1);
  pass_ms(99);
  EXPECT_EQ(successors, "");
  pass_ms(1);
  EXPECT_EQ(successors, "2 3");
}

TEST_F(StoppingLeader, TheWaitForTheOldestVoterBeginsAfterTheLastResponse) {
  lead({3, 2});
  has_whole_log(3);
  play({"register conn 2 broker 100", "stop", "pass 300"});
  has_whole_log(2);
  EXPECT_TRUE(machine().answered(2));
  pass_ms(199);
  EXPECT_EQ(successors, "");
  pass_ms(1);
  EXPECT_EQ(successors, "2 3");
}

TEST_F(StoppingLeader, WithoutACommitTheWaitForTheOldestVoterBeginsAfterFiveSeconds) {
  lead({3, 2});
  play({"register conn 2 broker 100", "stop"});
  for (int second = 0; second < 5; ++second) {
    pass_ms(500);
    lacks_records(2, 1);
    lacks_records(3, 2);
    pass_ms(500);
  }
  pass_ms(199);
  EXPECT_EQ(role(), "leader");
  pass_ms(1);
  EXPECT_NE(role(), "leader");
}

TEST_F(StoppingLeader, ItDoesNotWaitForANewerVoter) {
  lead({2, 3});
  lacks_records(3, 1);
  play({"stop"});
  EXPECT_EQ(successors, "2 3");
}

TEST_F(StoppingLeader, ItDoesNotWaitIfBothVotersLackTheSameRecord) {
  lead({3, 2});
  has_whole_log(3);
  play({"register conn 2 broker 100", "close conn 2", "stop"});
  EXPECT_EQ(successors, "3 2");
}

TEST_F(StoppingLeader, ItDoesNotWaitForAVoterThatHasBeenSilentForASecond) {
  const auto waits_after_silence = [&](int ms) {
    play({"machine voters 3", "start"});
    lead({3, 2});
    lacks_records(3, 1);
    pass_ms(ms);
    has_whole_log(2);
    play({"stop"});
    return role() == "leader";
  };
  EXPECT_TRUE(waits_after_silence(999));
  EXPECT_FALSE(waits_after_silence(1000));
  EXPECT_FALSE(waits_after_silence(1001));
}

TEST_F(StoppingLeader, ItDoesNotWaitForAVoterThatHasNeverFetched) {
  lead({3, 2});
  play({"stop"});
  EXPECT_EQ(successors, "2 3");
}

TEST_F(StoppingLeader, ItDoesNotWaitIfAllVotersAreSilent) {
  lead({3, 2});
  lacks_records(3, 1);
  play({"pass 1000", "stop"});
  EXPECT_NE(role(), "leader");
}

TEST_F(StoppingLeader, AVotersFetchKeepsWaitingUntilTheResignation) {
  lead({3, 2});
  lacks_records(3, 1);
  play({"fetch conn 2 replica 2 high-watermark " + std::to_string(machine().disk.end().value), "stop"});
  EXPECT_FALSE(machine().answered(2));
  has_whole_log(3);
  EXPECT_TRUE(machine().answered(2));
}

TEST_F(StoppingLeader, WithoutBrokersItHoldsNoFetchAndEndsWhenTheElectionBegins) {
  lead();
  play({"stop", "fetch conn 2 replica 100"});
  EXPECT_TRUE(machine().answered(2));
  EXPECT_FALSE(machine().stopped());
  successor_asks_for_vote();
  EXPECT_TRUE(machine().stopped());
}

TEST_F(StoppingLeader, BrokersGet250MillisecondsToLearnOfTheNewLeader) {
  lead();
  play({"connected", "stop", "disconnected"});
  successor_asks_for_vote();
  pass_ms(300);
  successor_leads();
  EXPECT_EQ(ms_until_stopped(), 250);
}

TEST_F(StoppingLeader, ASecondStopDoesNotShortenTheTimeForTheBrokers) {
  lead();
  play({"connected", "stop", "disconnected", "stop"});
  successor_leads();
  EXPECT_EQ(ms_until_stopped(), 250);
}

TEST_F(StoppingLeader, ABrokerThatStaysGetsOneHeartbeatIntervalAndHalfASecondButAtMostFiveSeconds) {
  const auto wait_with_interval = [&](int ms) {
    play({"machine voters 3"});
    machine().config.broker_heartbeat_interval_ms = ms;
    play({"restart", "start"});
    lead();
    play({"connected", "stop", "pass 100"});
    successor_leads();
    return ms_until_stopped();
  };
  EXPECT_EQ(wait_with_interval(4499), 4999);
  EXPECT_EQ(wait_with_interval(4500), 5000);
  EXPECT_EQ(wait_with_interval(4501), 5000);
}

TEST_F(StoppingLeader, ACandidateThatWinsDuringItsStopResignsAndWaitsForTheBrokersAgain) {
  become_candidate();
  play({"connected", "stop", "pass 500", "granted peer 2", "finish-writes"});
  EXPECT_TRUE(play({"begun peer 2"}).contains("EndQuorumEpoch"));
  successor_leads();
  EXPECT_EQ(ms_until_stopped(), 2500);
}

TEST_F(StoppingLeader, TheOnlyVoterDoesNotWaitForItsBrokers) {
  play({"machine voters 1", "start", "finish-writes", "connected", "stop"});
  EXPECT_TRUE(machine().stopped());
}

}  // namespace
}  // namespace hayward::core
