// The disk has lost acknowledged data, and a recovery with --accept-data-loss continues without this data. The recovery
// may crash at any point, but the next start must still know that data was lost (invariant S2), and no byte may be
// erased (S9).
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <vector>

#include "tests/sim/log/world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

const std::string partition = "/m/__cluster_metadata-0/";

std::vector<std::string> segments(const SimDisk& disk) {
  std::vector<std::string> names;
  disk.list(partition, names);
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".log"); });
  for (std::string& name : names) name.insert(0, partition);
  return names;
}

void damage_first_record(SimDisk& disk, const std::string& path) { disk.file(path)->flip_bit(70, 3); }

// Removes the file so that a power failure does not restore it.
void remove(SimDisk& disk, const std::string& path) {
  disk.unlink(path);
  const std::string mark = partition + "flush-mark";
  disk.put(mark, disk.content(mark));  // the content stays the same, but put() also syncs the directory
}

struct Damage {
  const char* name;
  std::function<void(SimDisk&)> inflict;
};

const std::vector<Damage>& all_damage() {
  static const std::vector<Damage> all{
      {"the first segment", [](SimDisk& disk) { damage_first_record(disk, segments(disk).front()); }},
      {"the last segment", [](SimDisk& disk) { damage_first_record(disk, segments(disk).back()); }},
      {"the last segment is shorter",
       [](SimDisk& disk) { disk.put(segments(disk).back(), disk.content(segments(disk).back()).substr(0, 100)); }},
      {"a segment is missing", [](SimDisk& disk) { remove(disk, segments(disk)[1]); }},
      {"no segment is left",
       [](SimDisk& disk) {
         for (const std::string& path : segments(disk)) remove(disk, path);
       }},
      // There is no flush mark in a log directory that comes from a Java controller.
      {"the first segment, and there is no mark",
       [](SimDisk& disk) {
         damage_first_record(disk, segments(disk).front());
         disk.put(partition + "flush-mark", "");
       }},
  };
  return all;
}

class AcceptedLoss : public TestWithSeed {};

TEST_P(AcceptedLoss, AnAcceptedLossIsRememberedIfTheRecoveryCrashes) {
  for (const Damage& damage : all_damage()) {
    LogWorld world(seed);
    world.options.segment_bytes = 2500;
    world.disk.changes_in_order = seed % 2 == 0;
    world.start_process();
    ASSERT_TRUE(world.boot());
    for (std::int32_t i = 0; i < 15; ++i) {
      world.append(1, 1, 500);
      ASSERT_TRUE(world.finish_writes());
    }
    ASSERT_TRUE(world.close());
    const std::int64_t acknowledged = world.flushed;
    world.end_process(End::killed);
    ASSERT_GE(segments(world.disk).size(), 3u);
    const std::size_t batch_bytes = world.stored_bytes().size() / 15;
    damage.inflict(world.disk);
    const SimDisk damaged = world.disk;
    const std::string before = world.stored_bytes();
    int refused = 0, known = 0;
    bool whole = false;
    for (std::uint64_t place = 0; !whole; ++place) {
      for (const End how : {End::killed, End::power_cut}) {
        world.disk = damaged;
        world.options.accept_data_loss = true;
        world.start_process({}, place);
        whole = world.boot();
        ASSERT_EQ(world.refusal, "") << damage.name;
        world.end_process(how);
        for (const bool again_by_order : {false, true}) {
          world.options.accept_data_loss = again_by_order;
          world.start_process();
          const bool booted = world.boot();
          const std::int64_t remembered = booted ? world.log->state().refetch_to.value : 0;
          world.end_process(End::power_cut);
          if (!booted) {
            ASSERT_FALSE(again_by_order) << damage.name << ", place " << place << ": " << world.refusal;
            ASSERT_NE(world.refusal.find("--accept-data-loss"), std::string::npos) << world.refusal;
            ++refused;
            continue;
          }
          ASSERT_EQ(remembered, acknowledged) << damage.name << ", place " << place << " how " << static_cast<int>(how);
          const std::string stored = world.stored_bytes();
          for (std::size_t at = 0; at < before.size(); at += batch_bytes)
            ASSERT_TRUE(stored.contains(before.substr(at, batch_bytes))) << damage.name << ", place " << place;
          ++known;
        }
      }
    }
    EXPECT_GT(refused, 0) << damage.name;
    EXPECT_GT(known, 0) << damage.name;
  }
}

// A truncation lowers the flush mark, and a recovery raises it again. At every moment, the mark must be high enough
// that a start notices damage to the remaining batches.
TEST_P(AcceptedLoss, TheFlushMarkAlwaysProtectsTheRemainingBatches) {
  bool whole = false;
  for (std::uint64_t place = 0; !whole; ++place) {
    for (const End how : {End::killed, End::power_cut}) {
      LogWorld world(seed);
      world.options.segment_bytes = 2500;
      world.options.mark_sync_delay_ms = 1;
      world.disk.changes_in_order = seed % 2 == 0;
      world.start_process();
      ASSERT_TRUE(world.boot());
      for (std::int32_t i = 0; i < 15; ++i) {
        world.append(1, 1, 500);
        ASSERT_TRUE(world.finish_writes());
      }
      ASSERT_TRUE(world.run_for_ms(100));
      world.port->crash_at(world.port->completions() + place);
      world.truncate(world.end - 2);
      world.append(2, 1, 20);
      world.finish_writes();
      world.truncate(3);  // the log now ends in its first segment
      world.append(3, 1, 20);
      whole = world.finish_writes() && world.run_for_ms(100);
      world.end_process(how);
      // The next process may crash during its recovery.
      world.start_process({}, place % 40);
      world.boot();
      ASSERT_EQ(world.refusal, "") << "place " << place;
      world.end_process(how);
      damage_first_record(world.disk, segments(world.disk).front());
      world.start_process();
      ASSERT_FALSE(world.boot()) << "place " << place << " how " << static_cast<int>(how);
      ASSERT_NE(world.refusal.find("has lost offsets"), std::string::npos) << world.refusal;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, AcceptedLoss, testing::Values(1, 2));

}  // namespace
}  // namespace hayward::sim
