// Settings that name Java classes. Hayward cannot run the operator's own Java classes. So it must refuse to start, or
// at least write a note about the setting.
#include "tools/server/config/security/plugins.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <set>

#include "engine/core/control/configs/broker_configs.h"
#include "tests/unit/temporary_folder.h"
#include "tools/server/config/kafka_keys.h"
#include "tools/server/config/server_config.h"

namespace hayward::config {
namespace {

constexpr const char* kafka = "org.apache.kafka.common.security.oauthbearer.";
constexpr const char* listener = "listener.name.controller.";
constexpr const char* listener_and_mechanism = "listener.name.controller.oauthbearer.";

// The settings of a controller that uses TLS and an identity provider. With them, most settings for plugins have an
// effect.
Properties secure() {
  const std::string prefix = listener_and_mechanism;
  return {{"process.roles", "controller"},
          {"node.id", "3000"},
          {"controller.listener.names", "CONTROLLER"},
          {"listeners", "CONTROLLER://127.0.0.1:9093"},
          {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
          {"log.dirs", "/data"},
          {"listener.security.protocol.map", "CONTROLLER:SASL_SSL"},
          {"sasl.enabled.mechanisms", "OAUTHBEARER"},
          {"sasl.mechanism.controller.protocol", "OAUTHBEARER"},
          {prefix + "sasl.jaas.config", std::string(kafka) + "OAuthBearerLoginModule required;"},
          {prefix + "sasl.login.callback.handler.class", std::string(kafka) + "OAuthBearerLoginCallbackHandler"},
          {prefix + "sasl.server.callback.handler.class", std::string(kafka) + "OAuthBearerValidatorCallbackHandler"},
          {"sasl.oauthbearer.token.endpoint.url", "https://idp/token"},
          {"sasl.oauthbearer.jwks.endpoint.url", "https://idp/keys"},
          {"sasl.oauthbearer.expected.audience", "kafka"},
          {"sasl.oauthbearer.expected.issuer", "https://idp"}};
}

// Adds one setting to those of secure(). Returns the only error, or "" if the controller can start with them.
std::string fault_with(const std::string& name, const std::string& value) {
  Properties properties = secure();
  properties[name] = value;
  const auto config = read_server_config(properties);
  if (config) return "";
  EXPECT_EQ(config.error().size(), 1u) << name;
  return config.error()[0];
}

bool names_java_code(const core::BrokerKey& key) {
  return key.type == core::ConfigType::class_name || key.name.contains(".class") || key.name.ends_with(".reporters") ||
         key.name == "security.providers" || key.name == "ssl.trustmanager.algorithm";
}

TEST(Plugins, CustomClassesStopTheStartOrAreReported) {
  // A controller can run without these plugins. It then reports fewer metrics, or limits clients by Kafka's own rules.
  const std::set<std::string_view> dispensable = {"client.quota.callback.class", "kafka.metrics.reporters",
                                                  "metric.reporters"};
  int keys = 0;
  for (const core::BrokerKey& key : core::broker_config_keys()) {
    if (!names_java_code(key)) continue;
    ++keys;
    for (const char* own : {"com.acme.Own", "io.confluent.metrics.reporter.ConfluentMetricsReporter"}) {
      bool stops_start = false;
      for (const std::string prefix : {"", listener, listener_and_mechanism}) {
        const std::string name = prefix + std::string(key.name);
        Properties properties = secure();
        properties[name] = own;
        const auto config = read_server_config(properties);
        stops_start |= !config;
        const auto& lines = config ? config->notes : config.error();
        EXPECT_TRUE(std::ranges::any_of(lines, [&](const std::string& line) { return line.contains(key.name); }))
            << name;
      }
      const bool is_dispensable = dispensable.contains(key.name) || find_key(key.name)->use == Use::broker;
      EXPECT_EQ(stops_start, !is_dispensable) << key.name << "=" << own;
    }
  }
  EXPECT_GT(keys, 20);
}

TEST(Plugins, SupportedClassesAreAccepted) {
  const std::string validator = "sasl.oauthbearer.jwt.validator.class",
                    retriever = "sasl.oauthbearer.jwt.retriever.class";
  EXPECT_EQ(fault_with(validator, std::string(kafka) + "DefaultJwtValidator"), "");
  EXPECT_EQ(fault_with(listener + validator, std::string(kafka) + "BrokerJwtValidator"), "");
  EXPECT_EQ(fault_with(retriever, std::string(kafka) + "ClientCredentialsJwtRetriever"), "");
  EXPECT_EQ(fault_with("principal.builder.class", "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder"), "");
}

TEST(Plugins, KafkasClassesThatHaywardDoesNotSupportAreRefused) {
  EXPECT_TRUE(fault_with("sasl.oauthbearer.jwt.retriever.class", std::string(kafka) + "JwtBearerJwtRetriever")
                  .contains("sasl.oauthbearer.jwt.retriever.class"));
  EXPECT_TRUE(fault_with("sasl.oauthbearer.assertion.file", "/token").contains("sasl.oauthbearer.assertion.file"));
  EXPECT_TRUE(fault_with("sasl.oauthbearer.jwt.validator.class", std::string(kafka) + "ClientJwtValidator")
                  .contains("does not verify signatures"));
}

TEST(Plugins, CustomClassesHaveNoEffectOnAPlaintextListener) {
  Properties properties = secure();
  properties["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT";
  for (const char* key : {"ssl.engine.factory.class", "security.providers", "sasl.oauthbearer.jwt.validator.class"})
    properties[key] = "com.acme.Own";
  EXPECT_TRUE(read_server_config(properties).has_value());
}

TEST(Plugins, CustomLoginModulesInAJaasFileStopTheStart) {
  const TemporaryFolder folder;
  const std::string path = folder.path_of("plugins.conf");
  std::ofstream(path) << "KafkaServer { " << kafka << "OAuthBearerLoginModule required; com.acme.Own required; };";
  setenv("KAFKA_OPTS", ("-Djava.security.auth.login.config=" + path).c_str(), 1);
  Properties properties = secure();
  properties.erase(std::string(listener_and_mechanism) + "sasl.jaas.config");
  const auto config = read_server_config(properties);
  unsetenv("KAFKA_OPTS");
  ASSERT_FALSE(config.has_value());
  EXPECT_EQ(config.error()[0], "listener CONTROLLER: No LoginModule found for com.acme.Own");
}

}  // namespace
}  // namespace hayward::config
