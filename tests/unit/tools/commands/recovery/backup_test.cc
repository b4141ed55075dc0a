// `hayward backup` against a leader that behaves as Java's does, and against power cuts.
#include "tools/lib/log_copy/backup.h"

#include <gtest/gtest.h>

#include <csignal>

#include "log/io/names.h"
#include "tests/sim/seeds.h"
#include "tests/unit/temporary_folder.h"
#include "tests/unit/tools/commands/recovery/java_leader.h"
#include "tests/unit/tools/commands/recovery/power_cuts.h"

namespace hayward::tools::recovery {
namespace {

class BackupTest : public testing::Test {
 protected:
  BackupTest() {
    fs::create_directory(disk);
    options.directory = directory;
    options.search.servers = leader.address();
    options.search.timeout_ms = 60000;
    options.quiet = true;
  }
  ~BackupTest() override {
    for (const int number : {SIGTERM, SIGINT}) std::signal(number, SIG_DFL);
  }

  std::string run() {
    return stop_of([this] { back_up(options); });
  }
  void follow(const std::deque<std::function<void(LeaderState&)>>& script) {
    leader.change([&](LeaderState& state) { state.script = script; });
    options.follow = true;
    const std::string stop = run();
    EXPECT_TRUE(stop.contains("CLUSTER_AUTHORIZATION_FAILED")) << stop;
  }
  void commit_topics(int count) {
    leader.change([&](LeaderState& state) { state.high_watermark = state.log.add_topics(count).end(); });
  }
  Copy stored() const { return read_log(directory / log::partition_directory_name); }
  void expect_all_committed_records() {
    const LeaderState state = leader.state();
    const Copy copy = read_copy(directory);
    EXPECT_EQ(copy.end, state.high_watermark);
    EXPECT_TRUE(state.log.agrees_with(copy));
  }

  // `recover` must be able to use what is left as it is, because the same power cut may have ended the quorum.
  void expect_usable_after_cut(Offset before, const ModelLog& log) {
    Copy copy;
    ASSERT_EQ(stop_of([&] { copy = stored(); }), "");
    EXPECT_GE(copy.end, before);
    EXPECT_FALSE(copy.torn);
    EXPECT_TRUE(log.agrees_with(copy));
    if (copy.end == Offset{0}) return;
    EXPECT_EQ(stop_of([&] { const Metadata replayed(read_copy(directory)); }), "");
  }

  // Brings the backup up to date, with power cuts at each step.
  void check_power_cuts() {
    const Files start = read_files_in(disk);
    const Offset before = stored().end;
    const ModelLog log = leader.state().log;
    std::set<Files> left;
    for (const std::uint64_t seed : sim::Seeds::scaled(1)) {
      put_files(disk, start);
      left.merge(PowerCuts(disk, seed).during([&] { EXPECT_EQ(run(), ""); }));
    }
    EXPECT_GT(left.size(), 10U);
    for (const Files& files : left) {
      put_files(disk, files);
      expect_usable_after_cut(before, log);
      ASSERT_EQ(run(), "");
      expect_all_committed_records();
      if (HasFailure()) return;
    }
    check_success_is_durable(start);
  }

  // A killed command leaves changes that the next one can see, although they are not on the disk yet.
  void check_success_is_durable(const Files& start) {
    bool was_killed = true;
    for (int sync = 1; was_killed && !HasFailure(); ++sync) {
      SCOPED_TRACE("killed before sync " + std::to_string(sync));
      put_files(disk, start);
      PowerCuts cuts(disk, 1);
      was_killed = cuts.kill_before_sync(sync, [&] { back_up(options); });
      cuts.kill_before_sync(INT32_MAX, [&] { back_up(options); });
      for (const Files& files : cuts.now()) {
        put_files(disk, files);
        expect_all_committed_records();
      }
    }
  }

  const TemporaryFolder temporary;
  const fs::path disk = temporary.path_of("disk"), directory = disk / "new/backup";
  JavaLeader leader;
  BackupOptions options;
};

TEST_F(BackupTest, KeepsNoRecordThatTheNextLeaderReplaces) {
  leader.change([](LeaderState& state) { state.log.add_topics(3); });
  follow({[](LeaderState& state) { state.high_watermark = Offset{state.high_watermark.value + 1}; },
          [](LeaderState& state) { state.log.elect(state.high_watermark).add_topics(4); },
          [](LeaderState& state) { state.commit(); }, [](LeaderState& state) { state.log.add_topics(1); }});
  expect_all_committed_records();
  EXPECT_GE(leader.state().uncommitted_answers, 3);
}

TEST_F(BackupTest, HasExactlyTheCommittedRecordsOfRandomLeaders) {
  for (const std::uint64_t seed : sim::Seeds::scaled(10)) {
    Prng prng(seed);
    fs::remove_all(directory);
    leader.change([&](LeaderState& state) { (state = {}).fetch_bytes = 250 + prng.below(1000); });
    options.segment_bytes = 1 + static_cast<std::int64_t>(prng.below(2000));
    for (int round = 0; round < 20 && !HasFailure(); ++round) {
      leader.change([&](LeaderState& state) {
        const auto uncommitted_offset = [&] {
          const auto count = static_cast<std::uint64_t>(state.log.end().value - state.high_watermark.value);
          return Offset{state.high_watermark.value + static_cast<std::int64_t>(prng.below(count + 1))};
        };
        if (prng.chance(1, 3)) state.log.elect(uncommitted_offset());
        state.log.add_topics(static_cast<int>(prng.below(6)));
        state.high_watermark = uncommitted_offset();
        if (prng.chance(1, 4)) state.take_snapshot();
        if (prng.chance(1, 3)) state.delete_old_records();
      });
      ASSERT_EQ(run(), "");
      expect_all_committed_records();
    }
  }
}

TEST_F(BackupTest, FollowsFromANewDirectoryAfterItFellBehindTheRetention) {
  options.segment_bytes = 1;
  const auto take_snapshot = [](LeaderState& state) {
    state.high_watermark = state.log.add_topics(2).end();
    state.take_snapshot();
  };
  const auto delete_unfetched_records = [&](LeaderState& state) {
    take_snapshot(state);
    state.delete_old_records();
  };
  follow({take_snapshot, delete_unfetched_records, take_snapshot});
  expect_all_committed_records();
  EXPECT_TRUE(leader.state().log.agrees_with(read_copy(directory / "replaced.1")));
}

TEST_F(BackupTest, StaysAsItIsIfTheLeaderLacksCommittedRecords) {
  commit_topics(3);
  ASSERT_EQ(run(), "");
  const Files before = read_files_in(disk);
  leader.change([](LeaderState& state) { state.log.elect(Offset{state.log.end().value - 1}); });
  commit_topics(3);
  EXPECT_TRUE(run().contains("different histories"));
  EXPECT_EQ(read_files_in(disk), before);
}

TEST_F(BackupTest, RefusesDamageBeforeTheFlushMark) {
  commit_topics(20);
  ASSERT_EQ(run(), "");
  const Files intact = read_files_in(directory);
  const std::string name = "__cluster_metadata-0/00000000000000000000.log";
  for (const std::size_t position : {std::size_t{100}, intact.at(name).size() - 1}) {
    Files damaged = intact;
    damaged.at(name)[position] ^= 1;
    put_files(directory, damaged);
    EXPECT_TRUE(run().contains("is damaged"));
    EXPECT_EQ(read_files_in(directory), damaged);
  }
}

TEST_F(BackupTest, CopiesAClusterWithAnEmptyId) {
  leader.change([](LeaderState& state) { state.cluster_id.clear(); });
  ASSERT_EQ(run(), "");
  commit_topics(1);
  ASSERT_EQ(run(), "");
  expect_all_committed_records();
  leader.change([](LeaderState& state) { state.cluster_id = "other"; });
  EXPECT_TRUE(run().contains("expected the cluster id \"\", found other"));
}

TEST_F(BackupTest, AnIdThatIsNotToldIsNotEmpty) {
  leader.change([](LeaderState& state) {
    state.cluster_id.clear();
    state.tells_cluster_id = false;
  });
  options.has_cluster_id = true;
  ASSERT_EQ(run(), "");
  fs::remove_all(directory);
  leader.change([](LeaderState& state) { state.cluster_id = "hidden"; });
  EXPECT_TRUE(run().contains("found a leader with another"));
}

TEST_F(BackupTest, PowerCutInANewBackup) {
  commit_topics(25);
  leader.change([](LeaderState& state) { state.fetch_bytes = 1600; });
  check_power_cuts();
}

TEST_F(BackupTest, PowerCutWhileItAppendsANewEpoch) {
  ASSERT_EQ(run(), "");
  leader.change([](LeaderState& state) { state.log.elect(); });
  commit_topics(25);
  check_power_cuts();
}

TEST_F(BackupTest, PowerCutWhileASnapshotReplacesOldSegments) {
  options.segment_bytes = 1;
  for (int segment = 0; segment < 3; ++segment) {
    commit_topics(2);
    ASSERT_EQ(run(), "");
  }
  commit_topics(15);
  leader.change([](LeaderState& state) { state.take_snapshot(); });
  check_power_cuts();
  EXPECT_EQ(stored().snapshot_end(), stored().end);
}

TEST_F(BackupTest, PowerCutWhileItStartsAgainFromASnapshot) {
  ASSERT_EQ(run(), "");
  commit_topics(10);
  leader.change([](LeaderState& state) {
    state.take_snapshot();
    state.delete_old_records();
  });
  commit_topics(15);
  check_power_cuts();
  EXPECT_TRUE(fs::exists(directory / "replaced.1"));
}

}  // namespace
}  // namespace hayward::tools::recovery
