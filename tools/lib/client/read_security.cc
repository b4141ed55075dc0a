#include "tools/lib/client/read_security.h"

#include <optional>
#include <utility>

#include "tools/server/config/security/jaas_of_process.h"
#include "tools/server/config/security/jvm_checks.h"
#include "tools/server/config/text.h"

namespace hayward::tools {
namespace {

using config::ConnectionSecurity;
using config::SecurityProtocol;
using config::trim;

constexpr std::string_view client = config::listener_of_tools;

std::string value_of(const Properties& properties, const std::string& key, std::string_view absent) {
  const auto at = properties.find(key);
  return std::string(at == properties.end() ? absent : trim(at->second));
}

std::optional<SecurityProtocol> find_protocol(std::string_view name) {
  for (const auto protocol : {SecurityProtocol::plaintext, SecurityProtocol::ssl, SecurityProtocol::sasl_plaintext,
                              SecurityProtocol::sasl_ssl}) {
    if (config::upper(name) == config::name_of(protocol)) return protocol;
  }
  return std::nullopt;
}

std::expected<ConnectionSecurity, std::string> read_controller(const Properties& properties) {
  const auto names = config::split_list(config::upper(value_of(properties, "controller.listener.names", "")));
  if (names.empty()) return std::unexpected("controller.listener.names: expected the name of a listener, found none");
  std::vector<std::string> faults;
  config::SecuritySettings security =
      config::read_security_settings(properties, {names.front()}, faults, config::Purpose::connect);
  if (!faults.empty()) return std::unexpected(faults.front());
  return std::move(security.outgoing);
}

// Adds the login settings of a client's file again, with the prefix of a listener and a SASL mechanism. The functions
// that read server.properties find these settings only with this prefix.
Properties with_listener_prefixes(Properties properties, const std::string& mechanism) {
  const std::string prefix = config::listener_prefix(client) + config::lower(mechanism) + ".";
  for (const char* key : {"sasl.jaas.config", "sasl.login.callback.handler.class", "sasl.login.class"}) {
    if (const auto at = properties.find(key); at != properties.end()) properties[prefix + key] = at->second;
  }
  return properties;
}

// Error texts must name the settings as the client's file has them.
std::string without_listener_prefix(std::string text, const std::string& mechanism) {
  const std::string prefix = config::listener_prefix(client) + config::lower(mechanism) + ".";
  for (auto at = text.find(prefix); at != std::string::npos; at = text.find(prefix)) text.erase(at, prefix.size());
  return text;
}

std::expected<ConnectionSecurity, std::string> read_client(const Properties& properties) {
  const std::string name = value_of(properties, "security.protocol", "PLAINTEXT");
  const auto protocol = find_protocol(name);
  if (!protocol) {
    return std::unexpected("security.protocol: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, found \"" + name +
                           "\"");
  }
  ConnectionSecurity security;
  security.listener = client;
  security.protocol = *protocol;
  if (config::uses_tls(*protocol)) {
    auto tls = config::read_tls_settings(config::ListenerValues(properties, client), config::uses_sasl(*protocol));
    if (!tls) return std::unexpected(tls.error());
    security.tls = std::move(*tls);
  }
  if (config::uses_sasl(*protocol)) {
    const std::string mechanism = value_of(properties, "sasl.mechanism", "GSSAPI");
    const Properties prefixed = with_listener_prefixes(properties, mechanism);
    auto login = config::read_sasl_login(config::ListenerValues(prefixed, client), client, mechanism);
    if (!login) return std::unexpected(without_listener_prefix(login.error(), mechanism));
    security.sasl = std::move(*login);
  }
  return security;
}

// Kafka's tools read security.protocol also from the file of a server. Here it counts unless the file describes the
// connection to the controllers.
std::expected<ConnectionSecurity, std::string> read_controller_or_client(const Properties& properties) {
  if (!properties.contains("process.roles")) return read_client(properties);
  auto security = read_controller(properties);
  if (security || !properties.contains("security.protocol")) return security;
  return read_client(properties);
}

}  // namespace

std::expected<ConnectionSecurity, std::string> read_client_security(const Properties& properties) {
  auto security = read_controller_or_client(properties);
  if (!security) return security;
  std::vector<std::string> faults;
  std::vector<std::string> notes;
  config::check_jvm_options(properties, {{}, *security, {}}, faults, notes);
  if (!faults.empty()) return std::unexpected(faults.front());
  return security;
}

}  // namespace hayward::tools
