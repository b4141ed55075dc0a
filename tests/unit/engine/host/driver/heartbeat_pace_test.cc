// Brokers that start together get their responses at a fixed rate, and nobody else notices.
#include "engine/host/driver/heartbeat_pace.h"

#include <map>

#include "engine/core/encode_response.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "tests/unit/engine/host/driver/fakes.h"

namespace hayward::driver {
namespace {

class HeartbeatPaceTest : public ::testing::Test {
 protected:
  void heartbeat(std::uint32_t slot, bool fenced, bool caught_up) {
    messages::BrokerHeartbeatResponse response;
    response.is_fenced = fenced;
    response.is_caught_up = caught_up;
    core::SteadyHeartbeats::Answer answer;
    std::ranges::copy(core::encode_response(0, 1, response), answer.begin());
    pace_.reply(net_, {slot, 1, 0}, answer);
  }
  // Like real brokers, these ask again 10 ms after each response.
  void start_brokers(std::uint32_t brokers, int ms) {
    std::multimap<int, std::uint32_t> due;
    std::vector<int> asked_at(brokers);
    for (std::uint32_t slot = 0; slot < brokers; ++slot) due.emplace(0, slot);
    for (int now = 0; now < ms; ++now, port_.now += ms_to_ns(1)) {
      for (; !due.empty() && due.begin()->first <= now; due.erase(due.begin())) {
        asked_at[due.begin()->second] = now;
        heartbeat(due.begin()->second, true, false);
      }
      port_.run_once(false);
      for (const std::string& call : std::exchange(calls_, {})) {
        const auto slot = static_cast<std::uint32_t>(std::stoul(call.substr(call.find(' '))));
        longest_wait_ms_ = std::max(longest_wait_ms_, now - asked_at[slot]);
        ++responses_;
        due.emplace(now + 10, slot);
      }
    }
  }

  FakePort port_;
  std::vector<std::string> calls_;
  FakeNet net_{calls_};
  HeartbeatPace pace_{port_, Settings{}};
  int longest_wait_ms_ = 0;
  int responses_ = 0;
};

TEST_F(HeartbeatPaceTest, AHundredBrokersThatStartNeverWait) {
  start_brokers(100, 1000);
  EXPECT_EQ(responses_, 10'000);
  EXPECT_EQ(longest_wait_ms_, 0);
}

TEST_F(HeartbeatPaceTest, FiveThousandGetNoMoreResponsesThanAHundred) {
  start_brokers(5000, 2000);
  EXPECT_NEAR(responses_, 20'000, 200);
  EXPECT_NEAR(longest_wait_ms_, 495, 10);
}

TEST_F(HeartbeatPaceTest, NoResponseWaitsForMoreThanASixteenthOfASession) {
  start_brokers(20'000, 1200);
  EXPECT_GE(responses_, 40'000);
  EXPECT_LE(longest_wait_ms_, session_ms / 16 + 1);
}

TEST_F(HeartbeatPaceTest, BrokersThatAreUnfencedOrHaveCaughtUpDoNotWaitBehindThem) {
  start_brokers(5000, 100);
  heartbeat(9001, false, true);
  heartbeat(9002, true, true);
  heartbeat(9003, false, false);
  EXPECT_EQ(calls_.size(), 3U);
}

}  // namespace
}  // namespace hayward::driver
