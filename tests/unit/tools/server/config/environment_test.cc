// Settings from environment variables, as in the container image apache/kafka.
#include "tools/server/config/environment.h"

#include <gtest/gtest.h>

namespace hayward::config {
namespace {

TEST(SettingOfVariable, TranslatesTheNameAndKeepsTheValue) {
  EXPECT_EQ(setting_of_variable("KAFKA_NODE_ID=1"), "node.id=1");
  EXPECT_EQ(setting_of_variable("KAFKA_CONTROLLER_QUORUM_VOTERS=1@A_b:9=3"), "controller.quorum.voters=1@A_b:9=3");
  EXPECT_EQ(setting_of_variable("KAFKA_LISTENER_NAME_CONTROLPLANE___9090_SSL_KEYSTORE_TYPE=PEM"),
            "listener.name.controlplane-9090.ssl.keystore.type=PEM");
  EXPECT_EQ(setting_of_variable("KAFKA_A__B=c"), "a_b=c");
  EXPECT_EQ(setting_of_variable("KAFKA_LOG_DIRS="), "log.dirs=");
}

TEST(SettingOfVariable, IgnoresOtherVariables) {
  for (const char* variable : {"PATH=/bin", "CLUSTER_ID=x", "KAFKA_HEAP_OPTS=-Xmx1g", "KAFKA_JMX_OPTS=x",
                               "KAFKA_OPTS=x", "KAFKA_LOG4J_LOGGERS=x", "KAFKA_VERSION=4.3", "KAFKA_NODE_ID", ""}) {
    EXPECT_EQ(setting_of_variable(variable), "") << variable;
  }
}

}  // namespace
}  // namespace hayward::config
