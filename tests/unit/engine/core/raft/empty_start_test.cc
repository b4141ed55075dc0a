// R23: whom a voter helps to elect after it has started with an empty log, and when it reports lost metadata.
#include <gtest/gtest.h>

#include "engine/core/limits.h"
#include "tests/unit/engine/core/node/scripted_voter.h"

namespace hayward::core {
namespace {

class StartedEmpty : public ScriptedVoter {
 protected:
  struct Log {
    int epoch = 0;  // of the last record
    int end = 0;
  };
  static constexpr Log empty_log{0, 0};
  static constexpr Log long_log{5, 100};

  static std::string words_of(Log log) {
    return " last-epoch " + std::to_string(log.epoch) + " offset " + std::to_string(log.end);
  }
  void broker_fetches(Log log, std::int64_t high_watermark, int id = 100) {
    play({"fetch epoch 9 replica " + std::to_string(id) + " high-watermark " + std::to_string(high_watermark) +
          words_of(log)});
  }
  void broker_has_committed(Log log, int id = 100) { broker_fetches(log, log.end, id); }

  // Voter 3 asks in a new epoch each time, so an earlier vote is never the reason for a refusal.
  std::string ask_for(const std::string& vote, Log log) {
    if (log_of_voter_2)
      play({"vote pre conn 4 from 2 epoch " + std::to_string(++epoch_) + words_of(*log_of_voter_2), "persisted"});
    return play({vote + " conn 2 from 3 epoch " + std::to_string(++epoch_) + words_of(log), "persisted"});
  }
  bool grants(const std::string& vote, Log log) {
    const std::string effects = ask_for(vote, log);
    EXPECT_TRUE(effects.contains("Vote error 0")) << effects;
    return effects.contains(", granted");
  }
  bool votes_for(Log log) { return grants("vote", log); }

  // Returns the effects of the refusal.
  std::string refuse_after_ms(std::int64_t ms, Log candidate = empty_log) {
    pass_ms(ms);
    broker_has_committed(long_log);
    std::string effects = ask_for("vote", candidate);
    EXPECT_TRUE(effects.contains("not granted")) << effects;
    return effects;
  }
  void start_as_follower() { play({"machine voters 3", "start", "begin conn 3 from 2 epoch 1", "persisted"}); }
  void leader_sends_two_records(int high_watermark) {
    play({"fetched peer 2 records 2 high-watermark " + std::to_string(high_watermark), "flushed"});
  }

  std::optional<Log> log_of_voter_2 = empty_log;  // nullopt: it asks for nothing

 private:
  int epoch_ = 10;
};

TEST_F(StartedEmpty, ACommittedLogIsComparedByItsEpochAndThenByItsEnd) {
  for (const int high_watermark : {100, 101}) {
    SCOPED_TRACE(high_watermark);
    broker_fetches({.epoch = 5, .end = 100}, high_watermark);
    EXPECT_FALSE(votes_for({.epoch = 4, .end = 100})) << "this log has no record of epoch 5";
    EXPECT_FALSE(votes_for({.epoch = 4, .end = 101}));
    EXPECT_FALSE(votes_for({.epoch = 5, .end = 99}));
    EXPECT_TRUE(votes_for({.epoch = 5, .end = 100}));
    EXPECT_TRUE(votes_for({.epoch = 5, .end = 101}));
    EXPECT_TRUE(votes_for({.epoch = 6, .end = 99}));
  }
}

// The committed records may all belong to an earlier epoch than the broker's last record.
TEST_F(StartedEmpty, OfALogWithAnUncommittedRecordOnlyTheHighWatermarkCounts) {
  broker_fetches({.epoch = 5, .end = 100}, 99);
  for (const int epoch : {4, 5, 6}) {
    SCOPED_TRACE(epoch);
    EXPECT_FALSE(votes_for({.epoch = epoch, .end = 98}));
    EXPECT_TRUE(votes_for({.epoch = epoch, .end = 99}));
    EXPECT_TRUE(votes_for({.epoch = epoch, .end = 100}));
  }
}

// Five leaders can write seven records without a commit: the first one three, and each of the others one.
TEST_F(StartedEmpty, WithoutAHighWatermarkALongLogProvesOneCommittedRecord) {
  for (const std::int64_t none : {std::int64_t{-1}, INT64_MAX}) {
    SCOPED_TRACE(none);
    broker_fetches({.epoch = 5, .end = 6}, none);
    EXPECT_TRUE(votes_for(empty_log));
    broker_fetches({.epoch = 5, .end = 7}, none);
    EXPECT_TRUE(votes_for(empty_log));
    broker_fetches({.epoch = 5, .end = 8}, none);
    EXPECT_FALSE(votes_for(empty_log));
    EXPECT_TRUE(votes_for({.epoch = 1, .end = 1}));
  }
}

// An empty candidate would take a refusal as the sign that this node has a log.
TEST_F(StartedEmpty, APreVoteIsRefusedOnlyToACandidateThatHasRecords) {
  broker_has_committed(long_log);
  EXPECT_TRUE(grants("vote pre", empty_log));
  EXPECT_FALSE(grants("vote pre", {.epoch = 1, .end = 1}));
  EXPECT_TRUE(grants("vote pre", long_log));
}

TEST_F(StartedEmpty, ACandidateWithAHistoryMustWaitUntilTheOtherVoterHasShownNoLongerLog) {
  log_of_voter_2.reset();
  EXPECT_TRUE(grants("vote pre", {.epoch = 5, .end = 7})) << "this may be a new cluster whose third voter is missing";
  EXPECT_TRUE(ask_for("vote pre", long_log).contains("controller 2 may have more records than controller 3"));
  EXPECT_FALSE(votes_for(long_log));
  log_of_voter_2 = {.epoch = 5, .end = 101};
  EXPECT_FALSE(votes_for(long_log));
  log_of_voter_2 = long_log;
  EXPECT_TRUE(votes_for(long_log));
}

TEST_F(StartedEmpty, AVoterThatStaysAwayIsLeftOutAfterHalfAMinute) {
  log_of_voter_2.reset();
  EXPECT_FALSE(votes_for(long_log));
  pass_ms(29'999);
  EXPECT_FALSE(votes_for(long_log));
  pass_ms(1);
  EXPECT_TRUE(votes_for(long_log));
}

TEST_F(StartedEmpty, OnlyTheFetchOfABrokerCounts) {
  for (const std::string sender : {"replica -1", "replica 2", "replica 0 wait 0"}) {
    play({"fetch epoch 9 high-watermark 100 " + sender + words_of(long_log)});
    EXPECT_TRUE(votes_for(empty_log)) << sender;
  }
  play({"fetch epoch 9 high-watermark 100 replica 0 wait 1" + words_of(long_log)});
  EXPECT_FALSE(votes_for(empty_log));
}

TEST_F(StartedEmpty, ABrokerCountsForTenSecondsAfterItsLastFetch) {
  broker_has_committed(long_log);
  pass_ms(5000);
  broker_has_committed(long_log);
  pass_ms(9999);
  EXPECT_FALSE(votes_for(empty_log));
  pass_ms(1);
  EXPECT_FALSE(votes_for(empty_log));
  pass_ms(1);
  EXPECT_TRUE(votes_for(empty_log));
}

TEST_F(StartedEmpty, ABrokerCountsUntilItsDiskIsEmptied) {
  broker_has_committed({.epoch = 1, .end = 1}, 100);
  broker_has_committed(empty_log, 101);
  EXPECT_FALSE(votes_for(empty_log));
  broker_has_committed(empty_log, 100);
  EXPECT_TRUE(votes_for(empty_log));
}

TEST_F(StartedEmpty, AtTheLimitOfObserversOnlyKnownBrokersCount) {
  const int last = 100 + static_cast<int>(max_observers) - 1;
  for (int id = 100; id <= last; ++id) broker_has_committed(long_log, id);
  const Log longer{.epoch = 5, .end = 101};
  broker_has_committed(longer, last + 1);
  EXPECT_TRUE(votes_for(long_log));
  broker_has_committed(longer, last);
  EXPECT_FALSE(votes_for(long_log));

  broker_has_committed(empty_log, last);
  broker_has_committed(longer, last + 1);
  EXPECT_FALSE(votes_for(long_log)) << "an emptied broker makes room for another one";
}

TEST_F(StartedEmpty, TheGuardEndsWhenTheNodeHasAllCommittedRecordsOfALeader) {
  const auto guard_ends = [&](int high_watermark) {
    start_as_follower();
    broker_has_committed(long_log, 100);
    leader_sends_two_records(high_watermark);
    broker_has_committed(long_log, 101);
    return votes_for({.epoch = 1, .end = 2});
  };
  EXPECT_FALSE(guard_ends(-1)) << "the leader does not know yet what is committed";
  EXPECT_TRUE(guard_ends(0));
  EXPECT_TRUE(guard_ends(1));
  EXPECT_TRUE(guard_ends(2));
  EXPECT_FALSE(guard_ends(3)) << "this node has only two records";
}

TEST_F(StartedEmpty, TheGuardEndsWhenTheNodeLeads) {
  win_election();
  broker_has_committed(long_log);
  EXPECT_TRUE(votes_for({.epoch = 1, .end = 1}));
}

TEST_F(StartedEmpty, AStartWithOneRecordIsNotGuarded) {
  win_election();
  play({"restart", "start"});
  ASSERT_EQ(machine().disk.end(), Offset{1});
  broker_has_committed(long_log);
  EXPECT_TRUE(votes_for({.epoch = 1, .end = 1}));
}

// The timeout is a random time between one and two seconds.
TEST_F(StartedEmpty, ItWaitsForASilentVoterUntilTheElectionTimeout) {
  wait_for_pre_vote();
  play({"granted peer 2", "pass 990"});
  EXPECT_EQ(role(), "prospective");
  pass_ms(1010);
  EXPECT_EQ(role(), "candidate");
}

TEST_F(StartedEmpty, WithOneRecordItNeedsOnlyThePreVotesOfAMajority) {
  win_election();
  play({"restart", "start", "pass 2000", "persisted", "ended peer 2"});
  wait_for_pre_vote();
  play({"granted peer 2"});
  EXPECT_EQ(role(), "candidate");
}

TEST_F(StartedEmpty, ItDoesNotElectItselfAndReportsTheLossAtOnce) {
  broker_fetches(long_log, 90);
  wait_for_pre_vote();
  play({"granted peer 2"});
  EXPECT_EQ(report().brokers_ahead, 0u) << "voter 3 may have the records";
  play({"granted peer 3"});
  EXPECT_EQ(role(), "unattached");
  EXPECT_TRUE(report().lost_metadata.starts_with("lost metadata: broker 100 has records up to offset 100,"));
}

TEST_F(StartedEmpty, ItElectsItselfOnlyIfItHasFetchedAsMuchAsTheBroker) {
  const auto becomes_candidate = [&](Log broker) {
    start_as_follower();
    leader_sends_two_records(3);
    broker_has_committed(broker);
    wait_for_pre_vote();
    play({"granted peer 3"});
    return role() == "candidate";
  };
  EXPECT_TRUE(becomes_candidate({.epoch = 1, .end = 1}));
  EXPECT_TRUE(becomes_candidate({.epoch = 1, .end = 2}));
  EXPECT_FALSE(becomes_candidate({.epoch = 1, .end = 3}));
  EXPECT_FALSE(becomes_candidate({.epoch = 2, .end = 2}));
}

TEST_F(StartedEmpty, WithoutAMajorityItReportsNoLoss) {
  broker_has_committed(long_log);
  pass_ms(9000);
  EXPECT_EQ(report().brokers_ahead, 0u);
}

TEST_F(StartedEmpty, TheAlarmBeginsAfterOneSecondOfRefusalsAndEndsWithALeader) {
  refuse_after_ms(0);
  refuse_after_ms(999);
  EXPECT_EQ(report().brokers_ahead, 0u);
  refuse_after_ms(1);
  EXPECT_EQ(report().brokers_ahead, 1u);
  refuse_after_ms(1);
  EXPECT_EQ(report().brokers_ahead, 1u);

  // A fetch of an earlier epoch is still open, and must end before the node can fetch from the leader.
  play({"begin conn 3 from 2 epoch 20", "persisted", "lost peer 2", "pass 100"});
  EXPECT_EQ(report().brokers_ahead, 1u);
  leader_sends_two_records(100);
  EXPECT_EQ(report().brokers_ahead, 0u);
}

TEST_F(StartedEmpty, ASeriesOfRefusalsEndsAfterAPauseOfTenSecondsAndFourElectionTimeouts) {
  refuse_after_ms(0);
  refuse_after_ms(13'999);
  EXPECT_EQ(report().brokers_ahead, 1u);
  refuse_after_ms(14'000);
  EXPECT_EQ(report().brokers_ahead, 1u);
  refuse_after_ms(14'001);
  EXPECT_EQ(report().brokers_ahead, 0u);
}

TEST_F(StartedEmpty, TheAlarmCountsTheBrokersThatAreAheadOfAllCandidatesOfTheSeries) {
  const Log half{.epoch = 5, .end = 50};
  broker_has_committed(half, 101);
  refuse_after_ms(0, empty_log);
  refuse_after_ms(500, half);
  refuse_after_ms(500, empty_log);
  EXPECT_EQ(report().brokers_ahead, 1u);

  refuse_after_ms(20'000, empty_log);
  broker_has_committed(half, 101);
  refuse_after_ms(1000, empty_log);
  EXPECT_EQ(report().brokers_ahead, 2u);
}

TEST_F(StartedEmpty, TheLossIsLoggedOnceAMinute) {
  const auto logs_after_ms = [&](int ms) { return refuse_after_ms(ms).contains("log: lost metadata"); };
  EXPECT_FALSE(logs_after_ms(0));
  EXPECT_TRUE(logs_after_ms(1000));
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(logs_after_ms(10'000));
  EXPECT_FALSE(logs_after_ms(9999));
  EXPECT_TRUE(logs_after_ms(1));
  EXPECT_FALSE(logs_after_ms(1));
}

}  // namespace
}  // namespace hayward::core
