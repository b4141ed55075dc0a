// The options of the JVM in the environment of the process.
#include "tools/server/config/security/jvm_options.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "tests/unit/temporary_folder.h"
#include "tools/server/config/security/jvm_security.h"

namespace hayward::config {
namespace {

TEST(JvmOptions, LaterVariablesWinAndOnlyTheJvmKnowsQuotes) {
  setenv("JAVA_TOOL_OPTIONS", "-Da=1 -Db='x y' -Dc=1 -Dflag", 1);
  setenv("KAFKA_JMX_OPTS", "-Da=\"2\" -Dc=2", 1);
  setenv("_JAVA_OPTIONS", "-Dc==3", 1);
  const JvmOptions options = JvmOptions::of_process();
  for (const char* name : {"JAVA_TOOL_OPTIONS", "KAFKA_JMX_OPTS", "_JAVA_OPTIONS"}) unsetenv(name);
  EXPECT_EQ(options.find("a"), "\"2\"");
  EXPECT_EQ(options.find("b"), "x y");
  EXPECT_EQ(options.find("c"), "=3");
  EXPECT_EQ(options.find("flag"), "");
  EXPECT_EQ(options.find("other"), std::nullopt);
  EXPECT_EQ(options.properties.at("a").source, "KAFKA_JMX_OPTS");
}

TEST(JvmOptions, ACryptoPolicyCanOnlyRaiseTheSizeOfDhKeys) {
  const TemporaryFolder folder;
  const std::string path = folder.path_of("policy");
  setenv("KAFKA_OPTS", ("-Djava.security.properties=" + path).c_str(), 1);
  for (const auto& [given, used] : {std::pair{1024, 2048}, {2048, 2048}, {3072, 3072}}) {
    std::ofstream(path) << "jdk.tls.ephemeralDHKeySize=" << given;
    EXPECT_EQ(JvmSecurity::of_process().tls_rules("server").dh_bits, used);
  }
  unsetenv("KAFKA_OPTS");
}

}  // namespace
}  // namespace hayward::config
