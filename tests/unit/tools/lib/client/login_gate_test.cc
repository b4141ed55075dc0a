// How often a command may try a password that is refused, and which servers it can still use.
#include "tools/lib/client/login_gate.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace hayward::tools {
namespace {

// A command that tries to log in at each of its servers once a second, in simulated time.
struct EagerCommand {
  void run(int servers, int seconds) {
    for (const int end = second + seconds; second < end; ++second) {
      for (int server = 0; server < servers; ++server) log_in(server);
    }
  }

  void log_in(int server) {
    const LoginGate::Time now{std::chrono::seconds(second)};
    const LoginGate::Turn turn = gate.wait_for_turn(now);
    const std::string address = std::to_string(server);
    if (gate.objection(address, now)) return;
    if (accepting.contains(server)) {
      gate.accepted(address, now);
      ++accepted;
    } else {
      gate.refused(address, "refused", turn, now);
      refused_at.push_back(second);
    }
  }

  LoginGate gate;
  std::set<int> accepting;
  std::vector<int> refused_at;
  int second = 0, accepted = 0;
};

TEST(LoginGate, PausesGrowUpToFiveMinutes) {
  EagerCommand command;
  command.run(1, 800);
  EXPECT_EQ(command.refused_at, (std::vector{0, 10, 40, 130, 400, 700}));
}

TEST(LoginGate, MoreServersDoNotMeanMoreLogins) {
  for (const int servers : {2, 3, 5, 100}) {
    EagerCommand command;
    command.run(servers, 3600);
    EXPECT_EQ(std::ranges::count(command.refused_at, 0), 2) << servers;
    EXPECT_LE(std::ranges::count_if(command.refused_at, [](int second) { return second < 600; }), 6) << servers;
    EXPECT_LE(command.refused_at.size(), 6U + 2 * 10) << servers;
  }
}

TEST(LoginGate, ServersThatRefuseAloneDoNotDelayTheOthers) {
  EagerCommand command;
  command.accepting = {1, 4};
  command.run(5, 600);
  EXPECT_EQ(command.accepted, 2 * 600);
  EXPECT_LE(command.refused_at.size(), 3U * 5);
}

TEST(LoginGate, FindsTheOnlyServerThatAcceptsAgain) {
  for (const int server : {0, 1, 2}) {
    EagerCommand command;
    command.run(3, 3600);
    command.accepting = {server};
    command.run(3, 3 * 300);
    EXPECT_GT(command.accepted, 0) << server;
  }
}

TEST(LoginGate, AnOldRefusalOfOneServerDoesNotCountWhenAnotherOneRestarts) {
  EagerCommand command;
  command.accepting = {1};
  command.run(2, 1);
  command.second = 60;
  command.accepting = {0};
  command.log_in(1);
  command.log_in(0);
  EXPECT_EQ(command.accepted, 2);
}

TEST(LoginGate, AnOutageOfTheIdentityProviderNeverPausesForMoreThanTenSeconds) {
  LoginGate gate;
  for (LoginGate::Time now{}; now < LoginGate::Time(std::chrono::minutes(10)); now += std::chrono::seconds(10)) {
    ASSERT_EQ(gate.objection("a", now), std::nullopt);
    gate.got_no_credential("no token", now);
    EXPECT_EQ(gate.objection("b", now + std::chrono::seconds(9)), "no token");
  }
}

TEST(LoginGate, LoginsRunInParallelOnlyJustAfterAnAcceptedOne) {
  LoginGate gate;
  const LoginGate::Time start{};
  EXPECT_TRUE(gate.wait_for_turn(start).owns_lock());
  gate.accepted("a", start);
  EXPECT_FALSE(gate.wait_for_turn(start).owns_lock());
  EXPECT_TRUE(gate.wait_for_turn(start + std::chrono::seconds(1)).owns_lock());
}

}  // namespace
}  // namespace hayward::tools
