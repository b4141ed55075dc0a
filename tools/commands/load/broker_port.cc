// See broker_port.h.
#include "tools/commands/load/broker_port.h"

#include <netinet/in.h>

#include <system_error>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::tools {
namespace {

constexpr int backlog = 16;
constexpr std::int64_t trusted_after_ns = 300'000'000;

in_port_t& port_field(sockaddr_storage& address) {
  if (address.ss_family == AF_INET6) return reinterpret_cast<sockaddr_in6&>(address).sin6_port;
  return reinterpret_cast<sockaddr_in&>(address).sin_port;
}

}  // namespace

BrokerPort::BrokerPort(ring::Port& ring) : ring_(ring) {
  accept_.owner = close_listener_.owner = close_connection_.owner = this;
  accept_.handler = [](ring::Operation& o, const ring::Completion& c) {
    static_cast<BrokerPort*>(o.owner)->on_accept(c);
  };
  close_listener_.handler = close_connection_.handler = [](ring::Operation& o, const ring::Completion&) {
    static_cast<BrokerPort*>(o.owner)->close_next_connection();
  };
  cancel_.handler = [](ring::Operation&, const ring::Completion&) {};
}

std::expected<std::uint16_t, std::string> BrokerPort::open(sockaddr_storage address) {
  HAYWARD_ASSERT(closed(), "a broker has one port");
  port_field(address) = 0;
  const socklen_t length = address.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  const ring::Fd listener = ring_.make_listener(reinterpret_cast<const sockaddr*>(&address), length, backlog);
  if (listener < 0) return std::unexpected(std::generic_category().message(-listener));
  listener_ = listener;
  ring_.set_receive_buffer(listener_, kafka_receive_buffer_bytes);
  closing_ = false;
  first_connection_ns_.reset();
  ring_.accept_multishot(accept_, listener_);
  if (const int error = ring_.local_address(listener_, address); error < 0)
    return std::unexpected(std::generic_category().message(-error));
  return ntohs(port_field(address));
}

bool BrokerPort::is_watched() const {
  return first_connection_ns_ && ring_.now_ns() - *first_connection_ns_ >= trusted_after_ns;
}

void BrokerPort::close() {
  if (listener_ < 0 || std::exchange(closing_, true)) return;
  if (accept_.in_flight) ring_.cancel(cancel_, accept_);
  else ring_.close(close_listener_, std::exchange(listener_, -1));
}

void BrokerPort::on_accept(const ring::Completion& completion) {
  if (completion.result >= 0) {
    if (!first_connection_ns_) first_connection_ns_ = ring_.now_ns();
    connections_.push_back(completion.result);
    close_next_connection();
  }
  if (completion.more) return;
  // An error such as EMFILE would repeat at once. Without accept(), the kernel still completes new connections.
  if (closing_) ring_.close(close_listener_, std::exchange(listener_, -1));
  else if (completion.result >= 0) ring_.accept_multishot(accept_, listener_);
}

// While the port listens, only the newest connections are kept, because older releases open a new one for each check.
void BrokerPort::close_next_connection() {
  if (std::ssize(connections_) <= (listener_ < 0 ? 0 : backlog) || close_connection_.in_flight) return;
  ring_.close(close_connection_, connections_.front());
  connections_.pop_front();
}

}  // namespace hayward::tools
