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
  const auto fault = [&](const std::string& text) { return std::unexpected(source + " " + path + ": " + text); };
  const auto properties = config::load_properties(path, {});
  if (!properties) return std::unexpected(source + " " + properties.error().front());
  const auto resolved = config::resolve_variables(*properties, config::make_config_provider);
  if (!resolved) return fault(resolved.error());
  const auto settings = read_client_security(resolved->values);
  if (!settings) return fault(settings.error());
  ClientSecurity security;
  if (settings->sasl) {
    auto mechanism = make_client_mechanism(*settings->sasl);
    if (!mechanism) return fault(mechanism.error());
    security.login = std::move(*mechanism);
  }
  if (settings->tls) {
    const auto identity = key_store::load_identity(*settings->tls);
    if (!identity) return fault(identity.error());
    for (const std::string& note : identity->notes) report_error(exit_ok, "warning: " + note);
    auto context = key_store::make_tls_context(*identity, *settings->tls, net::tls::Role::client);
    if (!context) return fault(context.error());
    security.tls = std::move(*context);
  }
  return security;
}

}  // namespace hayward::tools
