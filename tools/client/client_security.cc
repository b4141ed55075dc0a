#include "tools/client/client_security.h"

#include <utility>

#include "tools/client/read_security.h"
#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/server_config.h"
#include "tools/server/process/report_error.h"
#include "tools/server/security/key_store/identity.h"
#include "tools/server/security/key_store/tls_context.h"
#include "tools/server/security/sasl/mechanisms.h"

namespace hayward::tools {

std::expected<ClientSecurity, std::string> load_client_security(const std::string& path, const std::string& source) {
  if (path.empty()) return ClientSecurity{};
  const auto properties = config::load_properties(path, {});
  if (!properties) return std::unexpected(source + " " + properties.error().front());
  auto security = client_security_from(*properties);
  if (!security) return std::unexpected(source + " " + path + ": " + security.error());
  return security;
}

std::expected<ClientSecurity, std::string> client_security_from(const Properties& properties) {
  const auto resolved = config::resolve_variables(properties, config::make_config_provider);
  if (!resolved) return std::unexpected(resolved.error());
  const auto settings = read_client_security(resolved->values);
  if (!settings) return std::unexpected(settings.error());
  ClientSecurity security;
  if (settings->sasl) {
    auto mechanism = make_client_mechanism(*settings->sasl);
    if (!mechanism) return std::unexpected(mechanism.error());
    security.login = std::move(*mechanism);
  }
  if (settings->tls) {
    const auto identity = key_store::load_identity(*settings->tls);
    if (!identity) return std::unexpected(identity.error());
    for (const std::string& note : identity->notes) report_error(exit_ok, "warning: " + note);
    auto context = key_store::make_tls_context(*identity, *settings->tls, net::tls::Role::client);
    if (!context) return std::unexpected(context.error());
    security.tls = std::move(*context);
  }
  return security;
}

}  // namespace hayward::tools
