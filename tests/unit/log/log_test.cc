// The running log: appends and group commit, segments, reads, truncation, small files, failures.
#include "log/log.h"

#include <algorithm>

#include "log/formats/flush_mark.h"
#include "log/formats/index_format.h"
#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

using RunningLogTest = LogTest;

std::string text_of(const BatchPtr& batch) { return std::string(as_text(batch->bytes)); }

TEST_F(RunningLogTest, ANewDirectoryHasTheSameFilesAsKafkas) {
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{0});
  EXPECT_FALSE(log->state().quorum_state);
  EXPECT_TRUE(disk.exists("/m/.lock"));
  EXPECT_TRUE(disk.exists(path("00000000000000000000.log")));
  EXPECT_TRUE(disk.exists(path("00000000000000000000.index")));
  EXPECT_TRUE(disk.exists(path("00000000000000000000.timeindex")));
  EXPECT_FALSE(disk.exists(path("00000000000000000000.snapshot")));
  EXPECT_EQ(disk.durable_content(path("partition.metadata")), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
  EXPECT_EQ(disk.durable_content(path("leader-epoch-checkpoint")), "0\n0\n");
}

TEST_F(RunningLogTest, FlushedBatchesSurviveAPowerFailure) {
  open_successfully();
  const BatchPtr first = make_batch(0, 1, 3), second = make_control_batch(3, 2);
  append({first});
  append({second});
  EXPECT_EQ(flushed, (std::vector<std::int64_t>{3, 4}));
  EXPECT_EQ(disk.durable_content(path("00000000000000000000.log")), text_of(first) + text_of(second));
  power_cut();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{4});
  EXPECT_EQ(log->state().epochs, (std::vector<core::EpochStart>{{Epoch{1}, Offset{0}}, {Epoch{2}, Offset{3}}}));
  EXPECT_EQ(replayed(), (std::vector<std::int64_t>{0, 3}));
  close();
  EXPECT_EQ(disk.durable_content(path("leader-epoch-checkpoint")), "0\n2\n1 0\n2 3\n");
}

// Older versions of Hayward wrote batches above the present size limit. A log with such a batch must still start.
TEST_F(RunningLogTest, ABatchAboveTheSizeLimitCanStillBeRead) {
  open_successfully();
  const BatchPtr first = make_control_batch(0, 1), large = make_batch(1, 1, 1, 70 << 20), last = make_batch(2, 1);
  append({first, large, last});
  power_cut();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{3});
  EXPECT_EQ(replayed(), (std::vector<std::int64_t>{0, 1, 2}));
}

TEST_F(RunningLogTest, AppendsOfOneLoopIterationAreWrittenTogether) {
  open_successfully();
  append({make_batch(0, 1), make_batch(1, 1), make_batch(2, 1)});
  EXPECT_EQ(flushed, (std::vector<std::int64_t>{3}));
}

TEST_F(RunningLogTest, AppendsDuringAWriteAreWrittenTogetherAfterwards) {
  open_successfully();
  log->append(make_batch(0, 1));
  port->run_once(true);  // the first batch is being written
  for (std::int64_t base = 1; base < 6; ++base) log->append(make_batch(base, 1));
  run_until([this] { return !flushed.empty() && flushed.back() == 6; });
  EXPECT_EQ(flushed, (std::vector<std::int64_t>{1, 6}));
}

TEST_F(RunningLogTest, TheSizeOfAWriteIsLimited) {
  open_successfully();
  for (std::int64_t base = 0; base < 5; ++base) log->append(make_batch(base, 1, 1, 400'000));
  run_until([this] { return !flushed.empty() && flushed.back() == 5; });
  EXPECT_EQ(flushed, (std::vector<std::int64_t>{2, 4, 5}));
}

TEST_F(RunningLogTest, ShortWritesAreContinued) {
  open_successfully();
  port->faults().short_write_ppm = 700'000;
  append_many(50, 1);
  EXPECT_GT(port->counts().short_writes, 10u);
  port->faults().short_write_ppm = 0;
  power_cut();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{50});
}

TEST_F(RunningLogTest, ANewSegmentBeginsBeforeTheSizeLimit) {
  options.segment_bytes = 1000;
  open_successfully();
  const std::int64_t batch_bytes = static_cast<std::int64_t>(make_batch(0, 1)->bytes.size());
  const std::int64_t per_segment = 1000 / batch_bytes;
  append_many(static_cast<std::int32_t>(2 * per_segment + 1), 1);
  const std::string second = segment_file_name(Offset{per_segment}, log_suffix);
  EXPECT_EQ(disk.durable_content(path("00000000000000000000.log")).size(),
            static_cast<std::size_t>(per_segment * batch_bytes));
  EXPECT_EQ(disk.durable_content(path(second)).size(), static_cast<std::size_t>(per_segment * batch_bytes));
  EXPECT_EQ(disk.durable_content(path(segment_file_name(Offset{per_segment}, producer_snapshot_suffix))).size(), 10u);
  power_cut();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{2 * per_segment + 1});
}

TEST_F(RunningLogTest, ANewSegmentBeginsWhenTheFirstBatchIsTooOld) {
  options.segment_ms = 1000;
  open_successfully();
  append({make_batch(0, 1, 1, 20, 5000)});
  append({make_batch(1, 1, 1, 20, 6000)});
  EXPECT_FALSE(disk.exists(path("00000000000000000002.log")));
  append({make_batch(2, 1, 1, 20, 6001)});
  EXPECT_TRUE(disk.exists(path("00000000000000000002.log")));
}

TEST_F(RunningLogTest, IndexFilesAreWrittenAtClose) {
  open_successfully();
  append_many(400, 1, 100);
  close();
  const auto entries = decode_index(as_bytes(disk.content(path("00000000000000000000.index"))));
  ASSERT_GE(entries.size(), 10u);
  const std::string content = disk.content(path("00000000000000000000.log"));
  for (const IndexEntry& entry : entries) {
    const auto header = parse_batch_header(as_bytes(content).subspan(static_cast<std::size_t>(entry.position)));
    ASSERT_TRUE(header);
    EXPECT_EQ(header->last_offset().value, entry.relative);
  }
}

TEST_F(RunningLogTest, ReadsFromMemoryAndFromDisk) {
  options.cache_bytes = 2000;
  options.segment_bytes = 8000;
  open_successfully();
  append_many(300, 1, 50);
  const std::size_t one = make_batch(0, 1, 1, 50)->bytes.size();
  for (const std::int64_t from : {0, 1, 57, 150, 298, 299}) {
    const auto [ok, bytes] = read(from, 300, static_cast<std::int32_t>(3 * one));
    ASSERT_TRUE(ok) << from;
    EXPECT_EQ(parse_batch_header(bytes)->base_offset.value, from);
    EXPECT_LE(bytes.size(), 3 * one);
    EXPECT_EQ(bytes.size() % one, 0u);
  }
  EXPECT_EQ(read(10, 12).second.size(), 2 * one) << "the read must end at `to`";
  EXPECT_EQ(read(10, 300, 1).second.size(), one) << "the read must return at least one batch";
  EXPECT_FALSE(read(300, 301).first) << "offset 300 does not exist";
  close();
  open_successfully();
  EXPECT_EQ(read(299, 300).second.size(), one) << "after a restart, the batch must come from the disk";
}

TEST_F(RunningLogTest, AReadGoesOnInTheNextSegmentsAndInTheCache) {
  options.cache_bytes = 2000;
  options.segment_bytes = 1000;
  open_successfully();
  append_many(100, 1, 50);
  const std::size_t one = make_batch(0, 1, 1, 50)->bytes.size();
  std::string expected;
  for (std::int64_t end = 4; end <= 100; ++end) {
    expected += text_of(make_batch(end - 1, 1, 1, 50));
    EXPECT_EQ(as_text(read(3, end, 1 << 20).second), expected);
    EXPECT_EQ(as_text(read(3, 100, static_cast<std::int32_t>(expected.size() + one - 1)).second), expected);
  }
}

TEST_F(RunningLogTest, AReadFromTheDiskReturnsSeveralMegabytes) {
  options.cache_bytes = 0;
  open_successfully();
  append_many(30, 1, 100'000);
  EXPECT_EQ(read(0, 30, 8 << 20).second.size(), 30 * make_batch(0, 1, 1, 100'000)->bytes.size());
}

// cases.md row 71: when a replica reads from an old offset, the log reads little more from the disk than it returns.
TEST_F(RunningLogTest, ForAnOldOffsetTheLogReadsLittleMoreThanItReturns) {
  options.cache_bytes = 0;
  open_successfully();
  append_many(3000, 1, 200);
  constexpr std::int32_t wanted_bytes = 20'000;
  for (int restarted = 0; restarted < 2; ++restarted) {
    for (const std::int64_t from : {5, 777, 1400, 2222, 2890}) {
      const std::uint64_t before = port->bytes_received();
      const auto [ok, bytes] = read(from, 3000, wanted_bytes);
      ASSERT_TRUE(ok);
      EXPECT_GT(bytes.size(), wanted_bytes / 2u);
      EXPECT_LE(port->bytes_received() - before, bytes.size() + 2 * index_interval_bytes + 4096) << from;
    }
    close();
    open_successfully();
  }
}

// The checksum of a batch covers neither its offset nor its epoch.
TEST_F(RunningLogTest, ABatchWithAWrongBitInItsHeaderIsNeverReturned) {
  options.cache_bytes = 0;
  open_successfully();
  append({make_batch(0, 1, 3), make_control_batch(3, 2), make_batch(4, 2, 3), make_batch(7, 2, 3)});
  const std::string file = path("00000000000000000000.log");
  const Buffer intact = read(4, 10).second;
  const std::uint64_t begin = disk.content(file).size() - intact.size();
  for (std::uint64_t at = 0; at < batch_format::records_at; ++at) {
    disk.file(file)->flip_bit(begin + at, 0);
    const auto [ok, bytes] = read(4, 10);
    EXPECT_TRUE(!ok || bytes == intact) << "byte " << at;
    kill();
    disk.file(file)->flip_bit(begin + at, 0);
    open_successfully();
  }
}

TEST_F(RunningLogTest, AReadReturnsTheWholeBatchThatHoldsTheOffset) {
  options.cache_bytes = 0;
  open_successfully();
  append({make_batch(0, 1, 10), make_batch(10, 1, 10)});
  const auto [ok, bytes] = read(13, 20);
  ASSERT_TRUE(ok);
  EXPECT_EQ(parse_batch_header(bytes)->base_offset, Offset{10});
}

TEST_F(RunningLogTest, TruncatesWithinOneSegmentAndAcrossSegments) {
  options.segment_bytes = 1000;
  open_successfully();
  append_many(30, 1);
  log->truncate(Offset{25});
  log->append(make_control_batch(25, 2));
  end = 26;
  run_until([this] { return !flushed.empty() && flushed.back() == 26; });
  log->truncate(Offset{3});
  log->append(make_control_batch(3, 3));
  flushed.clear();
  run_until([this] { return !flushed.empty() && flushed.back() == 4; });
  ASSERT_TRUE(failures.empty()) << failures[0];
  EXPECT_FALSE(read(5, 6).first);
  power_cut();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{4});
  EXPECT_EQ(log->state().epochs, (std::vector<core::EpochStart>{{Epoch{1}, Offset{0}}, {Epoch{3}, Offset{3}}}));
}

TEST_F(RunningLogTest, TruncatesToTheStartOfASegment) {
  options.segment_bytes = 1000;
  open_successfully();
  append_many(30, 1);
  std::int64_t base = 30;
  while (!disk.exists(path(segment_file_name(Offset{base}, log_suffix)))) --base;
  log->truncate(Offset{base});
  log->append(make_control_batch(base, 2));
  flushed.clear();
  run_until([&] { return !flushed.empty() && flushed.back() == base + 1; });
  close();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{base + 1});
  log->truncate(Offset{0});
  run_for_ms(100);
  close();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{0});
}

TEST_F(RunningLogTest, TruncatedBatchesAreNeverReportedAsFlushed) {
  open_successfully();
  log->append(make_batch(0, 1));
  port->run_once(true);
  log->append(make_batch(1, 1));
  log->truncate(Offset{0});
  log->append(make_batch(0, 2));
  run_until([this] { return !flushed.empty() && flushed.back() == 1; });
  EXPECT_EQ(std::count_if(flushed.begin(), flushed.end(), [](std::int64_t o) { return o > 1; }), 0);
  power_cut();
  open_successfully();
  EXPECT_EQ(log->state().epochs, (std::vector<core::EpochStart>{{Epoch{2}, Offset{0}}}));
}

// While a truncation waits for the disk, readers must get only batches of the current log.
TEST_F(RunningLogTest, ReadersNeverGetTruncatedBatches) {
  options.cache_bytes = 0;
  open_successfully();
  append_many(20, 1, 300);
  log->truncate(Offset{10});
  const BatchPtr first = make_control_batch(10, 2), second = make_batch(11, 2);
  log->append(first);
  log->append(second);
  flushed.clear();
  int answered = 0;
  const std::string expected = text_of(make_batch(9, 1, 1, 300)) + text_of(first) + text_of(second);
  while (flushed.empty() || flushed.back() < 12) {
    for (const std::int64_t from : {9, 10, 11}) {
      log->read(Offset{from}, Offset{12}, 1 << 20, [&](bool ok, const driver::LogBytes& slice) {
        std::string bytes;
        for (const Bytes part : slice.parts) bytes += as_text(part);
        EXPECT_TRUE(ok);
        EXPECT_NE(bytes, "");
        EXPECT_NE(expected.find(bytes), std::string::npos) << from;
        ++answered;
      });
    }
    port->run_once(true);
    ASSERT_TRUE(failures.empty()) << failures[0];
  }
  EXPECT_GT(answered, 20);
}

// If leader-epoch-checkpoint still named an epoch that was truncated from the log, recovery could treat a valid flush
// mark as outdated. Then it would not notice lost records.
TEST_F(RunningLogTest, TruncatedEpochsAreRemovedFromTheCheckpointFirst) {
  open_successfully();
  append_many(5, 1);
  for (int rounds = 0; rounds < 20; ++rounds) {
    append({make_control_batch(end, 90)});
    log->truncate(Offset{--end});
    flushed.clear();
    append({make_batch(end, 1)});
    EXPECT_EQ(disk.durable_content(path("leader-epoch-checkpoint")), "0\n1\n1 0\n");
  }
}

// close() has written the index entries to the index files, so the truncation must remove them from these files, too.
// The delayed sync of the flush mark can begin at any time during the truncation.
TEST_F(RunningLogTest, CanTruncateAcrossSegmentsSoonAfterAFlush) {
  options.segment_bytes = 10'000;
  options.mark_sync_delay_ms = 20;
  for (std::int64_t wait_ms = 10; wait_ms <= 20; ++wait_ms) {
    open_successfully();
    append_many(30, 1, 1000);
    close();
    open_successfully();
    append_many(1, 1, 1000);
    run_for_ms(wait_ms);
    log->truncate(Offset{end - 25});
    run_for_ms(100);
    ASSERT_TRUE(failures.empty()) << failures[0];
    close();
  }
}

TEST_F(RunningLogTest, QuorumStatesAreWrittenInOrder) {
  open_successfully();
  for (std::int32_t epoch = 1; epoch <= 3; ++epoch) {
    core::QuorumState state;
    state.epoch = Epoch{epoch};
    state.voted = NodeId{epoch};
    state.kraft_version = 1;
    log->persist_quorum_state(state, static_cast<std::uint64_t>(epoch));
  }
  run_until([this] { return persisted.size() == 3; });
  EXPECT_EQ(persisted, (std::vector<std::uint64_t>{1, 2, 3}));
  power_cut();
  open_successfully();
  ASSERT_TRUE(log->state().quorum_state);
  EXPECT_EQ(log->state().quorum_state->epoch, Epoch{3});
  EXPECT_EQ(log->state().quorum_state->voted, NodeId{3});
}

TEST_F(RunningLogTest, TheLogStopsAfterTheFirstError) {
  open_successfully();
  append_many(3, 1);
  run_for_ms(10);
  port->faults().write_error_ppm = 1'000'000;
  log->append(make_batch(3, 1));
  run_until([this] { return !failures.empty(); });
  port->faults().write_error_ppm = 0;
  log->append(make_batch(4, 1));
  log->persist_quorum_state({}, 9);
  run_for_ms(5000);
  EXPECT_EQ(flushed.back(), 3);
  EXPECT_TRUE(persisted.empty());
  ASSERT_EQ(failures.size(), 1u);
  EXPECT_NE(failures[0].find("00000000000000000000.log"), std::string::npos) << failures[0];
  EXPECT_NE(failures[0].find("EIO"), std::string::npos) << failures[0];
  EXPECT_FALSE(read(0, 3).first);
}

TEST_F(RunningLogTest, AFailedSyncIsNeverRetried) {
  open_successfully();
  append_many(3, 1);
  run_for_ms(10);
  port->faults().sync_error_ppm = 1'000'000;
  log->append(make_batch(3, 1));
  run_until([this] { return !failures.empty(); });
  port->faults().sync_error_ppm = 0;
  ASSERT_EQ(failures.size(), 1u);
  EXPECT_NE(failures[0].find("00000000000000000000.log"), std::string::npos) << failures[0];
  const std::string before = disk.durable_content(path("00000000000000000000.log"));
  run_for_ms(5000);
  EXPECT_EQ(disk.durable_content(path("00000000000000000000.log")), before);
  kill();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{3}) << "data that exists only in the page cache must not be used";
}

TEST_F(RunningLogTest, AFullDiskLeavesOnlyCompleteBatches) {
  open_successfully();
  append_many(3, 1);
  disk.capacity_bytes = disk.used_bytes() + 100;
  log->append(make_batch(3, 1, 1, 5000));
  run_until([this] { return !failures.empty(); });
  ASSERT_EQ(failures.size(), 1u);
  EXPECT_NE(failures[0].find("ENOSPC"), std::string::npos) << failures[0];
  kill();
  disk.capacity_bytes = UINT64_MAX;
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{3});
}

TEST_F(RunningLogTest, CloseFlushesAllAppends) {
  open_successfully();
  log->append(make_batch(0, 1));
  log->append(make_batch(1, 1));
  close();
  EXPECT_EQ(flushed.back(), 2);
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{2});
}

// Another process must not read files that still change.
TEST_F(RunningLogTest, TheDirectoryIsLockedUntilTheLastWriteIsDone) {
  open_successfully();
  for (std::int32_t epoch = 1; epoch <= 5; ++epoch) {
    core::QuorumState state;
    state.epoch = Epoch{epoch};
    log->persist_quorum_state(state, static_cast<std::uint64_t>(epoch));
  }
  bool done = false;
  log->close([&done] { done = true; });
  sim::SimPort other(clock, disk, 7);
  auto second = Log::open(other, options);
  for (; !second; second = Log::open(other, options)) {
    ASSERT_EQ(second.error().kind, LogError::Kind::locked);
    port->run_once(true);
  }
  EXPECT_EQ(persisted.size(), 5u);
  run_until([&done] { return done; });
}

// The sync of the flush mark follows each flush within the configured delay, even if another sync was running.
TEST_F(RunningLogTest, TheFlushMarkIsSyncedSoonAfterEveryFlush) {
  options.mark_sync_delay_ms = 10;
  open_successfully();
  for (int rounds = 0; rounds < 100; ++rounds) {
    append_many(rounds % 20 + 1, 1);  // some rounds end during a sync
    run_for_ms(30);
    const auto mark = decode_flush_mark(as_bytes(disk.durable_content(path("flush-mark"))));
    ASSERT_TRUE(mark);
    ASSERT_EQ(mark->end, Offset{end}) << rounds;
  }
}

TEST_F(RunningLogTest, TheFlushMarkNamesTheLastFlushedBatch) {
  open_successfully();
  append_many(4, 3);
  close();
  const auto mark = decode_flush_mark(as_bytes(disk.durable_content(path("flush-mark"))));
  ASSERT_TRUE(mark);
  EXPECT_EQ(mark->end, Offset{4});
  EXPECT_EQ(mark->epoch, Epoch{3});
  EXPECT_EQ(mark->position, static_cast<std::int64_t>(disk.content(path("00000000000000000000.log")).size()));
}

}  // namespace
}  // namespace hayward::log
