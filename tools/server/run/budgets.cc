// Divides what the system gives to the process. Clients get only what is left after the controller's own needs: a log
// that cannot open its next segment ends the process, and so does a cgroup that runs out of memory.
// Runs at start-up.
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <string>

#include "engine/base/counted.h"
#include "engine/host/ring/transfer.h"
#include "log/store/options.h"
#include "net/inbound/admission.h"
#include "tools/server/config/security/listener_values.h"
#include "tools/server/monitor/http_settings.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/run/cgroup.h"
#include "tools/server/run/prepared_net.h"
#include "tools/server/run/shard_count.h"

namespace hayward::tools {
namespace {

// The lock, the flush mark, two segments with their indexes, snapshots, small files and their directory.
constexpr int descriptors_of_log = 20 + log::max_files_for_replicas;
// Other controllers, name servers, identity providers, key stores, systemd, and events for threads.
constexpr int descriptors_of_services = 60;
// A broker needs its own connections more than the controller needs a watch connection to it. So a low limit allows
// only the fewest watch connections, and a higher one gives them a share of the rest.
constexpr int fewest_watch_connections = 16;
constexpr int low_limit = 1024;
constexpr int descriptors_per_watch_connection = 8;
constexpr int most_probes = 64;          // each can need a thread for its name
constexpr int descriptors_of_shard = 4;  // with its thread for handshakes
constexpr int descriptors_of_listener = 1 + ring::max_accepts_at_once;
constexpr int fewest_clients = 32;

// Includes the descriptors that the process has inherited.
int open_descriptors() {
  std::error_code error;
  return static_cast<int>(std::distance(std::filesystem::directory_iterator("/proc/self/fd", error), {}));
}

}  // namespace

SocketBudget socket_budget(const config::ServerConfig& config, const net::LogLine& log_line) {
  const std::int32_t limit = descriptor_limit();
  const auto http = read_http_settings(config.node.static_configs);
  const int watch_connections =
      fewest_watch_connections + std::max(limit - low_limit, 0) / descriptors_per_watch_connection;
  const int probes = std::min(watch_connections / 2, most_probes);
  const int reserved = open_descriptors() + descriptors_of_log + descriptors_of_services + watch_connections + probes +
                       descriptors_of_shard * shard_count(config.shards) +
                       descriptors_of_listener * static_cast<int>(config.net.listeners.size()) +
                       static_cast<int>(net::Admission::max_waiting) +
                       (http && http->has_value() ? max_http_connections(limit) : 0);
  const std::int32_t clients = std::max(limit - reserved, fewest_clients);
  const std::string subject = "the limit of " + counted(limit, "open file") + " ";
  log_line(core::LogLevel::info, subject + "allows " + counted(clients, "connection"));
  if (limit - reserved < fewest_clients) {
    log_line(core::LogLevel::warn,
             subject + "is too low to keep enough of them for the log; raise it to 1024 or more (ulimit -n)");
  }
  return {clients, static_cast<std::size_t>(watch_connections), static_cast<std::size_t>(probes)};
}

void limit_request_memory(const config::ServerConfig& config, net::ServerConfig& server, const net::LogLine& log_line) {
  constexpr std::size_t megabyte = 1 << 20;
  // A growing buffer is copied, and the allocator keeps freed memory for a while. So the process needs a multiple.
  std::int64_t allowed = read_cgroup_limits().memory_bytes / 8;
  const std::int64_t queued =
      config::ListenerValues(config.node.static_configs, "").integer("queued.max.request.bytes");
  if (queued > 0) allowed = std::min(allowed, queued);
  const auto largest = static_cast<std::size_t>(std::min(server.request_max_bytes, server.kept_request_bytes));
  // One third is left for the two rooms of spare_bytes().
  server.buffered_bytes_max =
      std::clamp(static_cast<std::size_t>(allowed / 3 * 2), largest + megabyte, server.buffered_bytes_max);
  // With little memory, a long IncrementalAlterConfigs is refused, and does not raise the limit.
  server.kept_config_request_bytes = static_cast<std::int32_t>(
      std::min(static_cast<std::size_t>(server.kept_config_request_bytes), server.buffered_bytes_max - megabyte));
  server.buffered_on_all_shards = std::make_shared<std::atomic<std::uint64_t>>(0);
  const std::size_t all = server.buffered_bytes_max + 2 * server.spare_bytes();
  log_line(core::LogLevel::info,
           "unfinished requests may take " + std::to_string((all + megabyte / 2) / megabyte) + " MiB of memory");
}

}  // namespace hayward::tools
