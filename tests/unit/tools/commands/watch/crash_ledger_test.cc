// Stories of one broker's port and its fence.
#include "tools/commands/watch/crash_ledger.h"

#include "tests/unit/engine/core/image/image_fixture.h"
#include "tools/commands/watch/report.h"

namespace hayward::tools::watch {
namespace {

using namespace core::testing;
using State = core::WatchNews::State;

// Broker 1 has two listeners, and the first has accepted a watch connection.
class Ledger : public ImageTest {
 protected:
  void SetUp() override {
    auto record = broker(1);
    record.end_points.push_back(arena_, {"OTHER", "other", 9094, 0});
    apply(record);
    ledger_.follow_all(image_.cluster(), now_);
    pass(100);
    tell(State::open);
    pass(5000);
  }

  void pass(std::int64_t ms, bool has_leader = true) {
    for (; ms > 0; ms -= 100) {
      now_ = {now_.mono + ms_to_ns(100), now_.wall_ms + 100};
      if (has_leader) ledger_.note_current(epoch_, now_.mono);
      for (const auto& order : ledger_.take_orders(now_.mono))
        orders_.push_back(order.endpoint ? order.endpoint->host : "");
    }
  }
  void tell(State state, int failures = 0) {
    ledger_.note({.broker = {node(1), BrokerEpoch{0}}, .state = state, .failures = failures}, now_);
  }
  void close_port() {
    tell(State::closed);
    tell(State::closed, 1);
  }
  void note(const auto& record) {
    apply(record);
    ledger_.follow(image_.cluster(), node(1), {next_, now_.wall_ms}, by_java_, now_);
  }
  void change_state(std::int8_t fenced, std::int8_t stops = 0) {
    records::BrokerRegistrationChangeRecord record;
    record.broker_id = node(1);
    record.broker_epoch = BrokerEpoch{0};
    record.fenced = fenced;
    record.in_controlled_shutdown = stops;
    note(record);
  }
  Crashes crashes() const { return ledger_.crashes(now_.mono); }
  PortState fence() {
    change_state(1);
    return crashes().last_fences.back().port;
  }

  Time now_{MonoTime{ms_to_ns(1000)}, 1000};
  Epoch epoch_{1};
  bool by_java_ = true;
  CrashLedger ledger_;
  std::vector<std::string> orders_;
};

TEST_F(Ledger, ACrashHasItsTime) {
  close_port();
  pass(9000);
  tell(State::lost);  // the controller's own evidence ends with a session
  pass(1200);
  EXPECT_EQ(fence(), PortState::closed);
  EXPECT_EQ(summary_of({"", {}, crashes()}).front(),
            "The controller fenced 1 broker whose port had closed 10.2 s earlier. No port closed while its broker went "
            "on.");
  pass(100);
  EXPECT_EQ(orders_, (std::vector<std::string>{"host", ""}));
}

TEST_F(Ledger, ASuccessorEndsTheSessionToo) {
  close_port();
  pass(9000);
  note(broker(1, 50, true));
  EXPECT_EQ(crashes().fences[PortState::closed], 1u);
}

TEST_F(Ledger, AnIdleConnectionThatTheBrokerEndsIsNoClosedPort) {
  tell(State::closed);
  pass(200);
  tell(State::open);
  pass(9000);
  EXPECT_EQ(fence(), PortState::open);
  EXPECT_EQ(crashes().went_on, 0u);
}

TEST_F(Ledger, AShutdownIsNoCrashEvenIfThePortIsFaster) {
  change_state(0, 1);
  pass(1000);
  close_port();
  pass(300);
  EXPECT_EQ(fence(), PortState::shutting_down);
}

TEST_F(Ledger, HaywardsControllerFencesACrashedBrokerAtOnce) {
  by_java_ = false;
  close_port();
  now_.mono = now_.mono + ms_to_ns(45);
  EXPECT_EQ(fence(), PortState::closed);
}

TEST_F(Ledger, ADeadMachineIsSilent) {
  tell(State::silent);
  pass(5000);
  EXPECT_EQ(fence(), PortState::silent);
}

TEST_F(Ledger, AProxyThatStillAcceptsProvesNothing) {
  tell(State::closed);
  pass(9000);
  EXPECT_EQ(fence(), PortState::unknown);
}

TEST_F(Ledger, APortThatReturnsHasClosedWhileItsBrokerWentOn) {
  close_port();
  pass(1000);
  tell(State::open);
  EXPECT_EQ(crashes().went_on, 1u);
  EXPECT_EQ(crashes().last_went_on.front().address, "host:9092");
  EXPECT_EQ(fence(), PortState::open);
}

TEST_F(Ledger, ABrokerThatAsksToShutDownHasOutlivedItsPort) {
  close_port();
  pass(30'000);
  change_state(0, 1);
  EXPECT_EQ(fence(), PortState::shutting_down);
  EXPECT_EQ(crashes().went_on, 1u);
}

TEST_F(Ledger, APortThatStaysClosedWithoutAFenceIsGivenUp) {
  close_port();
  pass(124'000);
  EXPECT_EQ(crashes().went_on, 1u);
  EXPECT_EQ(crashes().unreachable.size(), 1u);
  EXPECT_EQ(orders_, (std::vector<std::string>{"host", "other", "host"}));
  EXPECT_EQ(fence(), PortState::unknown);
}

TEST_F(Ledger, WithoutALeaderNobodyCanBeFenced) {
  close_port();
  pass(600'000, false);
  epoch_ = Epoch{2};
  pass(9000);
  EXPECT_EQ(fence(), PortState::closed);
  EXPECT_TRUE(crashes().last_fences.back().spans_failover);
  EXPECT_EQ(crashes().went_on, 0u);
}

TEST_F(Ledger, ARecordThatArrivesLateHasNoTime) {
  close_port();
  pass(60'000, false);
  EXPECT_EQ(fence(), PortState::unknown);
  EXPECT_TRUE(summary_of({"", {}, crashes()}).front().contains("For 1 fence, the port is not known."));
}

TEST_F(Ledger, OnlyTheLastFencesAreKept) {
  for (std::size_t i = 0; i < Crashes::most_listed + 5; ++i) {
    change_state(1);
    change_state(-1);
  }
  EXPECT_EQ(crashes().fences.sum(), Crashes::most_listed + 5);
  EXPECT_EQ(crashes().last_fences.size(), Crashes::most_listed);
}

}  // namespace
}  // namespace hayward::tools::watch
