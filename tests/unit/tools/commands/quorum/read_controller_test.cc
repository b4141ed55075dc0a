// `hayward quorum add --config` finds the addresses of a controller in its server.properties.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/unit/temporary_folder.h"
#include "tools/commands/quorum/change_voters.h"

namespace hayward::tools {
namespace {

TEST(ReadController, AdvertisedListenersReplaceListenersWithTheSameName) {
  const TemporaryFolder temporary;
  const std::filesystem::path folder = temporary.path();
  std::ofstream(folder / "meta.properties")
      << "version=1\ncluster.id=c\nnode.id=3\ndirectory.id=dirDirDirDirDirDir011Q\n";
  std::ofstream(folder / "server.properties") << "node.id=3\nlog.dirs=" << folder.string()
                                              << "\nlisteners=CONTROLLER://h:9093,SECURE://:9094,PLAINTEXT://:9092"
                                                 "\nadvertised.listeners=SECURE://outside:9094"
                                                 "\ncontroller.listener.names=controller, SECURE\n";
  const auto voter = read_controller((folder / "server.properties").string());
  ASSERT_EQ(voter.endpoints.size(), 2u);
  EXPECT_EQ(voter.endpoints[0].host, "h");
  EXPECT_EQ(voter.endpoints[1].host, "outside");
}

}  // namespace
}  // namespace hayward::tools
