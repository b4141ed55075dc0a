// Metadata snapshots: write, read in pieces, retention, recovery.
#include <algorithm>

#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class SnapshotTest : public LogTest {
 protected:
  static core::SnapshotId id(std::int64_t end_offset, std::int32_t epoch) { return {Offset{end_offset}, Epoch{epoch}}; }
  void write(core::SnapshotId snapshot, std::size_t value_bytes = 100) {
    const std::size_t before = snapshots_written.size();
    core::WriteSnapshot order;
    order.id = snapshot;
    order.last_contained_wall_ms = clock.wall_ms();
    order.batches = make_snapshot_batches(snapshot.epoch.value, clock.wall_ms(), value_bytes);
    log->write_snapshot(std::move(order));
    run_until([&] { return snapshots_written.size() > before; });
  }
  std::pair<bool, std::string> read_part(core::SnapshotId snapshot, std::int64_t position, std::int32_t length) {
    std::pair<bool, std::string> result;
    bool done = false;
    log->read_snapshot(snapshot, position, length, [&](bool ok, driver::LogBytes slice) {
      result.first = ok;
      for (const Bytes part : slice.parts) result.second += as_text(part);
      done = true;
    });
    run_until([&done] { return done; });
    return result;
  }
  std::vector<std::string> names() const {
    std::vector<std::string> all;
    disk.list(partition, all);
    return all;
  }
  bool exists(const std::string& name) const { return disk.exists(path(name)); }
};

TEST_F(SnapshotTest, ASnapshotCanBeReadAlsoAfterARestart) {
  open_successfully();
  append_many(10, 1);
  write(id(7, 1), 3'000'000);
  EXPECT_EQ(snapshots_written.back(), (std::pair{id(7, 1), true}));
  const std::string file = disk.durable_content(path("00000000000000000007-0000000001.checkpoint"));
  ASSERT_GT(file.size(), 3'000'000u);
  EXPECT_EQ(read_part(id(7, 1), 1000, 500), (std::pair{true, file.substr(1000, 500)}));
  EXPECT_EQ(read_part(id(7, 1), static_cast<std::int64_t>(file.size()) - 10, 500).second.size(), 10u);
  EXPECT_FALSE(read_part(id(8, 1), 0, 10).first);
  EXPECT_FALSE(read_part(id(7, 1), static_cast<std::int64_t>(file.size()) + 1, 10).first);
  power_cut();
  open_successfully();
  ASSERT_EQ(log->state().snapshots.size(), 1u);
  EXPECT_EQ(log->state().snapshots[0].id, id(7, 1));
  EXPECT_EQ(log->state().snapshots[0].size, static_cast<std::int64_t>(file.size()));
  EXPECT_EQ(replayed(), (std::vector<std::int64_t>{7, 8, 9}));
  EXPECT_EQ(snapshot_batches, 3);
}

// Writes a snapshot in several parts, one batch in each.
TEST_F(SnapshotTest, ASnapshotFileGetsItsNameAfterTheLastPart) {
  open_successfully();
  append_many(10, 1);
  const std::vector<Buffer> batches = make_snapshot_batches(1, clock.wall_ms());
  const auto order = [&](core::SnapshotId snapshot, std::size_t i) {
    log->write_snapshot({snapshot, clock.wall_ms(), {batches[i]}, i == 0, i + 1 == batches.size()});
  };
  const auto chunk = [&](core::SnapshotId snapshot, std::size_t i) {
    const std::size_t before = snapshot_chunks.size();
    order(snapshot, i);
    run_until([&] { return snapshot_chunks.size() > before; });
  };
  chunk(id(5, 1), 0);  // the next snapshot replaces this unfinished one
  for (std::size_t i = 0; i + 1 < batches.size(); ++i) chunk(id(7, 1), i);
  for (const std::string& name : names()) EXPECT_FALSE(name.ends_with(".checkpoint")) << name;
  EXPECT_EQ(std::ranges::count_if(names(), [](const std::string& n) { return n.ends_with(".part"); }), 1);
  EXPECT_TRUE(snapshots_written.empty());
  order(id(7, 1), batches.size() - 1);
  run_until([&] { return !snapshots_written.empty(); });
  EXPECT_EQ(snapshots_written.back(), (std::pair{id(7, 1), true}));
  chunk(id(9, 1), 0);
  close();
  open_successfully();
  ASSERT_EQ(log->state().snapshots.size(), 1u);
  EXPECT_EQ(log->state().snapshots[0].id, id(7, 1));
  EXPECT_EQ(replayed(), (std::vector<std::int64_t>{7, 8, 9}));
  for (const std::string& name : names()) EXPECT_FALSE(name.ends_with(".part")) << name;
}

TEST_F(SnapshotTest, ReplicasShareAPieceUntilItsFileIsReplaced) {
  open_successfully();
  append_many(3, 1);
  write(id(3, 1));
  const auto piece = [&](std::int64_t position) {
    std::optional<driver::LogBytes> found;
    log->read_snapshot(id(3, 1), position, 150, [&](bool, driver::LogBytes slice) { found = std::move(slice); });
    run_until([&] { return found.has_value(); });
    return *found;
  };
  const driver::LogBytes first = piece(10), second = piece(10);
  EXPECT_EQ(first.parts.at(0).data(), second.parts.at(0).data());
  EXPECT_NE(first.owner, second.owner) << "the budget must see when each response has been sent";
  EXPECT_NE(as_text(piece(20).parts.at(0)), as_text(first.parts[0]));
  write(id(3, 1), 200);
  EXPECT_NE(as_text(piece(10).parts.at(0)), as_text(first.parts[0]));
}

TEST_F(SnapshotTest, TheLogCanCloseDuringASnapshot) {
  for (int rounds = 0; rounds < 12; ++rounds) {
    open_successfully();
    append_many(3, 1);
    core::WriteSnapshot order;
    order.id = id(end, 1);
    order.batches = make_snapshot_batches(1, clock.wall_ms(), 3'000'000);
    log->write_snapshot(std::move(order));
    for (int i = 0; i < rounds; ++i) port->run_once(true);
    close();
    ASSERT_TRUE(failures.empty()) << failures[0];
  }
}

TEST_F(SnapshotTest, AFailedSnapshotDoesNotStopTheLog) {
  open_successfully();
  append_many(3, 1);
  run_for_ms(2000);
  disk.capacity_bytes = disk.used_bytes() + 4096;
  write(id(3, 1), 100'000);
  EXPECT_FALSE(snapshots_written.back().second);
  ASSERT_EQ(notes.size(), 1u);
  EXPECT_NE(notes[0].find("ENOSPC"), std::string::npos) << notes[0];
  append_many(1, 1);
  EXPECT_TRUE(failures.empty());
  for (const std::string& name : names()) EXPECT_FALSE(name.ends_with(".part")) << name;
}

TEST_F(SnapshotTest, RetentionBySizeRemovesOldSnapshotsAndSegments) {
  options.segment_bytes = 2000;
  options.retention_bytes = 9000;
  open_successfully();
  append_many(40, 1);
  write(id(20, 1));
  write(id(30, 1));
  append_many(20, 1);
  run_for_ms(61'000);
  EXPECT_TRUE(starts.empty()) << "the size is below the limit";
  append_many(40, 1);
  run_for_ms(61'000);
  EXPECT_EQ(starts, (std::vector<std::int64_t>{30}));
  EXPECT_FALSE(exists("00000000000000000020-0000000001.checkpoint"));
  EXPECT_TRUE(exists("00000000000000000020-0000000001.checkpoint.deleted"));
  EXPECT_TRUE(exists("00000000000000000000.log.deleted"));
  EXPECT_TRUE(exists("00000000000000000030-0000000001.checkpoint")) << "the newest snapshot must stay";
  EXPECT_FALSE(read(29, 100).first);
  EXPECT_TRUE(read(30, 100).first);
  run_for_ms(61'000);
  for (const std::string& name : names()) EXPECT_FALSE(name.ends_with(".deleted")) << name;
  power_cut();
  open_successfully();
  EXPECT_GT(log->state().start, Offset{0});
  EXPECT_LE(log->state().start, Offset{30});
  EXPECT_EQ(log->state().end, Offset{100});
  EXPECT_EQ(replayed().front(), 30);
}

TEST_F(SnapshotTest, RetentionByAgeKeepsTheNewestSnapshot) {
  options.retention_ms = 3'600'000;
  open_successfully();
  append_many(10, 1);
  write(id(5, 1));
  run_for_ms(3'500'000);
  write(id(9, 1));
  EXPECT_TRUE(starts.empty());
  run_for_ms(200'000);
  EXPECT_EQ(starts, (std::vector<std::int64_t>{9}));
  run_for_ms(7'200'000);
  EXPECT_EQ(starts.size(), 1u) << "the newest snapshot must stay";
}

TEST_F(SnapshotTest, RetentionWaitsWhileTheNewestSnapshotIsDamaged) {
  options.retention_bytes = 0;
  open_successfully();
  append_many(10, 1);
  write(id(5, 1));
  write(id(8, 1));
  disk.file(path("00000000000000000008-0000000001.checkpoint"))->flip_bit(100, 0);
  run_for_ms(61'000);
  EXPECT_TRUE(starts.empty());
  EXPECT_EQ(snapshots_damaged, std::vector{id(8, 1)});
  write(id(10, 1));
  run_for_ms(61'000);
  EXPECT_EQ(starts, (std::vector<std::int64_t>{8, 10}));
}

TEST_F(SnapshotTest, NegativeLimitsDisableRetention) {
  options.retention_bytes = options.retention_ms = -1;
  open_successfully();
  append_many(10, 1);
  write(id(5, 1), 200'000);
  write(id(9, 1));
  run_for_ms(1'000'000'000);
  EXPECT_TRUE(starts.empty());
}

TEST_F(SnapshotTest, ALogThatEndsBelowTheNewestSnapshotIsReplacedByIt) {
  open_successfully();
  append_many(10, 1);
  close();
  std::string file;
  for (const Buffer& batch : make_snapshot_batches(3, 5)) file += as_text(batch);
  disk.put(path("00000000000000000050-0000000003.checkpoint"), file);
  open_successfully();
  EXPECT_EQ(log->state().start, Offset{50});
  EXPECT_EQ(log->state().end, Offset{50});
  EXPECT_TRUE(log->state().epochs.empty());
  append_many(1, 4);
  power_cut();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{51});
}

// A leader's snapshot has a later epoch, but a lower end offset than this log, so recovery replaces the log by the
// snapshot. It removes the segments from the last one backwards and syncs each removal. Otherwise a power failure could
// leave a log with a missing segment in the middle, which counts as damage.
TEST_F(SnapshotTest, APowerFailureWhileTheLogIsReplacedLeavesNoGap) {
  std::string file;
  for (const Buffer& batch : make_snapshot_batches(3, 5)) file += as_text(batch);
  options.segment_bytes = 300;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    disk = sim::SimDisk(seed);
    disk.changes_in_order = false;
    disk.put_directory(directory);
    new_port();
    open_successfully();
    append_many(18, 1);
    close();
    ASSERT_GE(disk.content(path("00000000000000000012.log")).size(), 1u) << "the log must have several segments";
    disk.put(path("00000000000000000004-0000000003.checkpoint"), file);
    const sim::SimDisk before = disk;
    bool whole = false;
    for (std::uint64_t place = 1; !whole; ++place) {
      ASSERT_LT(place, 1000u);
      disk = before;
      new_port();
      port->crash_at(place);
      open();
      whole = !port->crashed();
      power_cut();
      ASSERT_EQ(open(), "") << "seed " << seed << " place " << place;
      ASSERT_EQ(log->state().start, Offset{4});
      ASSERT_EQ(log->state().end, Offset{4});
      close();
    }
  }
}

// The snapshot replaces the damaged records, so the log can begin at the end offset of the snapshot. This also works if
// the damage is in an older segment, and if the power fails at any moment.
TEST_F(SnapshotTest, DamageBelowTheNewestSnapshotLosesNoRecords) {
  for (const std::int64_t segment_bytes : {300, 1'000'000}) {
    options.segment_bytes = segment_bytes;
    disk = sim::SimDisk(7);
    disk.changes_in_order = false;
    disk.put_directory(directory);
    new_port();
    open_successfully();
    end = 0;
    append_many(18, 1);
    write(id(10, 1));
    close();
    disk.file(path("00000000000000000000.log"))->flip_bit(100, 0);
    const sim::SimDisk before = disk;
    bool whole = false;
    for (std::uint64_t place = 1; !whole; ++place) {
      ASSERT_LT(place, 1000u);
      disk = before;
      new_port();
      port->crash_at(place);
      open();
      whole = !port->crashed();
      power_cut();
      ASSERT_EQ(open(), "") << "place " << place;
      ASSERT_EQ(log->state().end, Offset{18});
      ASSERT_EQ(replayed(), (std::vector<std::int64_t>{10, 11, 12, 13, 14, 15, 16, 17}));
      ASSERT_EQ(log->state().refetch_to, Offset{0});
      close();
    }
  }
}

TEST_F(SnapshotTest, DamageInTheLogAndInTheNewestSnapshotLosesNoRecords) {
  open_successfully();
  append_many(18, 1);
  write(id(10, 1));
  write(id(14, 1));
  close();
  disk.file(path("00000000000000000000.log"))->flip_bit(100, 0);
  disk.file(path("00000000000000000014-0000000001.checkpoint"))->flip_bit(100, 0);
  open_successfully();
  EXPECT_EQ(replayed().front(), 10);
  EXPECT_EQ(log->state().end, Offset{18});
}

TEST_F(SnapshotTest, AnUnreadableSectorBelowTheNewestSnapshotLosesNoRecords) {
  open_successfully();
  append_many(200, 1);
  write(id(150, 1));
  close();
  options.accept_data_loss = true;
  new_port();
  port->faults().bad_sector = 5120;
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{200});
  EXPECT_EQ(log->state().refetch_to, Offset{0});
}

TEST_F(SnapshotTest, ADamagedSnapshotIsRenamedIfTheLogContainsItsRecords) {
  open_successfully();
  append_many(10, 1);
  write(id(5, 1));
  write(id(8, 1));
  close();
  disk.put(path("00000000000000000008-0000000001.checkpoint"), "");
  open_successfully();
  EXPECT_EQ(log->state().snapshots.back().id, id(5, 1));
  EXPECT_EQ(replayed().front(), 5);
  ASSERT_EQ(log->notes().size(), 1u);
  EXPECT_TRUE(exists("00000000000000000008-0000000001.checkpoint.damaged"));
}

TEST_F(SnapshotTest, ADamagedSnapshotStopsTheStartIfTheLogLacksItsRecords) {
  open_successfully();
  close();
  disk.put(path("00000000000000000050-0000000003.checkpoint"), "short");
  EXPECT_NE(open().find("00000000000000000050-0000000003.checkpoint"), std::string::npos);
  EXPECT_TRUE(exists("00000000000000000050-0000000003.checkpoint"));
}

// If the log is empty, only the first snapshot says who the voters are. So the node must not start without it.
TEST_F(SnapshotTest, TheDamagedFirstSnapshotStopsTheStartIfTheLogIsEmpty) {
  open_successfully();
  close();
  disk.put(path("00000000000000000000-0000000000.checkpoint"), "short");
  EXPECT_NE(open().find("00000000000000000000-0000000000.checkpoint"), std::string::npos);
  EXPECT_TRUE(exists("00000000000000000000-0000000000.checkpoint"));
}

// cases.md row 56: the log does not send a damaged snapshot.
TEST_F(SnapshotTest, ADamagedSnapshotIsNotSent) {
  open_successfully();
  append_many(10, 1);
  write(id(5, 1));
  write(id(8, 1));
  disk.file(path("00000000000000000005-0000000001.checkpoint"))->flip_bit(3, 0);
  EXPECT_FALSE(read_part(id(5, 1), 0, 50).first);
  EXPECT_EQ(snapshots_damaged, std::vector{id(5, 1)});
  EXPECT_EQ(notes.size(), 1u);
  EXPECT_TRUE(read_part(id(8, 1), 0, 50).first);
  EXPECT_EQ(snapshots_damaged.size(), 1u);
}

// After a long downtime, all brokers may need the snapshot at the same time. The log must not check the whole snapshot
// for each of them.
TEST_F(SnapshotTest, OneCheckIsEnoughForManyReaders) {
  open_successfully();
  append_many(10, 1);
  write(id(5, 1));
  const std::uint64_t before = port->bytes_received();
  constexpr std::uint64_t readers = 50, length = 20;
  std::uint64_t answers = 0;
  for (std::uint64_t i = 0; i < readers; ++i)
    log->read_snapshot(id(5, 1), 0, length, [&](bool ok, const driver::LogBytes&) { answers += ok ? 1 : 0; });
  run_until([&] { return answers == readers; });
  const std::string file = disk.content(path("00000000000000000005-0000000001.checkpoint"));
  EXPECT_EQ(port->bytes_received() - before, file.size() + readers * length);
}

TEST_F(SnapshotTest, ASnapshotThatStaysUnreadableCountsAsDamaged) {
  open_successfully();
  append_many(10, 1);
  write(id(5, 1));
  port->faults().read_error_ppm = 1'000'000;
  EXPECT_FALSE(read_part(id(5, 1), 0, 50).first);
  EXPECT_FALSE(read_part(id(5, 1), 0, 50).first);
  EXPECT_TRUE(snapshots_damaged.empty()) << "one failed read can be an accident";
  EXPECT_FALSE(read_part(id(5, 1), 0, 50).first);
  EXPECT_EQ(snapshots_damaged, std::vector{id(5, 1)});
}

// cases.md row 56: every damaged byte of a snapshot is found.
TEST_F(SnapshotTest, EveryFlippedByteOfASnapshotIsFound) {
  open_successfully();
  append_many(10, 1);
  write(id(5, 1));
  close();
  const std::string name = "00000000000000000005-0000000001.checkpoint";
  const std::string good = disk.content(path(name));
  for (std::size_t at = 0; at < good.size(); ++at) {
    std::string bad = good;
    bad[at] = static_cast<char>(bad[at] ^ 1);
    disk.put(path(name), bad);
    open_successfully();
    EXPECT_TRUE(log->state().snapshots.empty()) << at;
    EXPECT_EQ(replayed().size(), 10u);
    close();
    EXPECT_EQ(disk.unlink(path(name + ".damaged")), 0) << at;
  }
}

}  // namespace
}  // namespace hayward::log
