// Random work on faulty disks: short reads and writes, full disks, failed writes, failed syncs that drop pages, slow
// syncs. The first error stops the log (invariant S4), and after a restart all acknowledged data must be there (S1,
// S3). Some disks also corrupt data (misdirected writes, flipped bits): such a disk may lose data, but the log must
// report the loss and must never return wrong bytes (S1, S2).
#include <gtest/gtest.h>

#include <string>

#include "tests/sim/log/world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

void configure(LogWorld& world, Prng& prng) {
  world.options.segment_bytes = 1500 + static_cast<std::int64_t>(prng.below(6000));
  world.options.separate_sync = world.options.segment_bytes % 3 == 0;
  world.options.retention_bytes = 3000 + static_cast<std::int64_t>(prng.below(20'000));
  world.options.history_bytes = world.options.retention_bytes % 3 * 8000;
  world.options.history_ms = 300'000;
  world.options.cache_bytes = prng.below(4000);
  world.disk.changes_in_order = prng.chance(1, 2);
}

// One random operation.
void do_random_operation(LogWorld& world, Prng& prng) {
  switch (prng.below(10)) {
    case 0: world.persist(world.last_epoch, static_cast<std::int32_t>(prng.below(5))); break;
    case 1:
      if (world.flushed > 0 && world.snapshots_pending == 0) world.snapshot(world.flushed, prng.below(2000));
      break;
    case 2: world.run_for_ms(static_cast<std::int64_t>(prng.below(70'000))); break;
    case 3: world.finish_writes(); break;
    case 4: world.append(world.last_epoch + 1, 1, 10); break;
    case 5: world.truncate_last_batches(prng.below(3)); break;
    default:
      for (std::uint64_t i = 1 + prng.below(6); i > 0; --i) {
        const auto records = 1 + static_cast<std::int32_t>(prng.below(3));
        world.append(std::max(world.last_epoch, 1), records, prng.below(700));
      }
  }
}

SimFaults honest_faults(Prng& prng) {
  SimFaults faults;
  const auto maybe = [&prng](unsigned ppm) { return prng.chance(1, 2) ? ppm : 0; };
  faults.short_write_ppm = maybe(200'000);
  faults.short_read_ppm = maybe(200'000);
  faults.write_error_ppm = maybe(4'000);
  faults.sync_error_ppm = maybe(8'000);
  faults.no_space_ppm = maybe(4'000);
  faults.metadata_error_ppm = maybe(4'000);
  faults.sync_stall_ppm = maybe(20'000);
  return faults;
}

// Uses the log until an error stops it. After a failed write, the log file must not change any more.
void work_until_failure(LogWorld& world, Prng& prng) {
  for (int step = 0; step < 60 && world.alive(); ++step) do_random_operation(world, prng);
  if (world.failures.empty()) return;
  const bool log_write_failed = world.failures[0].find("cannot write and sync offsets") != std::string::npos;
  const SimFile* active = nullptr;
  std::vector<std::string> names;
  world.disk.list("/m/__cluster_metadata-0", names);
  for (const std::string& name : names)
    if (name.ends_with(".log")) active = world.disk.file("/m/__cluster_metadata-0/" + name);
  ASSERT_NE(active, nullptr);
  const Buffer before(active->cached().begin(), active->cached().end());
  world.port->faults() = {};
  const std::int64_t until = world.clock.now_ns() + 5'000'000'000;
  while (world.port->next_due_ns() <= until) world.port->run_once(true);
  if (log_write_failed) {
    EXPECT_TRUE(as_text(before) == as_text(active->cached()))
        << "the log file has changed after: " << world.failures[0];
  }
  EXPECT_EQ(world.failures.size(), 1u) << "a failure is reported once";
}

struct Totals {
  std::uint64_t failures = 0, short_writes = 0, sync_errors = 0, no_space = 0, reboots = 0, refused = 0, torn = 0;
};

TEST(LogFaults, NoAcknowledgedRecordIsLostIfTheDiskReportsItsErrors) {
  Totals totals;
  const Seeds seeds = Seeds::up_to(150);
  for (const std::uint64_t seed : seeds) {
    Prng prng(seed);
    LogWorld world(seed);
    configure(world, prng);
    for (int life = 0; life < 4; ++life) {
      world.start_process();
      ASSERT_TRUE(world.boot()) << "life " << life << ": " << world.refusal;
      ASSERT_EQ(world.check_all(), "") << "life " << life;
      world.port->faults() = honest_faults(prng);
      if (prng.chance(1, 2)) world.port->crash_at(world.port->completions() + prng.below(400));
      if (prng.chance(1, 4)) world.disk.capacity_bytes = world.disk.used_bytes() + prng.below(20'000);
      work_until_failure(world, prng);
      if (HasFatalFailure() || HasNonfatalFailure()) FAIL() << "life " << life;
      totals.failures += world.failures.size();
      totals.short_writes += world.port->counts().short_writes;
      totals.sync_errors += world.port->counts().sync_errors;
      totals.no_space += world.port->counts().no_space;
      world.end_process(prng.chance(1, 2) ? End::power_cut : End::killed);
      world.disk.capacity_bytes = UINT64_MAX;
      ++totals.reboots;
    }
    totals.torn += world.disk.crash_counts().torn_files;
  }
  if (!seeds.are_enough()) return;
  EXPECT_GT(totals.failures, 20u);
  EXPECT_GT(totals.short_writes, 100u);
  EXPECT_GT(totals.sync_errors, 10u);
  EXPECT_GT(totals.no_space, 10u);
  EXPECT_GT(totals.torn, 10u);
}

// Flips one bit in a log or snapshot file.
void damage(LogWorld& world, Prng& prng) {
  std::vector<std::string> names;
  world.disk.list("/m/__cluster_metadata-0", names);
  std::erase_if(names, [](const std::string& n) { return !n.ends_with(".log") && !n.ends_with(".checkpoint"); });
  if (names.empty()) return;
  SimFile* file = world.disk.file("/m/__cluster_metadata-0/" + names[prng.below(names.size())]);
  if (file->size() == 0) return;
  const std::uint64_t at = prng.below(file->size());
  file->flip_bit(at, static_cast<unsigned>(prng.below(8)));
}

TEST(LogFaults, WrongBytesFromTheDiskAreNeverReturned) {
  Totals totals;
  const Seeds seeds = Seeds::up_to(150);
  for (const std::uint64_t seed : seeds) {
    Prng prng(seed * 7919);
    LogWorld world(seed);
    configure(world, prng);
    world.start_process();
    ASSERT_TRUE(world.boot());
    if (prng.chance(1, 2)) world.port->faults().misdirected_write_ppm = 20'000;
    for (int step = 0; step < 40 && world.alive(); ++step) do_random_operation(world, prng);
    if (world.alive() && prng.chance(1, 2)) world.close();
    world.end_process(prng.chance(1, 2) ? End::power_cut : End::killed);
    if (prng.chance(1, 2)) damage(world, prng);
    SimFaults faults;
    if (prng.chance(1, 3)) faults.read_flip_ppm = 50'000;
    world.start_process(faults);
    if (!world.boot()) {
      EXPECT_NE(world.refusal, "");
      ++totals.refused;
      continue;
    }
    world.port->faults() = {};
    ASSERT_EQ(world.check_only_written_batches(), "");
    ++totals.reboots;
  }
  if (!seeds.are_enough()) return;
  EXPECT_GT(totals.refused, 20u);
  EXPECT_GT(totals.reboots, 20u);
}

}  // namespace
}  // namespace hayward::sim
