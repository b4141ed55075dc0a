// The time in which shard 0 stood still does not count as silence of a broker.
#include "engine/host/driver/controller_stalls.h"

#include <gtest/gtest.h>

namespace hayward::driver {
namespace {

constexpr NodeId silent{7};
constexpr MonoTime second(std::int64_t count) { return {ms_to_ns(1000 * count)}; }

void run_loop(ControllerStalls& stalls, int from, int to) {
  for (int at = from; at <= to; ++at) stalls.awake(second(at));
}

TEST(StalledController, ABrokerGetsTheRestOfItsSessionOnce) {
  ControllerStalls stalls(9000);
  run_loop(stalls, 0, 10);
  run_loop(stalls, 40, 40);
  EXPECT_EQ(stalls.extend(silent, second(8), second(40)), second(38));
  run_loop(stalls, 41, 47);
  EXPECT_EQ(stalls.extend(silent, second(38), second(47)), std::nullopt);
}

TEST(StalledController, APauseOfAllShardsDoesNotCountTwice) {
  ControllerStalls stalls(9000);
  run_loop(stalls, 0, 10);
  run_loop(stalls, 40, 47);
  EXPECT_EQ(stalls.extend(silent, second(8), second(47)), std::nullopt);
}

TEST(StalledController, AnIdleLoopIsNoStall) {
  ControllerStalls stalls(9000);
  stalls.awake(second(0));
  while (stalls.next_wake() < second(9)) stalls.awake(stalls.next_wake());
  EXPECT_EQ(stalls.extend(silent, second(0), second(9)), std::nullopt);
}

}  // namespace
}  // namespace hayward::driver
