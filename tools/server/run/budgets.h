// Divides what the system gives to the process. Clients get only what is left after the controller's own needs: a log
// that cannot open its next segment ends the process, and so does a cgroup that runs out of memory.
// Runs at start-up.
#pragma once

#include <cstddef>
#include <cstdint>

#include "net/inbound/server.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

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
