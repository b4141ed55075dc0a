#include "tools/server/config/security/plugins.h"

#include <algorithm>

#include "tools/server/config/security/listener_values.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

struct Plugin {
  std::string_view key;
  std::string_view name;  // an accepted value, without the prefix "org.apache.kafka.common.security."
};
constexpr std::string_view kafka_package = "org.apache.kafka.common.security.";

constexpr Plugin known_plugins[] = {
    {"principal.builder.class", "authenticator.DefaultKafkaPrincipalBuilder"},
    // With this class of Strimzi, users get the same names as with Kafka's own class. Only a login with Strimzi's OAuth
    // classes would lead to other names, and Hayward does not accept those classes.
    {"principal.builder.class", "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder"},
    {"sasl.client.callback.handler.class", "authenticator.SaslClientCallbackHandler"},
    {"sasl.client.callback.handler.class", "kerberos.KerberosClientCallbackHandler"},
    {"sasl.client.callback.handler.class", "oauthbearer.internals.OAuthBearerSaslClientCallbackHandler"},
    {"sasl.login.callback.handler.class", "oauthbearer.OAuthBearerLoginCallbackHandler"},
    {"sasl.login.callback.handler.class", "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler"},
    {"sasl.login.class", "authenticator.DefaultLogin"},
    {"sasl.login.class", "kerberos.KerberosLogin"},
    {"sasl.login.class", "oauthbearer.internals.OAuthBearerRefreshingLogin"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.ClientCredentialsJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.DefaultJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.FileJwtRetriever"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.BrokerJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.ClientJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.DefaultJwtValidator"},
    {"sasl.server.callback.handler.class", "oauthbearer.OAuthBearerValidatorCallbackHandler"},
    {"sasl.server.callback.handler.class",
     "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"},
    {"sasl.server.callback.handler.class", "plain.internals.PlainServerCallbackHandler"},
    {"security.providers", ""},
    {"ssl.engine.factory.class", "ssl.CommonNameLoggingSslEngineFactory"},
    {"ssl.engine.factory.class", "ssl.DefaultSslEngineFactory"},
    {"ssl.trustmanager.algorithm", "PKIX"},
    {"ssl.trustmanager.algorithm", "SunX509"},
};

}  // namespace

std::expected<void, std::string> check_plugin(std::string_view key, const std::optional<std::string>& name) {
  const auto is_known = [&](const Plugin& plugin) {
    return plugin.key == key && (plugin.name == *name || (name->starts_with(kafka_package) &&
                                                          plugin.name == name->substr(kafka_package.size())));
  };
  if (!name || std::ranges::any_of(known_plugins, is_known)) return {};
  return std::unexpected("Invalid value " + *name + " for configuration " + std::string(key) +
                         ": Hayward cannot load Java code, and does not do the work of this class itself. Keep this "
                         "node on Kafka's own controller");
}

std::optional<std::string> find_vendor_classes(const Properties& properties,
                                               const std::vector<std::string>& listeners) {
  std::vector<std::string> keys = {"authorizer.class.name"};
  for (const auto& listener : listeners) {
    const std::string key = "principal.builder.class", prefixed = listener_prefix(listener) + key;
    keys.push_back(properties.contains(prefixed) ? prefixed : key);
  }
  std::string found;
  for (const auto& key : keys) {
    const auto setting = properties.find(key);
    if (setting == properties.end()) continue;
    for (const auto& name : split_list(setting->second))
      if (name.starts_with("io.confluent.")) found += (found.empty() ? "" : ", ") + key + "=" + name;
  }
  if (found.empty()) return std::nullopt;
  return found + ": only Confluent's own controller has these classes. Keep this node on it";
}

}  // namespace hayward::config
