// The watch connection to one broker (engine/core/control/brokers/broker_watch.h): searches a port that accepts it,
// keeps it, and opens a new one when it ends. Nothing is sent on it, so it is the same for every security protocol.
// Runs on shard 0.
#include <netinet/in.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "engine/host/driver/watch_connections.h"

namespace hayward::driver {
namespace {

using State = core::WatchNews::State;

// A dying listener can accept once more, and a proxy accepts before it finds out that the broker is gone. So a
// connection counts as open only after this time.
constexpr std::int64_t probation_ns = ms_to_ns(200);
constexpr std::int64_t after_dying_listener_ns = ms_to_ns(5);
// How long an attempt waits for an answer: after FIN, after silence, and at other times.
constexpr std::int64_t patience_after_end_ns = ms_to_ns(50);
constexpr std::int64_t patience_after_silence_ns = ms_to_ns(200);
constexpr std::int64_t longest_patience_ns = ms_to_ns(1000);
// A broker opens its listeners only after it is unfenced. The pause doubles after each round over its ports.
constexpr std::int64_t shortest_search_pause_ns = ms_to_ns(100);
constexpr std::int64_t longest_search_pause_ns = ms_to_ns(60'000);
// If silence fences nobody, the loss of a few packets should not cost the connection.
constexpr int patient_keepalives = 3;

socklen_t write_socket_address(const core::ClientAddress& address, std::uint16_t port, sockaddr_storage& out) {
  if (address.length == sizeof(in_addr)) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    v4.sin_port = htons(port);
    std::memcpy(&v4.sin_addr, address.bytes.data(), sizeof v4.sin_addr);
    std::memcpy(&out, &v4, sizeof v4);
    return sizeof v4;
  }
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(port);
  std::memcpy(&v6.sin6_addr, address.bytes.data(), sizeof v6.sin6_addr);
  std::memcpy(&out, &v6, sizeof v6);
  return sizeof v6;
}

WatchConnection& connection_of(ring::Operation& operation) { return *static_cast<WatchConnection*>(operation.owner); }

// When a keepalive times out, the kernel reports the last ICMP error instead of ETIMEDOUT, if there was one.
State state_after(std::int32_t result) {
  if (result == 0) return State::closed;
  const bool timed_out = result == -ETIMEDOUT || result == -EHOSTUNREACH || result == -ENETUNREACH;
  return timed_out ? State::silent : State::lost;
}

}  // namespace

WatchConnection::WatchConnection(Owner& owner, core::WatchBroker watch)
    : owner_(owner),
      watch_(std::move(watch)),
      news_{.broker = watch_.broker, .ended_at = now()},
      timer_(owner.port, [](void* self) { static_cast<WatchConnection*>(self)->on_timer(); }, this) {
  for (ring::Operation* operation : {&submitted_, &connect_, &receive_, &cancel_, &close_}) operation->owner = this;
  submitted_.handler = [](ring::Operation& self, const ring::Completion&) { connection_of(self).on_submitted(); };
  connect_.handler = [](ring::Operation& self, const ring::Completion& c) {
    connection_of(self).on_connected(c.result);
  };
  receive_.handler = [](ring::Operation& self, const ring::Completion& c) {
    connection_of(self).on_received(c.result);
  };
  cancel_.handler = [](ring::Operation& self, const ring::Completion&) { connection_of(self).close_when_unused(); };
  close_.handler = [](ring::Operation& self, const ring::Completion&) {
    --connection_of(self).owner_.sockets;
    connection_of(self).close_when_unused();
  };
}

bool WatchConnection::is_suspect() const {
  return news_.state == State::closed || (news_.state == State::silent && watch_.silence_matters);
}

// --- attempts

void WatchConnection::attempt() {
  if (step_ != Step::due) return;
  tried_at_ = now();
  if (is_suspect() && tried_at_ - news_.ended_at > owner_.session_ns) {
    news_.state = State::lost;
    news_.failures = 0;
    owner_.tell(news_);
  }
  const socklen_t length = write_socket_address(watch_.address, watch_.ports[port_index_], address_);
  fd_ = owner_.port.make_socket(address_.ss_family);
  if (fd_ < 0) return close(tried_at_ + longest_patience_ns);  // this is no news about the broker
  ++owner_.sockets;
  step_ = Step::connecting;
  owner_.port.keep_alive(fd_, watch_.silence_matters ? 1 : patient_keepalives);
  owner_.port.connect(connect_, fd_, reinterpret_cast<const sockaddr*>(&address_), length);
  owner_.port.nop(submitted_);
}

std::int64_t WatchConnection::patience_ns() const {
  if (!is_suspect()) return longest_patience_ns;
  const std::int64_t least_ns = news_.state == State::closed ? patience_after_end_ns : patience_after_silence_ns;
  return std::min(least_ns + 2 * connect_ns_, longest_patience_ns);
}

// The time runs only when the kernel has the attempt, so a pause of this process is not taken for silence.
void WatchConnection::on_submitted() {
  if (step_ == Step::connecting) timer_.set((now() + patience_ns()).ns);
  else close_when_unused();
}

void WatchConnection::on_connected(std::int32_t result) {
  if (step_ != Step::connecting) return close_when_unused();
  news_.was_refused = result == -ECONNREFUSED;
  if (result < 0) return fail_attempt();
  step_ = Step::young;
  if (!is_suspect()) connect_ns_ = now() - tried_at_;
  timer_.set((now() + probation_ns).ns);
  owner_.port.recv(receive_, fd_, discarded_);
}

void WatchConnection::fail_attempt() {
  const MonoTime at = now();
  const std::int64_t unconnected_ns = at - news_.ended_at;
  if (!is_suspect()) {
    port_index_ = (port_index_ + 1) % watch_.ports.size();
    const std::int64_t pause_ns = std::clamp(unconnected_ns, shortest_search_pause_ns, longest_search_pause_ns);
    return close(at + pause_ns / std::ssize(watch_.ports));
  }
  if (step_ == Step::young && unconnected_ns < patience_after_end_ns) return close(at + after_dying_listener_ns);
  if (step_ == Step::connecting) {
    news_.tried_at = tried_at_;
    ++news_.failures;
    owner_.tell(news_);
  }
  close(tried_at_ + std::max(patience_after_end_ns, unconnected_ns / 8));
}

void WatchConnection::on_timer() {
  if (step_ == Step::resting) {
    step_ = Step::due;
    owner_.due(*this);
  } else if (step_ == Step::young) {
    step_ = Step::open;
    news_ = {.broker = watch_.broker,
             .state = State::open,
             .port = watch_.ports[port_index_],
             .window_scale = owner_.port.peer_window_scale(fd_)};
    owner_.tell(news_);
  } else if (step_ == Step::connecting && !cancel_.in_flight) {
    // The attempt can still succeed, because its answer may only be unread. A cancel can fail, so it is repeated.
    owner_.port.cancel(cancel_, connect_);
    timer_.set((now() + patience_after_end_ns).ns);
  }
}

// --- the end of a connection

void WatchConnection::on_received(std::int32_t result) {
  if (step_ != Step::young && step_ != Step::open) return close_when_unused();
  if (result > 0) return owner_.port.recv(receive_, fd_, discarded_);
  if (step_ == Step::young) return fail_attempt();
  news_.state = state_after(result);
  news_.ended_at = now();
  owner_.tell(news_);
  close(now());
}

void WatchConnection::retire() {
  step_ = Step::retired;
  timer_.set(owner_.port.now_ns());  // so that no timeout stays in flight
  close_when_unused();
}

void WatchConnection::close(MonoTime next_attempt) {
  step_ = Step::closing;
  next_attempt_ = next_attempt;
  timer_.set(INT64_MAX);
  close_when_unused();
}

void WatchConnection::close_when_unused() {
  if ((step_ != Step::closing && step_ != Step::retired) || cancel_.in_flight || close_.in_flight) return;
  if (connect_.in_flight) return owner_.port.cancel(cancel_, connect_);
  if (receive_.in_flight) return owner_.port.cancel(cancel_, receive_);
  if (submitted_.in_flight) return;
  if (fd_ >= 0) return owner_.port.close(close_, std::exchange(fd_, -1));
  if (step_ == Step::retired) return;
  step_ = Step::resting;
  timer_.set(next_attempt_.ns);
}

bool WatchConnection::quiet() const {
  return fd_ < 0 && !close_.in_flight && !cancel_.in_flight && !submitted_.in_flight && timer_.quiet();
}

}  // namespace hayward::driver
