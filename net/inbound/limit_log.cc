// See limit_log.h.
#include "net/inbound/limit_log.h"

#include <utility>

#include "net/system/address.h"
#include "schemas/messages/api_keys.h"
#include "schemas/runtime/assert.h"

namespace hayward::net {

LimitText text_of(Limit limit) {
  constexpr std::string_view split = "send fewer items in each request";
  constexpr std::string_view http_cure = "look for HTTP clients that keep their connections open";
  switch (limit) {
    case Limit::open_files:
      return {"open_files", "clients have all the descriptors that the process can spare, so new ones wait",
              "raise the limit of open files (ulimit -n, or LimitNOFILE of systemd)"};
    case Limit::connections: return {"connections", "new clients wait", "raise max.connections"};
    case Limit::listener_connections:
      return {"listener_connections", "new clients wait", "raise listener.name.NAME.max.connections"};
    case Limit::address_connections:
      return {"address_connections", "further connections from this address are closed",
              "raise max.connections.per.ip, or add the address to max.connections.per.ip.overrides"};
    case Limit::connection_rate: return {"connection_rate", "new clients wait", "raise max.connection.creation.rate"};
    case Limit::listener_connection_rate:
      return {"listener_connection_rate", "new clients wait", "raise listener.name.NAME.max.connection.creation.rate"};
    case Limit::address_connection_rate:
      return {"address_connection_rate", "new connections from this address are closed",
              "raise its quota connection_creation_rate with kafka-configs.sh --entity-type ips"};
    case Limit::waiting_connections:
      return {"waiting_connections", "too many clients wait for another limit, so some of them are disconnected",
              "raise the limit that an earlier line names"};
    case Limit::system_resources:
      return {"system_resources", "the system cannot accept a connection, so new clients wait",
              "check the machine's free memory and open files (fs.file-max)"};
    case Limit::handshake_time:
      return {"handshake_time", "a client that was silent during its TLS handshake or login is disconnected",
              "check the client, or raise connections.max.idle.ms"};
    case Limit::handshake_queue:
      return {"handshake_queue", "clients give up while they wait for their TLS handshake or login",
              "give the process more CPU time, and raise hayward.shards"};
    case Limit::login_size:
      return {"login_size", "a client that sends a larger request before its login is disconnected",
              "check that the client uses this listener's protocol, or raise sasl.server.max.receive.size"};
    case Limit::login_memory:
      return {"login_memory", "clients with a large unfinished login are disconnected",
              "check these clients, or raise queued.max.request.bytes and the memory of the cgroup"};
    case Limit::idle_time:
      return {"idle_time", "idle connections are closed", "raise connections.max.idle.ms if clients cannot reconnect"};
    case Limit::frame_size:
      return {"frame_size", "a client that announces a larger request is disconnected",
              "check that the client uses this listener's protocol, or raise socket.request.max.bytes"};
    case Limit::request_memory:
      return {"request_memory", "clients with a large unfinished request are disconnected",
              "check these clients, or raise queued.max.request.bytes and the memory of the cgroup"};
    case Limit::response_memory:
      return {"response_memory", "a replica that does not read its response is disconnected, as others need the memory",
              "check this replica and its network"};
    case Limit::request_size:
      return {"request_size", "a request above 9 MiB (configs: 32 MiB), or one that needs too much memory, is refused",
              split};
    case Limit::request_items: return {"request_items", "a request that lists too many items is refused", split};
    case Limit::records:
      return {"records", "a change of more than 10,000 records or 8 MiB is refused, as in Kafka", split};
    case Limit::response_size: return {"response_size", "a request whose response exceeds 32 MiB is refused", split};
    case Limit::long_requests:
      return {"long_requests", "64 MiB of long requests wait, so clients with further ones are disconnected",
              "send fewer large requests at the same time"};
    case Limit::registration_items:
      return {"registration_items", "a registration with over 1,000 listeners, features or directories is refused",
              "give this node fewer of them"};
    case Limit::mutation_rate:
      return {"mutation_rate", "a client must wait before it creates or deletes more partitions",
              "raise its quota controller_mutation_rate with kafka-configs.sh"};
    case Limit::http_connections: return {"http_connections", "new HTTP clients wait", http_cure};
    case Limit::http_address_connections:
      return {"http_address_connections", "further HTTP connections from this address are closed", http_cure};
    case Limit::http_time: return {"http_time", "an HTTP connection is closed after 20 s", http_cure};
    case Limit::count_: break;
  }
  return {};
}

LimitLog::LimitLog(LogLine log) : log_(std::move(log)) {}

void LimitLog::reached(Limit limit, std::int64_t now_ns, std::string_view where) {
  HAYWARD_ASSERT(limit < Limit::count_, "the limit exists");
  Entry& entry = entries_[static_cast<std::size_t>(limit)];
  ++entry.count;
  if (entry.episode_ends_ns.exchange(now_ns + quiet_ns) > now_ns || !log_) return;
  const LimitText text = text_of(limit);
  std::string line = "reached the limit ";
  line.append(text.name).append(" (").append(where).append("): ").append(text.effect).append("; ").append(text.cure);
  // Every healthy cluster has idle connections, and their clients connect again when they need to.
  log_(limit == Limit::idle_time ? core::LogLevel::debug : core::LogLevel::warn, std::move(line));
}

void LimitLog::reached(Limit limit, std::int64_t now_ns, const core::ClientAddress& client) {
  reached(limit, now_ns, "client " + to_text(client));
}

void LimitLog::reached(const core::ReachedLimit& refusal, std::int64_t now_ns) {
  const messages::ApiInfo* api = messages::find_api(refusal.api_key);
  const std::string request(api == nullptr ? "a request" : api->name);
  reached(refusal.limit, now_ns, request + " of client " + to_text(refusal.client));
}

}  // namespace hayward::net
