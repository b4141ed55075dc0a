// Repeats a script of log operations with a crash at every possible completion. The log must always start again without
// losing acknowledged data (invariants S1, S3, S5, S6). Each crash is tried as a killed process and as a power failure,
// and with a second crash during the recovery.
#include <gtest/gtest.h>

#include <cinttypes>
#include <cstdio>

#include "tests/sim/log/world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

// The script: appends of many sizes over several segments, elections, snapshots, retention, truncations.
void run_script(LogWorld& world) {
  if (!world.boot()) return;
  world.persist(1, 1);
  if (!world.finish_writes()) return;
  for (std::int32_t i = 0; i < 12; ++i) world.append(1, 1 + i % 3, static_cast<std::size_t>(10 + i * 37));
  if (!world.finish_writes()) return;
  for (std::int32_t i = 0; i < 6; ++i) {
    world.append(1, 1, 600);
    if (!world.finish_writes()) return;
  }
  world.snapshot(world.flushed, 3000);
  world.append(1, 2, 50);
  world.persist(2, 2);
  world.append(2, 1, 30);
  if (!world.finish_writes()) return;
  world.append(2, 1, 900);
  if (!world.run_until([&] { return world.flushed == world.end; })) return;
  world.truncate(world.end - 1);  // removes a whole segment, because the last batch is alone in it
  world.append(3, 1, 40);
  world.append(3, 1, 40);
  world.append(3, 1, 40);
  world.persist(3, 1);
  if (!world.finish_writes()) return;
  world.truncate(world.end - 2);
  if (!world.run_for_ms(50)) return;
  world.append(3, 1, 40);
  if (!world.finish_writes()) return;
  for (std::int32_t i = 0; i < 5; ++i) world.append(3, 4, 150);
  if (!world.finish_writes()) return;
  for (std::int32_t i = 0; i < 8; ++i) {  // two batches in each segment
    world.append(3, 1, 900);
    if (!world.finish_writes()) return;
  }
  world.truncate(world.end - 7);  // removes several segments; a crash between two removals must leave no gap
  world.append(3, 1, 60);
  if (!world.finish_writes()) return;
  world.snapshot(world.flushed, 200);
  if (!world.finish_writes()) return;
  if (!world.run_for_ms(130'000)) return;  // enough for retention and for the removal of the .deleted files
  world.append(3, 1, 10);
  if (!world.finish_writes()) return;
  world.close();
}

void configure(LogWorld& world, std::uint64_t seed) {
  world.options.segment_bytes = 2500;
  world.options.retention_bytes = world.options.history_bytes = 4000;
  world.options.history_ms = 100'000;
  world.disk.changes_in_order = seed % 2 == 0;
}

std::uint64_t completions_of_the_script(std::uint64_t seed) {
  LogWorld world(seed);
  configure(world, seed);
  world.start_process();
  run_script(world);
  EXPECT_TRUE(world.failures.empty());
  EXPECT_GT(world.start, 0) << "retention must remove the start of the log";
  return world.port->completions();
}

class LogCrash : public TestWithSeed {};

// cases.md row 53: power fails between two steps of a change.
TEST_P(LogCrash, NothingAcknowledgedIsLostByACrashAtAnyPoint) {
  const std::uint64_t whole = completions_of_the_script(seed);
  ASSERT_GT(whole, 200u);
  Prng prng(seed);
  for (std::uint64_t place = 0; place <= whole; ++place) {
    for (const End how : {End::killed, End::power_cut}) {
      LogWorld world(seed);
      configure(world, seed);
      world.start_process({}, place);
      run_script(world);
      world.end_process(how);
      // A second crash, during the recovery.
      world.start_process({}, prng.below(60));
      world.boot();
      ASSERT_EQ(world.refusal, "") << "place " << place << " how " << static_cast<int>(how);
      world.end_process(prng.chance(1, 2) ? End::power_cut : End::killed);
      world.start_process();
      ASSERT_TRUE(world.boot()) << "place " << place << " how " << static_cast<int>(how) << ": " << world.refusal;
      ASSERT_EQ(world.check_all(), "") << "place " << place << " how " << static_cast<int>(how);
      // The log must still accept appends.
      world.append(world.last_epoch + 1, 1, 20);
      ASSERT_TRUE(world.finish_writes()) << world.failures[0];
      world.end_process(End::power_cut);
      world.start_process();
      ASSERT_TRUE(world.boot()) << "place " << place << " how " << static_cast<int>(how) << ": " << world.refusal;
      ASSERT_EQ(world.check_all(), "") << "place " << place << " how " << static_cast<int>(how)
                                       << ", after another restart";
    }
  }
}

TEST_P(LogCrash, TheSameSeedGivesTheSameTrace) {
  std::uint64_t traces[2];
  for (std::uint64_t& trace : traces) {
    LogWorld world(seed);
    configure(world, seed);
    world.start_process({}, 150);
    run_script(world);
    world.end_process(End::power_cut);
    world.start_process();
    ASSERT_TRUE(world.boot()) << world.refusal;
    ASSERT_EQ(world.check_all(), "");
    world.append(world.last_epoch + 1, 3, 100);
    ASSERT_TRUE(world.finish_writes());
    trace = world.trace();
  }
  std::printf("seed %" PRIu64 " trace %016" PRIx64 "\n", seed, traces[0]);
  EXPECT_EQ(traces[0], traces[1]);
}

INSTANTIATE_TEST_SUITE_P(Seeds, LogCrash, testing::Values(1, 2));

}  // namespace
}  // namespace hayward::sim
