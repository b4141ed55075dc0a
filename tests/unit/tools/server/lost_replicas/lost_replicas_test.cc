// The volume of a combined node is empty, but has its old directory id. The node reports the loss, and the controller's
// real handlers then keep the empty replica from leading. Events that look similar are not reported.
#include "tools/server/run/lost_replicas.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "engine/core/control/topics/assign_replicas_to_dirs.h"
#include "engine/core/image/emptied_replicas.h"
#include "log/formats/meta_properties.h"
#include "tests/unit/engine/core/control/cluster.h"
#include "tests/unit/temporary_folder.h"

namespace hayward::tools {
namespace {

using core::directory;
using core::TestCluster;
using Directories = std::vector<DirectoryId>;
using Names = std::vector<std::string>;

constexpr NodeId self{1};

class UnusedVolumes : public testing::Test {
 protected:
  UnusedVolumes() { settings.metadata_dir = format("data", 100); }
  std::filesystem::path format(const std::string& name, std::uint64_t id) {
    const std::filesystem::path path = folder.path_of(name);
    std::filesystem::create_directory(path);
    std::ofstream(path / "meta.properties")
        << log::render_meta_properties({.cluster_id = "cluster", .node_id = self, .directory_id = directory(id)});
    settings.broker_dirs.push_back(path);
    return path;
  }
  void add_file(const std::string& name) const { std::ofstream(settings.metadata_dir / name) << ""; }
  void add_folder(const std::string& name) const { std::filesystem::create_directory(settings.metadata_dir / name); }
  Directories unused() const { return find_unused_directories(settings).ids; }

  TemporaryFolder folder;
  config::LogSettings settings;
};

TEST_F(UnusedVolumes, AStartThatEndedBeforeTheBrokerLoadedItsPartitionsIsNoUse) {
  for (const char* name : {"__cluster_metadata-0", "__cluster_metadata-1", "lost+found", "remote-log-index-cache"})
    add_folder(name);
  for (const char* name : {".lock", "recovery-point-offset-checkpoint", "replication-offset-checkpoint"})
    add_file(name);
  EXPECT_EQ(unused(), Directories{directory(100)});
}

TEST_F(UnusedVolumes, ABrokerWithoutReplicasHasUsedItsDirectory) {
  add_file("cleaner-offset-checkpoint");
  EXPECT_EQ(unused(), Directories{});
}

TEST_F(UnusedVolumes, EachDirectoryCountsByItself) {
  add_folder("orders-0");
  format("second", 101);
  settings.broker_dirs.emplace_back(folder.path_of("missing"));
  EXPECT_EQ(unused(), Directories{directory(101)});
  EXPECT_EQ(find_unused_directories(settings).elsewhere, std::set<std::string>{"orders-0"});
}

// The parameter says whether ELR is enabled.
class HiddenLosses : public testing::TestWithParam<bool> {
 protected:
  Names lost() const {
    Names names;
    for (const core::Partition* partition : find_hidden_losses(cluster.image, self, unused))
      names.push_back(cluster.image.topics().topic_of(*partition).name);
    return names;
  }
  messages::AssignReplicasToDirsRequest report() {
    return loss_report(cluster.image, *cluster.image.cluster().broker(self),
                       find_hidden_losses(cluster.image, self, unused), cluster.arena);
  }
  void send(const messages::AssignReplicasToDirsRequest& request) {
    const auto handle = [&](const auto& context, auto& records) {
      return core::assign_replicas_to_dirs(context, request, records);
    };
    EXPECT_EQ(cluster.run(handle).error_code, ErrorCode::none);
  }
  // The node reports the loss. Its broker then registers, reports the directory of its empty logs, and is unfenced.
  void start_empty() {
    auto request = report();
    send(request);
    EXPECT_EQ(lost(), Names{});
    cluster.fence_after_unclean_shutdown(1);
    request.directories[0].id = directory(100);
    send(request);
    cluster.unfence(1);
  }

  TestCluster cluster{{.elr = GetParam()}};
  UnusedDirectories unused{.ids = {directory(100)}, .elsewhere = {}};
};

TEST_P(HiddenLosses, TheLastLeaderIsNotElectedAgain) {
  cluster.add_topic("offline", {.replicas = {1, 2}, .isr = {1}});
  cluster.fence({1});
  start_empty();
  EXPECT_EQ(cluster.partition("offline").leader, no_node);
  EXPECT_TRUE(core::is_placeholder(*cluster.partition("offline").directory_of(self)));
  EXPECT_EQ(lost(), Names{}) << "the next start has nothing to report";
}

TEST_P(HiddenLosses, ADeadPredecessorThatStillLeadsIsReplaced) {
  cluster.add_topic("last", {.replicas = {1, 2}, .isr = {1}});
  cluster.add_topic("shared", {.replicas = {1, 2}, .isr = {1, 2}});
  start_empty();
  EXPECT_EQ(cluster.partition("last").leader, no_node);
  EXPECT_EQ(cluster.partition("shared").leader, NodeId{2});
  EXPECT_EQ(*cluster.partition("shared").directory_of(self), directory(100)) << "it can lead when it has caught up";
}

TEST_P(HiddenLosses, ADeadFollowerCannotBecomeTheLastLeader) {
  cluster.add_topic("followed", {.replicas = {2, 1}, .isr = {2, 1}});
  send(report());
  cluster.fence({2});
  EXPECT_EQ(cluster.partition("followed").leader, no_node);
  cluster.unfence(2);
  EXPECT_EQ(cluster.partition("followed").leader, NodeId{2});
}

TEST_P(HiddenLosses, NothingIsReportedIfNoRecordIsAtRisk) {
  cluster.add_topic("living", {.replicas = {1, 2}, .isr = {1, 2}});
  cluster.add_topic("single", {.replicas = {1}, .isr = {1}});
  cluster.add_topic("moved", {.replicas = {1, 2}, .isr = {1}});
  cluster.add_topic("unreported", {.replicas = {1, 2}, .isr = {1}, .directories = {DirectoryId{}, directory(200)}});
  unused.elsewhere = {"moved-0"};
  cluster.fence({1});
  EXPECT_EQ(lost(), Names{});
}

INSTANTIATE_TEST_SUITE_P(Elr, HiddenLosses, testing::Bool());

TEST(LossReports, AMetadataVersionWithoutDirectoryIdsGetsNone) {
  TestCluster cluster({.metadata_version = 14});
  cluster.add_topic("old", {.replicas = {1, 2}, .isr = {1}});
  EXPECT_TRUE(find_hidden_losses(cluster.image, self, {.ids = {directory(100)}, .elsewhere = {}}).empty());
}

TEST(LossReports, AReportIsNoLongerThanThatOfABroker) {
  TestCluster cluster;
  cluster.add_topic("orders", {.replicas = {1, 2}, .isr = {1}});
  const std::vector<const core::Partition*> lost(30'000, &cluster.partition("orders"));
  const auto request = loss_report(cluster.image, *cluster.image.cluster().broker(self), lost, cluster.arena);
  EXPECT_EQ(request.directories[0].topics.size(), 2250u);
}

}  // namespace
}  // namespace hayward::tools
