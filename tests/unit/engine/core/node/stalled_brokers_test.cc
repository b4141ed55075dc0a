// Brokers that send heartbeats, but apply no metadata.
#include "tests/unit/engine/core/node/watched_brokers.h"

namespace hayward::core {
namespace {

class Stalled : public WatchedBrokers {
 protected:
  Stalled() {
    start_brokers(1);
    watch(1);
  }
  // The broker sends a heartbeat every 2 s, while the controller writes no-op records.
  std::size_t stalled_after(int heartbeats, bool applies, std::int64_t interval_ms = 2000) {
    for (; heartbeats > 0; --heartbeats) {
      machine.advance_time_ms(interval_ms);
      if (applies) applied = Offset{machine.disk.end().value - 2};
      finish();
      hear(1, applied);
    }
    return report().stalled_brokers;
  }
  Offset applied = no_offset;
};

TEST_F(Stalled, ABrokerWhoseOffsetStandsStillIsNamedAfterASession) {
  EXPECT_EQ(stalled_after(10, true), 0u);
  EXPECT_EQ(stalled_after(4, false), 0u);
  EXPECT_EQ(stalled_after(1, false), 1u);
  EXPECT_TRUE(log.contains("broker 1 sends heartbeats, but has not applied new metadata for 10 s")) << log;
  EXPECT_FALSE(broker(1).fenced);
  EXPECT_EQ(stalled_after(1, true), 0u);
  EXPECT_TRUE(log.contains("broker 1 applies new metadata again")) << log;
}

TEST_F(Stalled, APauseOrAnIdleLogIsNoStall) {
  EXPECT_EQ(stalled_after(1, true), 0u);
  EXPECT_EQ(stalled_after(1, false, 30'000), 0u);
  machine.config.max_idle_interval_ms = 0;
  restart();
  watch(1);
  applied = Offset{machine.disk.end().value - 1};
  EXPECT_EQ(stalled_after(20, false), 0u);
}

}  // namespace
}  // namespace hayward::core
