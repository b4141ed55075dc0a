// Counters of the server since its start, for `hayward status` and for tests.
// Owner: the Server. Runs on the shard of the server.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace hayward::net {

enum class CloseReason : std::uint8_t {
  peer_closed,      // the client closed or reset the connection
  io_error,         // any other error while receiving or sending
  unread_response,  // the memory of a response is needed for others
  bad_frame_size,   // zero, negative, or the beginning of another protocol
  frame_too_large,  // above socket.request.max.bytes
  malformed_header,
  unknown_api,
  unsupported_version,
  refused_request,  // the node refused the request, for example because its body is malformed
  idle,             // for longer than connections.max.idle.ms
  too_many_from_address,
  too_many_connections,
  connects_too_often,  // the client's address has exceeded its quota connection_creation_rate
  out_of_buffer_room,  // the limit ServerConfig::buffered_bytes_max is reached
  stopping,
  tls_error,     // the handshake failed, or the client sent bytes that are not TLS
  no_user_name,  // the mapping rules give no name for the client's certificate or Kerberos ticket
  login_failed,  // by SASL
  count_,
};
inline constexpr std::size_t close_reason_count = static_cast<std::size_t>(CloseReason::count_);

// Returns a few words for a log line.
const char* to_text(CloseReason reason);

struct Stats {
  std::uint64_t accepted = 0;
  std::uint64_t requests = 0;  // passed to the node
  std::uint64_t replies = 0;   // responses to these requests; counted when the kernel has taken the last byte
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  std::uint64_t receive_pauses = 0;  // number of times a connection stopped reading because too many bytes were stored
  std::uint64_t partial_sends = 0;
  std::array<std::uint64_t, close_reason_count> closed{};  // by reason
  std::uint64_t connections = 0;                           // open now
  std::uint64_t buffered_bytes = 0;  // received bytes that are stored now, because their requests are not handled yet

  std::uint64_t closed_for(CloseReason reason) const { return closed[static_cast<std::size_t>(reason)]; }
};

}  // namespace hayward::net
