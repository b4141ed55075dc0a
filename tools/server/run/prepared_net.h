// Prepares the network before the controller opens its log: reads the certificates and the keys of identity providers,
// and resolves the host names in the settings.
// Owner: the server. Runs at start-up.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/properties.h"
#include "net/inbound/listener.h"
#include "net/inbound/server.h"
#include "tools/server/config/server_config.h"
#include "tools/server/security/key_store/certificates.h"
#include "tools/server/security/sasl/mechanisms.h"

namespace hayward::tools {

struct PreparedNet {
  std::vector<net::ListenerSpec> listeners;
  ListenerSecurities securities;
  net::ServerConfig server;  // complete except for `metrics`
  std::unique_ptr<key_store::Certificates> certificates;
  std::shared_ptr<const net::sasl::ClientMechanism> login;  // for connections to other controllers; null: no SASL
  Properties file_settings;                                 // for read_connection_limits()
  std::int32_t most_clients = 0;                            // what the limit of open files allows
  std::size_t most_watch_connections = 0;                   // likewise
  std::size_t most_probes = 0;
};

// The error is one line.
std::expected<PreparedNet, std::string> prepare_net(const config::ServerConfig& config,
                                                    std::shared_ptr<const net::sasl::LoginStore> logins,
                                                    key_store::Certificates::Log log);

// --- the parts of prepare_net() that are in budgets.cc

// What the limit of open files allows.
struct SocketBudget {
  std::int32_t clients;           // on all listeners together
  std::size_t watch_connections;  // to brokers
  std::size_t probes;             // of late brokers
};
SocketBudget socket_budget(const config::ServerConfig& config, const net::LogLine& log_line);

// Lowers the memory for unfinished requests in `server` to queued.max.request.bytes, and to an eighth of the memory of
// the cgroup. The largest request always fits.
void limit_request_memory(const config::ServerConfig& config, net::ServerConfig& server, const net::LogLine& log_line);

}  // namespace hayward::tools
