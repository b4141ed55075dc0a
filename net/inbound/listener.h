// Opens the listening sockets at start-up with ordinary system calls. Later, the ring accepts connections on them.
// Owner: the start-up code. The descriptors then belong to the Server.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "engine/host/ring/ring.h"
#include "net/inbound/listener_security.h"

namespace hayward::net {

// One entry of the setting `listeners`.
struct ListenerSpec {
  std::string name;                   // e.g. CONTROLLER
  std::string host;                   // host name or address, without brackets. Empty, "::" or "0.0.0.0": all addresses
  std::uint16_t port = 0;             // 0: the kernel chooses a port
  int backlog = 4096;                 // socket.listen.backlog.size
  int send_buffer_bytes = 102400;     // socket.send.buffer.bytes; -1: the default of the system
  int receive_buffer_bytes = 102400;  // socket.receive.buffer.bytes; -1: the default of the system
};

struct OpenListener {
  std::string name;
  ring::Fd fd = -1;
  std::uint16_t port = 0;                              // the port that is really used
  std::shared_ptr<const ListenerSecurity> security{};  // null: PLAINTEXT
};

// Opens all listeners. If one of them fails, closes those that are already open. The error then says in one line which
// listener failed and why. The sockets do not use SO_REUSEPORT, so a second process on the same port gets an error
// instead of a part of the connections. If a port is in use, the function tries again for 1 s, because the kernel needs
// some time to close the listener of a killed process. Accepted sockets inherit TCP_NODELAY, SO_KEEPALIVE and the
// buffer sizes.
std::expected<std::vector<OpenListener>, std::string> open_listeners(std::span<const ListenerSpec> specs);

struct TriedListener {
  std::string description;  // for example "listener CONTROLLER://[::1]:9093"
  sockaddr_storage address{};
  std::uint16_t port = 0;
  bool ipv6_only = false;
  int error = 0;  // the errno of the attempt; 0: the address could be bound
};

// Binds each address as open_listeners() does, and releases it without listening. Leaves out the listeners whose hosts
// cannot be resolved.
std::vector<TriedListener> try_listeners(std::span<const ListenerSpec> specs);

}  // namespace hayward::net
