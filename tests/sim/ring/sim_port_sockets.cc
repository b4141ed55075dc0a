// SimPort: socket operations and their faults.
#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>

#include "schemas/runtime/assert.h"
#include "tests/sim/ring/sim_port.h"

namespace hayward::sim {
namespace {

constexpr std::int64_t connect_timeout_ns = 127'000'000'000;  // like Linux with 6 retries
constexpr std::int64_t connect_retry_ns = 1'000'000'000;
constexpr auto poison = std::byte{0xdd};  // overwrites returned buffers, so that tests notice if they are still used

Completion result(std::int32_t value) { return {.result = value}; }

void put_address(const SocketName& name, sockaddr_storage& out) {
  const sockaddr_in address = SimNetwork::address(name.host, name.port);
  std::memcpy(&out, &address, sizeof address);
}

}  // namespace

void SimPort::attach(SimNetwork& network, Host host, const RingOptions& options) {
  network_ = &network;
  host_ = host;
  buffer_bytes_ = options.recv_buffer_bytes;
  buffers_.resize(options.recv_buffers * buffer_bytes_);
  for (unsigned id = options.recv_buffers; id-- > 0;) free_buffers_.push_back(static_cast<std::uint16_t>(id));
}

// --- creating sockets

Fd SimPort::add_socket(SocketPtr socket) {
  auto description = std::make_shared<Description>();
  description->socket = std::move(socket);
  description->network = network_;
  const Fd fd = free_fd();
  descriptors_[fd] = std::move(description);
  return fd;
}

Fd SimPort::make_socket(int) {
  if (crashed_ || network_ == nullptr) return crashed_ ? -ESHUTDOWN : -ENETDOWN;
  return add_socket(network_->make(*this, host_));
}

Fd SimPort::make_listener(const sockaddr* address, socklen_t, int backlog) {
  const Fd fd = make_socket(address->sa_family);
  if (fd < 0) return fd;
  const int error = network_->listen(description_of(fd)->socket, address, backlog);
  if (error == 0) return fd;
  descriptors_.erase(fd);
  return error;
}

int SimPort::local_address(Fd fd, sockaddr_storage& out) {
  const DescriptionPtr found = description_of(fd);
  if (found == nullptr || found->socket == nullptr) return -EBADF;
  put_address(found->socket->name, out);
  return 0;
}

int SimPort::peer_address(Fd fd, sockaddr_storage& out) {
  const DescriptionPtr found = description_of(fd);
  if (found == nullptr || found->socket == nullptr) return -EBADF;
  if (!found->socket->connected) return -ENOTCONN;
  put_address(found->socket->peer_name, out);
  return 0;
}

void SimPort::keep_alive(Fd fd, int tries) {
  const DescriptionPtr found = description_of(fd);
  if (found != nullptr && found->socket != nullptr) found->socket->keepalive_tries = tries;
}

void SimPort::set_receive_buffer(Fd fd, int bytes) {
  const DescriptionPtr found = description_of(fd);
  if (found != nullptr && found->socket != nullptr)
    found->socket->window_scale = static_cast<std::int8_t>(std::bit_width(static_cast<unsigned>(bytes) >> 16));
}

std::int8_t SimPort::peer_window_scale(Fd fd) {
  const DescriptionPtr found = description_of(fd);
  return found != nullptr && found->socket != nullptr ? found->socket->peer_window_scale : std::int8_t{-1};
}

Fd SimPort::take_over(SimPort& from, Fd fd) {
  DescriptionPtr moved = from.description_of(fd);
  from.descriptors_.erase(fd);
  HAYWARD_ASSERT(moved != nullptr && moved.use_count() == 1, "no operation uses a socket that moves");
  moved->socket->waiting.clear();  // removes the numbers of operations that have already ended
  moved->socket->user = this;
  const Fd here = free_fd();
  descriptors_[here] = std::move(moved);
  return here;
}

// --- submission

SimPort::Pending& SimPort::submit_on_socket(Operation& operation, Kind kind, Fd fd) {
  Pending& pending = submit(operation, kind);
  if (crashed_) return pending;
  pending.file = description_of(fd);
  if (pending.file == nullptr) {
    pending.result = -EBADF;
  } else if (pending.file->socket == nullptr) {
    pending.result = -ENOTSOCK;
  }
  return pending;
}

// Lets an operation wait for the next input of its socket. The operation does not wait if the socket cannot get any
// input.
void SimPort::wait_for_input(Pending& pending) {
  if (pending.result) return;
  SimSocket& socket = *pending.file->socket;
  if (!socket.listening && (!socket.connected || socket.read_shut)) return;
  pending.ready_ns = pending.due_ns;
  socket.waiting.push_back(pending.sequence);
  const std::int64_t input_ns = network_->next_input_ns(socket);
  schedule(pending, input_ns == never ? never : std::max(input_ns, pending.ready_ns));
}

void SimPort::accept_multishot(Operation& operation, Fd listener) {
  wait_for_input(submit_on_socket(operation, Kind::accept, listener));
}

void SimPort::connect(Operation& operation, Fd fd, const sockaddr* address, socklen_t) {
  Pending& pending = submit_on_socket(operation, Kind::connect, fd);
  pending.time_limit_ns = now_ns() + connect_timeout_ns;
  if (!pending.result && !SimNetwork::parse(address, host_, pending.peer)) pending.result = -ENETUNREACH;
}

void SimPort::recv_multishot(Operation& operation, Fd fd) {
  wait_for_input(submit_on_socket(operation, Kind::recv_multishot, fd));
}

void SimPort::recv(Operation& operation, Fd fd, MutableBytes into) {
  Pending& pending = submit_on_socket(operation, Kind::recv, fd);
  pending.into = into;
  wait_for_input(pending);
}

void SimPort::send(Operation& operation, Fd fd, std::span<const iovec> parts) {
  submit_on_socket(operation, Kind::send, fd).parts = parts;
}

void SimPort::shutdown(Operation& operation, Fd fd, int how) {
  submit_on_socket(operation, Kind::shutdown, fd).flags = how;
}

void SimPort::release_buffer(std::uint16_t buffer_id) {
  const auto used = buffers_in_use_.find(buffer_id);
  HAYWARD_ASSERT(used != buffers_in_use_.end(), "a buffer is returned only once");
  std::fill_n(buffers_.begin() + static_cast<std::ptrdiff_t>(buffer_id * buffer_bytes_), used->second, poison);
  buffers_in_use_.erase(used);
  free_buffers_.push_back(buffer_id);
}

// --- execution

void SimPort::socket_can_continue(SimSocket& socket, std::int64_t at_ns) {
  std::erase_if(socket.waiting, [&](Sequence sequence) {
    Pending* const pending = find(sequence);
    if (pending == nullptr || pending->result) return true;
    schedule(*pending, std::min(pending->due_ns, std::max({at_ns, pending->ready_ns, now_ns() + 1})));
    return false;
  });
}

SimPort::Outcome SimPort::execute_socket_operation(Pending& pending) {
  SimSocket& socket = *pending.file->socket;
  std::erase(socket.waiting, pending.sequence);
  const Outcome outcome = try_socket(pending, socket);
  if (outcome) return outcome;
  std::int64_t again_ns = never;
  if (pending.kind == Kind::connect) {
    again_ns = now_ns() + connect_retry_ns;
  } else if (pending.kind != Kind::send) {
    again_ns = network_->next_input_ns(socket);
  }
  socket.waiting.push_back(pending.sequence);
  schedule(pending, again_ns);
  return {};
}

SimPort::Outcome SimPort::try_socket(Pending& pending, SimSocket& socket) {
  switch (pending.kind) {
    case Kind::accept: return try_accept(socket);
    case Kind::connect: return try_connect(pending);
    case Kind::recv: return try_recv(socket, pending.into);
    case Kind::recv_multishot: return try_recv_multishot(socket);
    case Kind::send: return try_send(pending, socket);
    default: break;
  }
  return result(network_->shutdown(socket, pending.flags != SHUT_WR, pending.flags != SHUT_RD));
}

SimPort::Outcome SimPort::try_accept(SimSocket& listener) {
  if (!listener.listening) return result(-EINVAL);
  if (network_->next_input_ns(listener) > now_ns()) return {};
  if (happens(faults_.accept_error_ppm, counts_.accept_errors)) return result(-EMFILE);
  const Fd fd = add_socket(network_->accept(listener, *this));
  return Completion{.result = fd, .more = !happens(faults_.multishot_end_ppm, counts_.multishot_ends)};
}

SimPort::Outcome SimPort::try_connect(Pending& pending) {
  if (pending.file->socket->connected) return result(-EISCONN);
  switch (network_->connect(pending.file->socket, pending.peer)) {
    case SimNetwork::Connect::done: return result(0);
    case SimNetwork::Connect::refused: return result(-ECONNREFUSED);
    case SimNetwork::Connect::waits: break;
  }
  if (now_ns() >= pending.time_limit_ns) return result(-ETIMEDOUT);
  return {};
}

SimPort::Outcome SimPort::try_recv(SimSocket& socket, MutableBytes into) {
  if (into.size() > 1 && happens(faults_.small_receive_ppm, counts_.small_receives)) {
    into = into.first(std::min<std::size_t>(into.size(), 1 + prng_.below(8)));
  }
  const std::int32_t count = network_->recv(socket, into);
  if (count == -EAGAIN) return {};
  return result(count);
}

SimPort::Outcome SimPort::try_recv_multishot(SimSocket& socket) {
  const bool ready = !socket.connected || socket.read_shut || network_->next_input_ns(socket) <= now_ns();
  if (!ready) return {};
  if (free_buffers_.empty() || happens(faults_.no_buffers_ppm, counts_.no_buffers)) return result(-ENOBUFS);
  const std::uint16_t id = free_buffers_.back();
  const MutableBytes buffer = MutableBytes(buffers_).subspan(id * buffer_bytes_, buffer_bytes_);
  Outcome outcome = try_recv(socket, buffer);
  if (!outcome || outcome->result <= 0) return outcome;
  free_buffers_.pop_back();
  buffers_in_use_[id] = static_cast<std::size_t>(outcome->result);
  outcome->buffer = buffer.first(static_cast<std::size_t>(outcome->result));
  outcome->buffer_id = id;
  outcome->more = !happens(faults_.multishot_end_ppm, counts_.multishot_ends);
  return outcome;
}

SimPort::Outcome SimPort::try_send(const Pending& pending, SimSocket& socket) {
  Buffer all;
  Bytes bytes = joined(pending.parts, all);
  if (bytes.size() > 1 && happens(faults_.partial_send_ppm, counts_.partial_sends)) {
    bytes = bytes.first(1 + prng_.below(bytes.size() - 1));
  }
  const std::int32_t count = network_->send(socket, bytes);
  if (count == -EAGAIN) return {};
  return result(count);
}

}  // namespace hayward::sim
