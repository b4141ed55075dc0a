// What recovery does with a damaged directory: it removes incomplete writes, refuses to start if acknowledged data is
// damaged, and accepts the files of a Java controller.
#include <algorithm>

#include "log/formats/epoch_checkpoint.h"
#include "log/formats/flush_mark.h"
#include "log/formats/quorum_state.h"
#include "tests/unit/log/log_fixture.h"

namespace hayward::log {
namespace {

class RecoveryTest : public LogTest {
 protected:
  static constexpr std::string_view log_name = "00000000000000000000.log";

  // Writes a log of `count` batches and closes it.
  void make_log(std::int32_t count, std::int32_t epoch = 1) {
    open_successfully();
    append_many(count, epoch);
    close();
    one = make_batch(0, 1)->bytes.size();
  }
  std::string content(std::string_view name) const { return disk.content(path(name)); }
  void put(std::string_view name, std::string_view text) { disk.put(path(name), text); }
  // The names and contents of all files in the partition directory.
  std::vector<std::pair<std::string, std::string>> all_files() {
    std::vector<std::string> names;
    EXPECT_EQ(disk.list(partition, names), 0);
    std::vector<std::pair<std::string, std::string>> all;
    for (const std::string& name : names) all.emplace_back(name, content(name));
    return all;
  }
  void remove_flush_mark() { put("flush-mark", ""); }

  std::size_t one = 0;  // size of one batch in bytes
};

TEST_F(RecoveryTest, AnIncompleteWriteAboveTheFlushMarkIsRemoved) {
  make_log(10);
  std::string torn(as_text(make_batch(10, 1)->bytes));
  for (const std::size_t length : {std::size_t{1}, std::size_t{60}, torn.size() - 1}) {
    put(log_name, content(log_name) + torn.substr(0, length));
    open_successfully();
    EXPECT_EQ(log->state().end, Offset{10}) << length;
    ASSERT_EQ(log->notes().size(), 2u);
    EXPECT_TRUE(log->notes()[1].contains("set aside"));
    EXPECT_NE(log->notes()[0].find("incomplete write"), std::string::npos);
    EXPECT_EQ(disk.durable_content(path(log_name)).size(), 10 * one);
    close();
  }
}

TEST_F(RecoveryTest, TrailingZeroesAreRemoved) {
  make_log(3);
  put(log_name, content(log_name) + std::string(100'000, '\0'));
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{3});
}

TEST_F(RecoveryTest, ACompleteBatchAboveTheFlushMarkIsKept) {
  make_log(10);
  put(log_name, content(log_name) + std::string(as_text(make_batch(10, 1)->bytes)));
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{11});
  EXPECT_TRUE(log->notes().empty());
}

// cases.md row 56: recovery finds every damaged byte below the flush mark, and changes no file.
TEST_F(RecoveryTest, EveryFlippedByteBelowTheFlushMarkIsFoundAndNothingIsChanged) {
  make_log(4);
  const std::string good = content(log_name);
  for (std::size_t at = 0; at < good.size(); ++at) {
    std::string bad = good;
    bad[at] = static_cast<char>(bad[at] ^ 0x10);
    put(log_name, bad);
    const auto before = all_files();
    const std::string error = open();
    const std::size_t batch = at / one;
    ASSERT_NE(error, "") << "byte " << at;
    new_port();
    EXPECT_EQ(all_files(), before);
    // If the epoch of the first batch is damaged, recovery accepts this batch and reports the second one, because the
    // epoch of the second one is lower.
    if (at >= batch_format::epoch_at && at < batch_format::magic_at) continue;
    EXPECT_NE(error.find("has lost offsets " + std::to_string(batch) + " to 3"), std::string::npos)
        << at << ": " << error;
    EXPECT_NE(error.find("at byte " + std::to_string(batch * one)), std::string::npos) << error;
  }
}

TEST_F(RecoveryTest, DamagedDataIsRemovedOnlyWithAcceptDataLoss) {
  make_log(10);
  std::string bad = content(log_name);
  bad[5 * one + 30] ^= 1;
  put(log_name, bad);
  EXPECT_NE(open(), "");
  new_port();
  options.accept_data_loss = true;
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{5});
  ASSERT_EQ(log->notes().size(), 3u);
  EXPECT_NE(log->notes()[0].find("offsets 5 to 9"), std::string::npos) << log->notes()[0];
  append_many(1, 2, 20, true);
  close();
  options.accept_data_loss = false;
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{6});
}

TEST_F(RecoveryTest, AnUnreadableSectorIsRemovedOnlyWithAcceptDataLoss) {
  make_log(100);
  port->faults().bad_sector = 5120;
  EXPECT_NE(open().find("(EIO)"), std::string::npos);
  options.accept_data_loss = true;
  new_port();
  port->faults().bad_sector = 5120;
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{static_cast<std::int64_t>(5120 / one)});
  EXPECT_EQ(log->state().refetch_to, Offset{100});
}

// Invariant S2: this node may have acknowledged the lost records to other nodes. So it must not vote before it has
// fetched them again.
TEST_F(RecoveryTest, AnAcceptedLossIsRememberedUntilTheLogIsLongEnough) {
  make_log(10);
  std::string bad = content(log_name);
  bad[5 * one + 30] ^= 1;
  put(log_name, bad);
  options.accept_data_loss = true;
  open_successfully();
  EXPECT_EQ(log->state().refetch_to, Offset{10});
  append_many(4, 2, 20, true);
  close();
  options.accept_data_loss = false;
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{9});
  EXPECT_EQ(log->state().refetch_to, Offset{10});
  append_many(1, 2, 30, true);
  close();
  open_successfully();
  EXPECT_EQ(log->state().refetch_to, Offset{0});
  close();
  put("lost-data", "refetch to offset x\n");
  EXPECT_NE(open().find("lost-data"), std::string::npos);
}

// If the flush mark is missing or old, only the segments show where the lost records end.
TEST_F(RecoveryTest, ALossExtendsToTheEndOfTheLastSegment) {
  options.segment_bytes = 500;
  make_log(20);
  std::string bad = content(log_name);
  bad[one + 30] ^= 1;
  put(log_name, bad);
  remove_flush_mark();
  EXPECT_NE(open().find("has lost offsets 1 to 19"), std::string::npos);
  new_port();
  options.accept_data_loss = true;
  open_successfully();
  EXPECT_EQ(log->state().refetch_to, Offset{20});
}

TEST_F(RecoveryTest, ALogThatEndsBelowTheFlushMarkIsDamaged) {
  make_log(10);
  put(log_name, content(log_name).substr(0, 7 * one));
  const std::string error = open();
  EXPECT_NE(error.find("flushed the log up to offset 10"), std::string::npos) << error;
  EXPECT_NE(error.find("has lost offsets 7 to 9"), std::string::npos) << error;
}

TEST_F(RecoveryTest, AnEmptyLogBelowTheFlushMarkIsDamaged) {
  make_log(10);
  disk.put(path(log_name), "");
  EXPECT_NE(open().find("has lost offsets 0 to 9"), std::string::npos);
}

TEST_F(RecoveryTest, AnIncompleteWriteIsRemovedEvenIfItsLastBatchIsIntact) {
  make_log(10);
  // One write of three batches; the middle one did not reach the disk.
  put(log_name, content(log_name) + std::string(as_text(make_batch(10, 1)->bytes)) + std::string(one, '\0') +
                    std::string(as_text(make_batch(12, 1)->bytes)));
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{11});
}

TEST_F(RecoveryTest, WithoutAFlushMarkAValidBatchAfterABadOneMeansDamage) {
  make_log(10);
  std::string bad = content(log_name);
  bad[5 * one + 30] ^= 1;
  put(log_name, bad);
  remove_flush_mark();
  const std::string error = open();
  EXPECT_NE(error.find("has lost offsets 5 to 9"), std::string::npos) << error;
  EXPECT_NE(error.find("valid again at byte " + std::to_string(6 * one)), std::string::npos) << error;
}

TEST_F(RecoveryTest, WithoutAFlushMarkABadLastBatchIsRemovedLikeInJava) {
  make_log(10);
  std::string bad = content(log_name);
  bad[9 * one + 30] ^= 1;
  put(log_name, bad);
  remove_flush_mark();
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{9});
}

TEST_F(RecoveryTest, AValidBatchFarAfterABadOneMeansDamage) {
  make_log(3);
  const std::string tail(as_text(make_batch(3, 1, 1, 1'100'000)->bytes));
  std::string bad = tail;
  bad[100] ^= 1;
  put(log_name, content(log_name) + bad + std::string(as_text(make_batch(4, 1)->bytes)));
  EXPECT_NE(open().find("has lost offsets 3 to 4"), std::string::npos);
}

TEST_F(RecoveryTest, AFlushMarkFromBeforeATruncationIsIgnored) {
  make_log(10, 3);
  // A Java controller has truncated the log at offset 6 and continued with epoch 4.
  std::string other = content(log_name).substr(0, 6 * one);
  other += as_text(make_control_batch(6, 4)->bytes);
  put(log_name, other);
  open_successfully();
  EXPECT_EQ(log->state().end, Offset{7});
  close();
  const auto mark = decode_flush_mark(as_bytes(content("flush-mark")));
  ASSERT_TRUE(mark);
  EXPECT_EQ(mark->end, Offset{7});
  EXPECT_EQ(mark->epoch, Epoch{4});
}

TEST_F(RecoveryTest, GapsAndDecreasingEpochsMeanDamage) {
  make_log(3, 5);
  put(log_name, content(log_name) + std::string(as_text(make_batch(4, 5)->bytes)));
  EXPECT_NE(open().find("a batch at offset 3"), std::string::npos);
  new_port();
  disk.wipe();
  disk.put_directory(directory);
  make_log(3, 5);
  put(log_name, content(log_name) + std::string(as_text(make_batch(3, 4)->bytes)));
  EXPECT_NE(open().find("expected epoch 5 (the previous batch has epoch 5), found epoch 4"), std::string::npos);
}

TEST_F(RecoveryTest, AMissingSegmentMeansDamage) {
  options.segment_bytes = 500;
  make_log(20);
  std::vector<std::string> names;
  disk.list(partition, names);
  std::vector<std::string> logs;
  std::copy_if(names.begin(), names.end(), std::back_inserter(logs), [](const auto& n) { return n.ends_with(".log"); });
  ASSERT_GE(logs.size(), 3u);
  EXPECT_EQ(disk.unlink(path(logs[1])), 0);
  EXPECT_NE(open().find("a segment that begins at offset"), std::string::npos);
}

TEST_F(RecoveryTest, AMissingSegmentBeforeAnEmptyOneMeansDamage) {
  options.segment_bytes = 500;
  make_log(20);
  std::vector<std::string> names;
  disk.list(partition, names);
  const auto last =
      std::ranges::find_if(names.rbegin(), names.rend(), [](const auto& n) { return n.ends_with(".log"); });
  EXPECT_EQ(disk.unlink(path(*last)), 0);
  put("00000000000000000020.log", "");
  EXPECT_NE(open().find("to 19, which it may have acknowledged"), std::string::npos);
}

TEST_F(RecoveryTest, DamagedIndexesAreRebuiltAndTemporaryFilesRemoved) {
  options.segment_bytes = 20'000;
  make_log(400);
  const auto before = all_files();
  for (const auto& [name, text] : before)
    if (name.ends_with("index"))
      put(name, name.starts_with("00000000000000000000.") ? "garbage" : std::string(10'485'760, '\0'));
  put("leader-epoch-checkpoint", "nonsense");
  put("quorum-state.tmp", "x");
  put("00000000000000000100-0000000001-77.checkpoint.part", "x");
  put("00000000000000000000.log.deleted", "x");
  put("00000000000000099999.index", "x");
  open_successfully();
  close();
  auto after = all_files();
  std::erase_if(after, [](const auto& file) { return file.first == "flush-mark"; });
  auto expected = before;
  std::erase_if(expected, [](const auto& file) { return file.first == "flush-mark"; });
  EXPECT_EQ(after, expected);
}

// The log renames old segments to *.deleted, and removes them a minute later. If the process ends before that and the
// disk is full, the next start must remove these files before it can write new ones.
TEST_F(RecoveryTest, TemporaryFilesAreRemovedBeforeNewFilesAreWritten) {
  make_log(10);
  put("00000000000000000000.index", "wrong");
  put("00000000000000000099.log.deleted", std::string(100'000, 'x'));
  disk.capacity_bytes = disk.used_bytes();
  open_successfully();
}

TEST_F(RecoveryTest, AnUnknownVersionOfQuorumStateIsNotChanged) {  // cases.md row 59
  make_log(1);
  put("quorum-state", R"({"data_version":7})");
  const auto before = all_files();
  EXPECT_NE(open().find("data_version 7"), std::string::npos);
  EXPECT_EQ(all_files(), before);
}

// Strimzi deletes quorum-state before each start. A node that forgets its vote could vote twice in one epoch.
TEST_F(RecoveryTest, TheVoteSurvivesTheLossOfQuorumState) {
  core::QuorumState voted;
  voted.epoch = Epoch{7};
  voted.voted = NodeId{2};
  voted.voted_directory = DirectoryId{Uuid{3, 4}};
  voted.kraft_version = 1;
  open_successfully();
  log->persist_quorum_state(voted, 1);
  run_until([this] { return persisted.size() == 1; });
  power_cut();
  EXPECT_EQ(disk.unlink(path("quorum-state")), 0);
  open_successfully();
  EXPECT_EQ(log->state().quorum_state, voted);
  ASSERT_EQ(log->notes().size(), 1u);
  close();

  // After the deletion of quorum-state, a Java controller has run and has written a new file without the vote.
  core::QuorumState java;
  java.epoch = Epoch{7};
  java.leader = NodeId{2};
  java.kraft_version = 1;
  put("quorum-state", render_quorum_state(java));
  open_successfully();
  EXPECT_EQ(log->state().quorum_state->voted, NodeId{2});
  EXPECT_EQ(log->state().quorum_state->leader, NodeId{2});
  close();
  java.epoch = Epoch{6};
  voted.leader = NodeId{2};  // the last open_successfully() has added this leader to quorum-state-copy
  put("quorum-state", render_quorum_state(java));
  open_successfully();
  EXPECT_EQ(log->state().quorum_state, voted);
  close();
  java.epoch = Epoch{8};
  put("quorum-state", render_quorum_state(java));
  put("quorum-state-copy", "damaged");
  open_successfully();
  EXPECT_EQ(log->state().quorum_state, java);
}

// quorum-state and its copy can replace each other only if both have the newest state. So if one of the two files has
// an older state, recovery must write that file again. The simulated clusters found this case: a write of quorum-state
// failed, and later the copy was damaged.
TEST_F(RecoveryTest, RecoveryUpdatesTheOlderOfTheTwoQuorumStateFiles) {
  core::QuorumState state;
  state.epoch = Epoch{7};
  state.voted = NodeId{2};
  for (const bool copy_is_new : {true, false}) {
    state.epoch = Epoch{state.epoch.value + 1};
    open_successfully();
    close();
    if (copy_is_new) put("quorum-state-copy", render_quorum_state_copy(state));
    else put("quorum-state", render_quorum_state(state));
    open_successfully();
    power_cut();
    put(copy_is_new ? "quorum-state-copy" : "quorum-state", "");
    if (!copy_is_new) {
      EXPECT_EQ(disk.unlink(path("quorum-state")), 0);
    }
    open_successfully();
    EXPECT_EQ(log->state().quorum_state, state);
    close();
  }
}

TEST_F(RecoveryTest, TheDirectoryOfAnotherTopicIsRefused) {
  make_log(1);
  put("partition.metadata", "version: 0\ntopic_id: mqYoCkkdSF6oRn4iOr-elA");
  EXPECT_NE(open().find("not a metadata log"), std::string::npos);
}

// cases.md row 58: two processes cannot use the same log directory at the same time.
TEST_F(RecoveryTest, TheDirectoryIsLockedAgainstOtherProcesses) {
  open_successfully();
  sim::SimPort other(clock, disk, 7);
  const auto second = Log::open(other, options);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().kind, LogError::Kind::locked);
  append_many(1, 1);
  close();
  open_successfully();
}

TEST_F(RecoveryTest, AMissingDirectoryIsReported) {
  options.directory = "/nowhere";
  EXPECT_NE(open().find("hayward format"), std::string::npos);
}

TEST_F(RecoveryTest, TheReplayDistinguishesReadErrorsFromRecordsThatCannotBeApplied) {
  make_log(3);
  open_successfully();
  const auto accept = [](Bytes) { return std::expected<void, std::string>(); };
  const auto refuse = [](Bytes) { return std::expected<void, std::string>(std::unexpect, "no such topic"); };
  port->faults().read_error_ppm = 1'000'000;
  EXPECT_EQ(log->replay_now(accept, accept).error().kind, LogError::Kind::io);
  port->faults().read_error_ppm = 0;
  EXPECT_EQ(log->replay_now(accept, refuse).error().kind, LogError::Kind::record);
}

}  // namespace
}  // namespace hayward::log
