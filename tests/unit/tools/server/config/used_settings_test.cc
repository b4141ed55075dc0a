// The controller of a combined node reads its file as a pure controller would.
#include "tools/server/config/used_settings.h"

#include <gtest/gtest.h>

#include "tools/server/config/server_config.h"

namespace hayward::config {
namespace {

Properties combined_file(Properties more) {
  more.insert({{"process.roles", "broker,controller"},
               {"node.id", "1"},
               {"controller.listener.names", "CONTROLLER"},
               {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
               {"controller.quorum.voters", "1@127.0.0.1:9093"}});
  return more;
}

TEST(UsedSettings, AKeyOfTheControllerStaysAlsoWithAVariable) {
  for (const char* key : {"super.users", "allow.everyone.if.no.acl.found", "delegation.token.master.key",
                          "zookeeper.metadata.migration.enable", "principal.builder.class", "ssl.client.auth",
                          "sasl.enabled.mechanisms", "listener.name.controller.ssl.protocol", "min.insync.replicas",
                          "hayward.topics.protected", "create.topic.policy.class.name"}) {
    const Properties file =
        combined_file({{"listener.security.protocol.map", "CONTROLLER:SASL_SSL"}, {key, "${env:VALUE}"}});
    EXPECT_TRUE(used_settings(file, Purpose::serve).contains(key)) << key;
  }
}

TEST(UsedSettings, TheBrokersListenersAndPlugInsCauseNoErrorButATypingErrorIsNoted) {
  const auto read = read_server_config(combined_file({{"config.providers", "own"},
                                                      {"config.providers.own.class", "OnlyInJava"},
                                                      {"advertised.listeners", "PLAINTEXT://${own:host}:9092"},
                                                      {"rsm.config.bucket", "b"},
                                                      {"num.partition", "3"}}));
  ASSERT_TRUE(read) << read.error().front();
  EXPECT_EQ(read->net.listeners.size(), 1u);
  const std::string notes = testing::PrintToString(read->notes);
  EXPECT_TRUE(notes.contains("did you mean num.partitions") && !notes.contains("rsm.config")) << notes;
}

TEST(UsedSettings, TheBrokerLocksTheMetadataDirectoryOnlyIfThatHasPartitions) {
  for (const auto& [directory, is_shared] : {std::pair{"/b/", true}, {"/c", false}}) {
    const auto read = read_server_config(combined_file({{"log.dirs", "/a,/b"}, {"metadata.log.dir", directory}}));
    EXPECT_EQ(read.value().log.metadata_dir_has_partitions, is_shared);
  }
}

}  // namespace
}  // namespace hayward::config
