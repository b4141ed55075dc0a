// Every limit of the process that can turn a client away or make it wait. Code that enforces such a limit reports it to
// net/inbound/limit_log.h, which counts it, and names it in the log together with its cure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "engine/core/types.h"

namespace hayward::core {

enum class Limit : std::uint8_t {
  // New connections.
  open_files,
  connections,
  listener_connections,
  address_connections,
  connection_rate,
  listener_connection_rate,
  address_connection_rate,
  waiting_connections,
  system_resources,
  // Handshakes and logins.
  handshake_time,
  handshake_queue,
  login_size,
  login_memory,
  // Open connections.
  idle_time,
  frame_size,
  request_memory,
  response_memory,
  // Requests.
  request_size,
  request_items,
  records,
  response_size,
  long_requests,
  registration_items,
  mutation_rate,
  // The HTTP server.
  http_connections,
  http_address_connections,
  http_time,
  count_,
};
inline constexpr std::size_t limit_count = static_cast<std::size_t>(Limit::count_);

// A request that the controller has refused because of a limit.
struct ReachedLimit {
  Limit limit;
  std::int16_t api_key;
  ClientAddress client;
};

}  // namespace hayward::core
