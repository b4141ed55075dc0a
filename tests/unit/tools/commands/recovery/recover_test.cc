// `hayward recover` with copies that end with uncommitted records, and against power cuts.
#include <gtest/gtest.h>

#include "log/io/names.h"
#include "tests/sim/seeds.h"
#include "tests/unit/temporary_folder.h"
#include "tests/unit/tools/commands/recovery/model_log.h"
#include "tests/unit/tools/commands/recovery/power_cuts.h"
#include "tools/commands/recovery/install.h"

namespace hayward::tools::recovery {
namespace {

class RecoverTest : public testing::Test {
 protected:
  RecoverTest() {
    fs::create_directory(disk);
    options.without_brokers = {"all"};
  }

  fs::path add_copy(const ModelLog& log, NodeId node, const std::string& cluster_id = "model") {
    const fs::path path = temporary.path_of("copy-" + std::to_string(node.value));
    log.write(path, node, cluster_id);
    options.copies.push_back(path);
    return path;
  }
  void add_backup(const ModelLog& log) {
    const fs::path path = add_copy(log, NodeId{99});
    fs::remove(path / log::meta_properties_name);
    write_whole(path / backup_properties_name, as_bytes("version=1\ncluster.id=model\n"));
  }
  void recover() {
    plan = make_plan(options, settings, [this](const auto&, const auto&) { return answers; });
    make_directories(directory);
    install(plan, settings);
  }
  std::string run() {
    return stop_of([this] { recover(); });
  }
  bool warns(std::string_view text) const {
    return std::ranges::any_of(plan.warnings, [&](const std::string& warning) { return warning.contains(text); });
  }

  void expect_recovered(const ModelLog& log) const {
    const Copy copy = read_copy(directory);
    EXPECT_GE(copy.end, log.end());
    EXPECT_TRUE(log.agrees_with(copy));
    EXPECT_GT(heard_epoch(copy.folder).value, 1000);
    EXPECT_EQ(Metadata(copy).voters.at(0).directory, read_meta(directory).value().directory_id);
    EXPECT_TRUE(read_meta(disk / "second"));
  }

  // Whether the node's log before the recovery is still there, in its place or set aside.
  bool keeps(const Files& old_log) const {
    const auto has_it = [&](const fs::path& path) {
      return read_files_in(path / log::partition_directory_name) == old_log;
    };
    return has_it(directory) || has_it(directory / "replaced.1");
  }

  void check_power_cuts(const ModelLog& newest) {
    const fs::path folder = directory / log::partition_directory_name;
    const Files start = read_files_in(disk), old_log = read_files_in(folder);
    std::set<Files> left;
    for (const std::uint64_t seed : sim::Seeds::scaled(1)) {
      put_files(disk, start);
      left.merge(PowerCuts(disk, seed).during([&] { EXPECT_EQ(run(), ""); }));
    }
    EXPECT_GT(left.size(), 20U);
    const Files new_log = read_files_in(folder);
    for (const Files& files : left) {
      put_files(disk, files);
      if (const Files found = read_files_in(folder); found != old_log) {
        EXPECT_EQ(found.size(), new_log.size());
        EXPECT_EQ(read_log(folder).end, plan.end);
        EXPECT_EQ(heard_epoch(folder), plan.epoch);
      } else if (old_log.empty()) {
        EXPECT_FALSE(read_meta(directory)) << "the node could vote with an empty log";
      }
      EXPECT_TRUE(old_log.empty() || keeps(old_log));
      const Plan first = plan;
      ASSERT_EQ(run(), "");
      expect_recovered(newest);
      plan = first;
      if (HasFailure()) return;
    }
    check_success_is_durable(start, newest);
  }

  // A killed command leaves changes that the next one can see, although they are not on the disk yet.
  void check_success_is_durable(const Files& start, const ModelLog& newest) {
    bool was_killed = true;
    for (int sync = 1; was_killed && !HasFailure(); ++sync) {
      SCOPED_TRACE("killed before sync " + std::to_string(sync));
      put_files(disk, start);
      PowerCuts cuts(disk, 1);
      was_killed = cuts.kill_before_sync(sync, [&] { recover(); });
      if (was_killed) cuts.kill_before_sync(INT32_MAX, [&] { recover(); });
      for (const Files& files : cuts.now()) {
        put_files(disk, files);
        expect_recovered(newest);
      }
    }
  }

  const TemporaryFolder temporary;
  const fs::path disk = temporary.path_of("disk"), directory = disk / "new/metadata";
  const config::ServerConfig settings =
      config::read_server_config({{"process.roles", "controller"},
                                  {"node.id", std::to_string(model_voter.value)},
                                  {"listeners", "CONTROLLER://127.0.0.1:9093"},
                                  {"controller.listener.names", "CONTROLLER"},
                                  {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
                                  {"log.dirs", directory.string() + "," + (disk / "second").string()}})
          .value();
  RecoverOptions options;
  std::vector<BrokerAnswer> answers;
  Plan plan;
};

TEST_F(RecoverTest, PowerCutOnAnEmptyDisk) {
  const ModelLog log = ModelLog().add_topics(15);
  add_copy(log, NodeId{1});
  check_power_cuts(log);
}

TEST_F(RecoverTest, PowerCutWhileASurvivorBecomesTheOnlyVoter) {
  ModelLog log;
  log.add_topics(5).write(directory, model_voter);
  const fs::path copy = add_copy(log.elect().add_topics(10), NodeId{1}) / log::partition_directory_name;
  write_whole(copy / log::snapshot_file_name(log.snapshot_id(log.end())), as_bytes(log.snapshot(log.end())));
  options.standalone = true;
  check_power_cuts(log);
}

TEST_F(RecoverTest, RestoresAClusterWithAnEmptyId) {
  const ModelLog log = ModelLog().add_topics(2);
  add_copy(log, NodeId{1}, "");
  ASSERT_EQ(run(), "");
  EXPECT_EQ(read_meta(directory).value().cluster_id, "");
  options.copies.clear();
  EXPECT_EQ(run(), "");
  expect_recovered(log);
}

TEST_F(RecoverTest, AnEmptyIdIsNotTheIdOfAnyOtherCluster) {
  add_copy(ModelLog(), NodeId{1}, "");
  add_copy(ModelLog(), NodeId{2});
  EXPECT_TRUE(run().contains("expected the cluster id \"\" as in"));
  std::ranges::reverse(options.copies);
  EXPECT_TRUE(run().contains("found \"\""));
}

TEST_F(RecoverTest, ABackupThatHasLostItsIdHasNoEmptyOne) {
  add_backup(ModelLog());
  write_whole(fs::path(options.copies[0]) / backup_properties_name, as_bytes("version=1\ncluster.id="));
  EXPECT_TRUE(run().contains("expected version=1 and a cluster.id"));
}

// Java's leader has sent five records to a node that then stopped. The next leader had only the first of them.
class RecoverTailTest : public RecoverTest {
 protected:
  const ModelLog with_tail = ModelLog().add_topics(5);
  const Offset fork{with_tail.end().value - 4};
  const ModelLog elected = ModelLog(with_tail).elect(fork).add_topics(1);
};

TEST_F(RecoverTailTest, TheTailIsKeptIfNoLeaderHasReplacedIt) {
  add_copy(with_tail, NodeId{1});
  add_backup(ModelLog().add_topics(1));
  answers = {{NodeId{1}, fork, "one:9092", ""}, {NodeId{2}, fork, "two:9092", ""}};
  options.without_brokers.clear();
  ASSERT_EQ(run(), "");
  expect_recovered(with_tail);
}

TEST_F(RecoverTailTest, ALongerCopyYieldsToTheLeaderThatAnotherBrokerHasFollowed) {
  add_copy(with_tail, NodeId{1});
  add_copy(elected, NodeId{2});
  options.without_brokers.clear();
  ASSERT_EQ(run(), "");
  expect_recovered(elected);
  EXPECT_TRUE(warns("ends with 4 records"));
  EXPECT_EQ(run(), "") << "the command can be repeated";
}

TEST_F(RecoverTailTest, AReplacedLeaderYieldsToTheBackup) {
  with_tail.write(directory, model_voter);
  add_backup(elected);
  ASSERT_EQ(run(), "");
  expect_recovered(elected);
}

TEST_F(RecoverTailTest, ControllersAloneMayHaveRunOnOldDisks) {
  add_copy(with_tail, NodeId{1});
  add_copy(ModelLog().add_topics(1), NodeId{2});
  elected.write(directory, model_voter);
  EXPECT_TRUE(run().contains("different histories"));
  options.ignore_own_log = true;
  ASSERT_EQ(run(), "");
  expect_recovered(with_tail);
}

TEST_F(RecoverTailTest, ABackupHasOnlyCommittedRecords) {
  add_backup(with_tail);
  add_copy(elected, NodeId{2});
  EXPECT_TRUE(run().contains("different histories"));
}

TEST_F(RecoverTailTest, ASnapshotHasOnlyCommittedRecords) {
  const Offset end{fork.value + 1};
  const fs::path folder = add_copy(with_tail, NodeId{1}) / log::partition_directory_name;
  write_whole(folder / log::snapshot_file_name(with_tail.snapshot_id(end)), as_bytes(with_tail.snapshot(end)));
  add_copy(elected, NodeId{2});
  EXPECT_TRUE(run().contains("different histories"));
}

TEST_F(RecoverTailTest, NoLeaderWritesForLongWithoutACommit) {
  ModelLog(with_tail).add_topics(1, 11'000).write(directory, model_voter);
  add_backup(elected);
  EXPECT_TRUE(run().contains("different histories"));
}

TEST_F(RecoverTailTest, ABrokerAppliesOnlyCommittedRecords) {
  add_copy(with_tail, NodeId{1});
  add_copy(elected, NodeId{2});
  answers = {{NodeId{1}, Offset{fork.value + 1}, "one:9092", ""}};
  EXPECT_TRUE(run().contains("different histories"));
  answers[0].end = fork;
  EXPECT_EQ(run(), "");
}

TEST_F(RecoverTailTest, NoElectionGivesTwoLogsTheSameEpoch) {
  add_copy(ModelLog(with_tail).elect(), NodeId{1});
  add_copy(ModelLog(elected).add_topics(9), NodeId{2});
  EXPECT_TRUE(run().contains("different histories"));
}

}  // namespace
}  // namespace hayward::tools::recovery
