// A leader's snapshot replaces the log twice, while appends, flushes, truncations and the timer of the flush mark are
// running. The test is repeated with a crash at every possible completion. The log must always start again, either with
// its old content or with the snapshot (invariants S1, S3, S5).
#include <gtest/gtest.h>

#include "tests/sim/log/world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

void configure_small(LogWorld& world, std::uint64_t seed) {
  world.options.segment_bytes = 6000;
  world.options.retention_bytes = world.options.history_bytes = 8000;
  world.options.history_ms = 100'000;
  world.options.clean_interval_ms = 20;
  world.options.mark_sync_delay_ms = 3;
  world.options.cache_bytes = 1000;
  world.disk.changes_in_order = seed % 2 == 0;
  world.readers = 1;
}

void live_with_snapshots(LogWorld& world) {
  if (!world.boot()) return;
  for (std::int32_t i = 0; i < 12; ++i) world.append(1, 1, 900);  // two segments with index entries
  if (!world.finish_writes()) return;
  world.snapshot(world.flushed - 5, 300);
  if (!world.finish_writes()) return;
  for (std::int32_t i = 0; i < 7; ++i) world.append(1, 1, 900);
  if (!world.run_until([&] { return world.flushed == world.end; })) return;
  // There is a new leader: the log is truncated, and the next batches of the leader are available only in a snapshot.
  world.append(2, 1, 700);
  world.truncate(world.end - 3);
  world.install(world.end + 40, 3, 2000);
  if (!world.finish_writes()) return;
  world.append(4, 1, 20);
  for (std::int32_t i = 0; i < 9; ++i) world.append(4, 1, 900);
  if (!world.run_until([&] { return world.flushed == world.end; })) return;
  if (!world.run_for_ms(2)) return;
  // This snapshot has a later epoch than the log, but a lower end offset.
  world.install(world.end - 4, 5, 2000);
  if (!world.finish_writes()) return;
  world.append(6, 2, 30);
  if (!world.finish_writes()) return;
  if (!world.run_for_ms(30)) return;
  world.append(6, 1, 30);
  world.close();
}

class LeaderSnapshot : public TestWithSeed {};

TEST_P(LeaderSnapshot, TheLogStartsAgainAfterACrashAtAnyPoint) {
  std::uint64_t whole = 0;
  {
    LogWorld world(seed);
    configure_small(world, seed);
    world.start_process();
    live_with_snapshots(world);
    ASSERT_TRUE(world.failures.empty()) << world.failures[0];
    whole = world.port->completions();
    ASSERT_GT(world.reads_answered, 20u);
  }
  int old_logs = 0, snapshots = 0;
  Prng prng(seed);
  for (std::uint64_t place = 0; place <= whole; ++place) {
    for (const End how : {End::killed, End::power_cut}) {
      LogWorld world(seed);
      configure_small(world, seed);
      world.start_process({}, place);
      live_with_snapshots(world);
      const bool during = world.installing;
      const std::string where = "place " + std::to_string(place) + (how == End::killed ? " killed" : " power cut");
      world.end_process(how);
      world.start_process({}, prng.below(60));  // a second crash, during the recovery
      world.boot();
      ASSERT_EQ(world.refusal, "") << where;
      world.end_process(prng.chance(1, 2) ? End::power_cut : End::killed);
      world.start_process();
      ASSERT_TRUE(world.boot()) << where << ": " << world.refusal;
      ASSERT_EQ(world.check_all(), "") << where;
      if (during) ++(world.start == world.end ? snapshots : old_logs);
      world.append(world.last_epoch + 1, 1, 20);
      ASSERT_TRUE(world.finish_writes()) << world.failures[0];
      world.end_process(End::power_cut);
      world.start_process();
      ASSERT_TRUE(world.boot()) << where << ": " << world.refusal;
      ASSERT_EQ(world.check_all(), "") << where << ", after another restart";
    }
  }
  EXPECT_GT(old_logs, 10);
  EXPECT_GT(snapshots, 10);
}

TEST_P(LeaderSnapshot, TheLogCanCloseAtAnyMomentWhileASnapshotReplacesIt) {
  for (std::int64_t wait_us = 0; wait_us < 30'000; wait_us += 200) {
    LogWorld world(seed);
    configure_small(world, seed);
    world.start_process();
    ASSERT_TRUE(world.boot());
    for (std::int32_t i = 0; i < 12; ++i) world.append(1, 1, 900);
    ASSERT_TRUE(world.finish_writes());
    world.install(40, 2, 2000);
    const std::int64_t until = world.clock.now_ns() + wait_us * 1000;
    ASSERT_TRUE(world.run_until([&] { return world.port->next_due_ns() > until; }));
    ASSERT_TRUE(world.close()) << wait_us;
    world.end_process(End::power_cut);
    world.start_process();
    ASSERT_TRUE(world.boot()) << wait_us << ": " << world.refusal;
    ASSERT_EQ(world.check_all(), "") << wait_us;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, LeaderSnapshot, testing::Values(1, 2));

}  // namespace
}  // namespace hayward::sim
