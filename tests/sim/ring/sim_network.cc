#include "tests/sim/ring/sim_network.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace hayward::sim {
namespace {

constexpr std::uint32_t net = 10u << 24;
constexpr std::uint32_t loopback = 127u << 24 | 1;
constexpr std::int64_t keepalive_interval_ns = 1'000'000'000;

}  // namespace

sockaddr_in SimNetwork::address(Host host, std::uint16_t port) {
  sockaddr_in out{};
  out.sin_family = AF_INET;
  out.sin_addr.s_addr = htonl(net | host);
  out.sin_port = htons(port);
  return out;
}

// The wildcard and the loopback address stand for the host itself. Other IPv6 addresses are not supported.
bool SimNetwork::parse(const sockaddr* address, Host own, SocketName& out) {
  out.host = own;
  if (address->sa_family == AF_INET6) {
    sockaddr_in6 v6;
    std::memcpy(&v6, address, sizeof v6);
    out.port = ntohs(v6.sin6_port);
    return IN6_IS_ADDR_UNSPECIFIED(&v6.sin6_addr) || IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr);
  }
  if (address->sa_family != AF_INET) return false;
  sockaddr_in v4;
  std::memcpy(&v4, address, sizeof v4);
  out.port = ntohs(v4.sin_port);
  const std::uint32_t ip = ntohl(v4.sin_addr.s_addr);
  if (ip == 0 || ip == loopback) return true;
  out.host = static_cast<Host>(ip & 0xff);
  return (ip & ~0xffu) == net;
}

std::int64_t SimNetwork::latency_ns() {
  if (late_one_in != 0 && prng_.chance(1, late_one_in))
    return min_latency_ns + static_cast<std::int64_t>(prng_.below(200'000'000));
  const auto spread = static_cast<std::uint64_t>(std::max<std::int64_t>(max_latency_ns - min_latency_ns, 0));
  return min_latency_ns + 1 + static_cast<std::int64_t>(prng_.below(spread + 1));
}

void SimNetwork::notify(SimSocket& socket, std::int64_t at_ns) {
  if (socket.user != nullptr && at_ns != SimSocket::never) socket.user->socket_can_continue(socket, at_ns);
}

// --- faults

bool SimNetwork::is_cut_off(const SimSocket& socket) const {
  return is_cut(socket.name.host, socket.peer_name.host) || is_cut(socket.peer_name.host, socket.name.host);
}

void SimNetwork::cut(Host from, Host to) {
  if (++cuts_[{from, to}] > 1) return;
  for (const auto& weak : connections_) {
    const SocketPtr socket = weak.lock();
    if (socket == nullptr || socket->keepalive_tries == 0 || socket->timeout_ns != SimSocket::never) continue;
    if (!is_cut_off(*socket)) continue;
    const auto until_next_ns = static_cast<std::int64_t>(prng_.below(keepalive_interval_ns));
    socket->timeout_ns = clock_.now_ns() + until_next_ns + socket->keepalive_tries * keepalive_interval_ns;
    notify(*socket, socket->timeout_ns);
  }
}

void SimNetwork::forget_connections(Host host) {
  for (const auto& weak : connections_) {
    const SocketPtr socket = weak.lock();
    if (socket == nullptr || socket->name.host != host || socket->peer == nullptr) continue;
    std::erase_if(socket->peer->inbound, [](const auto& segment) { return segment.arrives_ns == SimSocket::never; });
    socket->peer->peer = nullptr;
    socket->peer = nullptr;
  }
}

void SimNetwork::close_unaccepted(Host host) {
  for (const auto& [name, listeners] : listeners_) {
    if (name.host != host) continue;
    for (auto& [at_ns, waiting] : std::exchange(listeners.front()->backlog, {})) close(waiting);
  }
}

void SimNetwork::heal(Host from, Host to) {
  const auto cut = cuts_.find({from, to});
  if (cut == cuts_.end() || --cut->second > 0) return;
  cuts_.erase(cut);
  forget_closed();
  for (const auto& weak : connections_) {
    const SocketPtr socket = weak.lock();
    // The last keepalive leaves one interval before the timeout. A peer that has forgotten the connection resets it.
    if (socket->timeout_ns != SimSocket::never && clock_.now_ns() < socket->timeout_ns - keepalive_interval_ns &&
        !is_cut_off(*socket)) {
      socket->timeout_ns = SimSocket::never;
      if (socket->peer == nullptr && socket->inbound.empty()) send_reset(*socket);
    }
    if (socket->name.host != to || socket->peer_name.host != from) continue;
    const std::int64_t at_ns = clock_.now_ns() + latency_ns();
    for (auto& segment : socket->inbound) {
      if (segment.arrives_ns == SimSocket::never) segment.arrives_ns = at_ns;
    }
    if (socket->reset_held) reset_at(*socket, at_ns);
    notify(*socket, at_ns);
  }
}

void SimNetwork::reset(Host a, Host b) {
  forget_closed();
  for (const auto& weak : connections_) {
    const SocketPtr socket = weak.lock();
    const std::pair<Host, Host> ends{socket->name.host, socket->peer_name.host};
    if (ends != std::pair{a, b} && ends != std::pair{b, a}) continue;
    deliver_beginning(*socket);
    reset_at(*socket, clock_.now_ns());
  }
}

void SimNetwork::deliver_beginning(SimSocket& socket) {
  const auto late = std::ranges::find_if(socket.inbound,
                                         [this](const auto& segment) { return segment.arrives_ns > clock_.now_ns(); });
  if (late == socket.inbound.end() || late->bytes.size() < 2 || !prng_.chance(1, 2)) return;
  late->bytes.resize(1 + prng_.below(late->bytes.size() - 1));
  late->arrives_ns = clock_.now_ns();
  ++cut_messages;
}

std::size_t SimNetwork::count_half_closed(Host host) const {
  return static_cast<std::size_t>(std::ranges::count_if(connections_, [host](const auto& weak) {
    const SocketPtr socket = weak.lock();
    return socket != nullptr && socket->user != nullptr && socket->name.host == host && socket->peer == nullptr;
  }));
}

// Data that would arrive after `at_ns` is lost.
void SimNetwork::reset_at(SimSocket& socket, std::int64_t at_ns) {
  if (at_ns >= socket.reset_ns) return;
  socket.reset_ns = at_ns;
  std::erase_if(socket.inbound, [&](const auto& segment) { return segment.arrives_ns > at_ns; });
  socket.unread_bytes = 0;
  for (const auto& segment : socket.inbound) socket.unread_bytes += segment.bytes.size() - segment.taken;
  notify(socket, at_ns);
}

void SimNetwork::send_reset(SimSocket& to) {
  to.reset_held = is_cut(to.peer_name.host, to.name.host);
  if (!to.reset_held) reset_at(to, clock_.now_ns() + latency_ns());
}

void SimNetwork::forget_closed() {
  std::erase_if(connections_, [](const auto& weak) { return weak.expired(); });
}

// --- sockets

SocketPtr SimNetwork::make(SocketUser& user, Host host) {
  auto socket = std::make_shared<SimSocket>();
  socket->user = &user;
  socket->name.host = host;
  return socket;
}

std::uint16_t SimNetwork::free_port(Host host) {
  do {
    if (++last_port_ < 40000) last_port_ = 40000;
  } while (listeners_.contains({host, last_port_}));
  return last_port_;
}

int SimNetwork::listen(const SocketPtr& socket, const sockaddr* address, int backlog) {
  SocketName name;
  if (!parse(address, socket->name.host, name) || name.host != socket->name.host) return -EADDRNOTAVAIL;
  if (name.port == 0) name.port = free_port(name.host);
  auto& listeners = listeners_[name];
  if (!listeners.empty()) return -EADDRINUSE;
  socket->name = name;
  socket->listening = true;
  socket->backlog_limit = static_cast<std::size_t>(std::max(backlog, 1));
  listeners.push_back(socket);
  return 0;
}

SimNetwork::Connect SimNetwork::connect(const SocketPtr& socket, SocketName to) {
  const Host from = socket->name.host;
  if (is_cut(from, to.host) || is_cut(to.host, from) || misdirected_.contains({from, to.host})) return Connect::waits;
  const auto found = listeners_.find(to);
  if (found == listeners_.end() || refusals_.contains({from, to.host})) return Connect::refused;
  SimSocket& listener = *found->second[prng_.below(found->second.size())];
  // The port of a frozen broker never accepts, so the connections that have ended must not fill its backlog.
  if (listener.backlog.size() >= listener.backlog_limit && listener.waiting.empty())
    std::erase_if(listener.backlog, [](const auto& entry) { return entry.second->peer == nullptr; });
  if (listener.backlog.size() >= listener.backlog_limit) return Connect::waits;
  socket->name.port = free_port(from);
  socket->peer_name = to;
  auto server = std::make_shared<SimSocket>();
  server->name = to;
  server->peer_name = socket->name;
  server->user = listener.user;
  server->peer_window_scale = socket->window_scale;
  socket->peer_window_scale = listener.window_scale;
  server->peer = socket;
  socket->peer = server;
  socket->connected = server->connected = true;
  if (connections_.size() > 1000) forget_closed();
  connections_.push_back(socket);
  connections_.push_back(server);
  const std::int64_t at_ns = clock_.now_ns() + latency_ns();
  listener.backlog.emplace_back(at_ns, std::move(server));
  notify(listener, at_ns);
  return Connect::done;
}

SocketPtr SimNetwork::accept(SimSocket& listener, SocketUser& user) {
  if (listener.backlog.empty() || listener.backlog.front().first > clock_.now_ns()) return nullptr;
  SocketPtr socket = std::move(listener.backlog.front().second);
  listener.backlog.pop_front();
  socket->user = &user;
  return socket;
}

std::int64_t SimNetwork::next_input_ns(const SimSocket& socket) const {
  std::int64_t at_ns = std::min(socket.reset_ns, socket.timeout_ns);
  if (!socket.inbound.empty()) at_ns = std::min(at_ns, socket.inbound.front().arrives_ns);
  if (!socket.backlog.empty()) at_ns = std::min(at_ns, socket.backlog.front().first);
  return at_ns;
}

std::int32_t SimNetwork::recv(SimSocket& socket, MutableBytes into) {
  if (socket.read_shut) return 0;
  if (!socket.connected) return -ENOTCONN;
  if (socket.inbound.empty() || socket.inbound.front().arrives_ns > clock_.now_ns()) {
    if (std::min(socket.reset_ns, socket.timeout_ns) > clock_.now_ns()) return -EAGAIN;
    return socket.reset_ns <= socket.timeout_ns ? -ECONNRESET : -ETIMEDOUT;
  }
  auto& segment = socket.inbound.front();
  if (segment.bytes.empty()) return 0;  // the end of the stream stays in the queue for later reads
  const std::size_t count = std::min(into.size(), segment.bytes.size() - segment.taken);
  const bool was_full = socket.unread_bytes >= window_bytes;
  std::copy_n(segment.bytes.begin() + static_cast<std::ptrdiff_t>(segment.taken), count, into.begin());
  segment.taken += count;
  socket.unread_bytes -= count;
  if (segment.taken == segment.bytes.size()) socket.inbound.pop_front();
  if (was_full && socket.peer != nullptr) notify(*socket.peer, clock_.now_ns() + latency_ns());  // the peer can send
  return static_cast<std::int32_t>(count);
}

std::int32_t SimNetwork::send(SimSocket& socket, Bytes bytes) {
  if (socket.write_shut) return -EPIPE;
  if (!socket.connected) return -ENOTCONN;
  if (socket.reset_ns <= clock_.now_ns()) return -ECONNRESET;
  if (socket.peer == nullptr) {  // the peer has closed the socket and answers with a reset
    send_reset(socket);
    return static_cast<std::int32_t>(bytes.size());
  }
  const std::size_t room = window_bytes - std::min(window_bytes, socket.peer->unread_bytes);
  if (room == 0 && !bytes.empty()) return -EAGAIN;
  bytes = bytes.first(std::min(room, bytes.size()));
  if (!bytes.empty()) deliver(*socket.peer, Buffer(bytes.begin(), bytes.end()));
  return static_cast<std::int32_t>(bytes.size());
}

void SimNetwork::deliver(SimSocket& to, Buffer bytes) {
  std::int64_t at_ns = is_cut(to.peer_name.host, to.name.host) ? SimSocket::never : clock_.now_ns() + latency_ns();
  if (to.reset_ns <= clock_.now_ns()) return;  // or a process that has paused would read a FIN instead of the reset
  if (!to.inbound.empty()) at_ns = std::max(at_ns, to.inbound.back().arrives_ns);
  to.unread_bytes += bytes.size();
  to.inbound.push_back({at_ns, std::move(bytes), 0});
  notify(to, at_ns);
}

int SimNetwork::shutdown(SimSocket& socket, bool read, bool write) {
  if (!socket.connected) return -ENOTCONN;
  if (write && !socket.write_shut) {
    socket.write_shut = true;
    if (socket.peer != nullptr) deliver(*socket.peer, {});
  }
  socket.read_shut = socket.read_shut || read;
  notify(socket, clock_.now_ns());
  return 0;
}

// If the socket has unread input, the peer gets a reset, otherwise a normal end of the stream.
void SimNetwork::close(const SocketPtr& socket) {
  socket->user = nullptr;
  if (socket->listening) {
    auto& listeners = listeners_[socket->name];
    std::erase(listeners, socket);
    if (listeners.empty()) listeners_.erase(socket->name);
    for (auto& [at_ns, waiting] : std::exchange(socket->backlog, {})) close(waiting);
  }
  const SocketPtr peer = std::exchange(socket->peer, nullptr);
  if (peer == nullptr) return;
  peer->peer = nullptr;
  if (!peer->inbound.empty() && peer->inbound.back().arrives_ns > clock_.now_ns()) ++late_messages;
  if (socket->unread_bytes > 0) {
    send_reset(*peer);
  } else if (!socket->write_shut) {
    deliver(*peer, {});
  }
  socket->inbound.clear();
}

}  // namespace hayward::sim
