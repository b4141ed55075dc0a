// How much work the log gives the disk: in one piece, for one append, and at a start. All of it is counted.
#include <algorithm>

#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class DiskWork : public LogTest {
 protected:
  static constexpr std::size_t piece = 2000;

  DiskWork() {
    options.bytes_per_write = options.bytes_per_scan = options.bytes_per_deletion = piece;
    options.bytes_per_sync = piece;
  }

  core::SnapshotId at_end() const { return {Offset{end}, Epoch{1}}; }
  void write_snapshot(std::size_t bytes, bool ends = true) {
    const std::size_t before = snapshots_written.size() + snapshot_chunks.size();
    log->write_snapshot({at_end(), clock.wall_ms(), make_snapshot_batches(1, clock.wall_ms(), bytes), true, ends});
    watch_until([&] { return snapshots_written.size() + snapshot_chunks.size() > before; });
  }
  std::vector<const sim::SimFile*> files(std::string_view suffix) {
    std::vector<std::string> names;
    disk.list(partition, names);
    std::vector<const sim::SimFile*> found;
    for (const std::string& name : names)
      if (name.ends_with(suffix)) found.push_back(disk.file(path(name)));
    return found;
  }
  std::uint64_t bytes_of(std::string_view suffix) {
    std::uint64_t sum = 0;
    for (const sim::SimFile* file : files(suffix)) sum += file->size();
    return sum;
  }
  // Like run_until(), and updates the two maximums after each completion.
  void watch_until(const std::function<bool()>& done) {
    port->faults().batch_limit = 1;
    while (!done()) {
      const std::uint64_t before = bytes_of("");
      port->run_once(true);
      most_freed = std::max(most_freed, before - std::min(before, bytes_of("")));
      for (const sim::SimFile* file : files(".part"))
        most_unsynced = std::max(most_unsynced, file->size() - std::min(file->size(), file->durable_size()));
    }
  }

  std::uint64_t most_unsynced = 0;
  std::uint64_t most_freed = 0;
};

TEST_F(DiskWork, ASnapshotIsSyncedWhileItIsWritten) {
  open_successfully();
  append_many(1, 1);
  log->write_snapshot({at_end(), 0, std::vector<Buffer>(100, Buffer(700))});
  watch_until([&] { return !snapshots_written.empty(); });
  EXPECT_EQ(disk.durable_content(path(snapshot_file_name(at_end()))).size(), 70'000u);
  EXPECT_LT(most_unsynced, 2 * piece);
}

TEST_F(DiskWork, TheLeadersSnapshotIsSyncedWhileItArrives) {
  open_successfully();
  for (std::int64_t i = 0; i < 100; ++i) {
    log->write_snapshot_part({{Offset{9}, Epoch{1}}, i * 700, Buffer(700), false, 0});
    watch_until([&] { return std::ssize(parts_written) > i; });
  }
  EXPECT_EQ(bytes_of(".part"), 70'000u);
  EXPECT_LT(most_unsynced, 2 * piece);
}

// The kernel reports a failed sync only once, so the last sync would succeed.
TEST_F(DiskWork, AFailedSyncInTheMiddleGivesUpTheSnapshot) {
  open_successfully();
  port->faults().sync_error_ppm = 1'000'000;
  log->write_snapshot({{Offset{9}, Epoch{1}}, 0, std::vector<Buffer>(100, Buffer(700))});
  run_until([&] { return port->counts().sync_errors > 0; });
  port->faults().sync_error_ppm = 0;
  run_until([&] { return !snapshots_written.empty(); });
  EXPECT_FALSE(snapshots_written.back().second);
  EXPECT_TRUE(files(".part").empty());
}

TEST_F(DiskWork, AppendsAndVotesDoNotWaitForTheSyncOfASnapshot) {
  open_successfully();
  port->faults().sync_stall_ppm = 1'000'000;
  log->write_snapshot({{Offset{9}, Epoch{1}}, 0, std::vector<Buffer>(100, Buffer(700))});
  run_until([&] { return port->counts().sync_stalls > 0; });
  port->faults().sync_stall_ppm = 0;
  log->persist_quorum_state({}, 1);
  append_many(3, 1);
  run_until([&] { return !persisted.empty(); });
  EXPECT_EQ(files(".part").at(0)->durable_size(), 0u);
}

TEST_F(DiskWork, LargeFilesAreDeletedInPieces) {
  options.segment_bytes = options.retention_bytes = 20'000;
  open_successfully();
  for (int round = 0; round < 3; ++round) {
    append_many(20, 1, 1000);
    write_snapshot(30'000, false);  // the next snapshot removes this unfinished one
    write_snapshot(30'000);
  }
  run_for_ms(61'000);
  EXPECT_GT(bytes_of(".deleted"), 100'000u);
  watch_until([&] { return files(".deleted").empty() && files(".part").empty(); });
  EXPECT_EQ(most_freed, piece);
}

TEST_F(DiskWork, AnAppendIsOneDurableWriteAndTheFlushMark) {
  open_successfully();
  append_many(1, 1);
  run_for_ms(100);
  const std::uint64_t before = port->completions();
  append_many(1, 1);
  EXPECT_EQ(port->completions() - before, 2u) << "the wait for the next iteration, and the write";
  run_for_ms(100);
  EXPECT_EQ(port->completions() - before, 3u);
}

TEST_F(DiskWork, AStartChecksTheLogAndTheNewestSnapshotOnceAndLoadsOnlyWhatItNeeds) {
  open_successfully();
  for (int round = 0; round < 3; ++round) {
    append_many(20, 1, 5000);
    write_snapshot(100'000);
  }
  append_many(10, 1, 5000);
  close();
  open_successfully();
  const std::uint64_t checked = port->bytes_received();
  EXPECT_GE(checked, bytes_of(".log") + 100'000);
  EXPECT_LE(checked, bytes_of(".log") + 110'000);
  EXPECT_EQ(replayed().size(), 10u);
  EXPECT_LE(port->bytes_received() - checked, 160'000u);
}

}  // namespace
}  // namespace hayward::log
