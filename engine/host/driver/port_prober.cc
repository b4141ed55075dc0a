// See port_prober.h.
#include "engine/host/driver/port_prober.h"

#include <netinet/in.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace hayward::driver {
namespace {

constexpr std::int64_t probe_timeout_ns = ms_to_ns(1000);

socklen_t write_socket_address(const core::PortProbe& probe, sockaddr_storage& out) {
  if (probe.address.length == sizeof(in_addr)) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    v4.sin_port = htons(probe.port);
    std::memcpy(&v4.sin_addr, probe.address.bytes.data(), sizeof v4.sin_addr);
    std::memcpy(&out, &v4, sizeof v4);
    return sizeof v4;
  }
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(probe.port);
  std::memcpy(&v6.sin6_addr, probe.address.bytes.data(), sizeof v6.sin6_addr);
  std::memcpy(&out, &v6, sizeof v6);
  return sizeof v6;
}

}  // namespace

PortProber::PortProber(ring::Port& port, Done done)
    : port_(port),
      done_(std::move(done)),
      timer_(port, [](void* owner) { static_cast<PortProber*>(owner)->on_timeout(); }, this) {
  for (ring::Operation* operation : {&connect_, &cancel_, &close_}) operation->owner = this;
  connect_.handler = [](ring::Operation& operation, const ring::Completion& completion) {
    static_cast<PortProber*>(operation.owner)->on_connected(completion.result);
  };
  cancel_.handler = [](ring::Operation& operation, const ring::Completion&) {
    static_cast<PortProber*>(operation.owner)->close_when_unused();
  };
  close_.handler = [](ring::Operation& operation, const ring::Completion&) {
    PortProber& self = *static_cast<PortProber*>(operation.owner);
    self.fd_ = -1;
    self.done_(self.probe_, self.result_);
  };
}

void PortProber::start(const core::PortProbe& probe) {
  probe_ = probe;
  result_ = core::PortProbe::Result::unknown;
  const socklen_t length = write_socket_address(probe, address_);
  fd_ = port_.make_socket(address_.ss_family);
  if (fd_ < 0) return done_(probe_, result_);
  port_.connect(connect_, fd_, reinterpret_cast<const sockaddr*>(&address_), length);
  timer_.set(port_.now_ns() + probe_timeout_ns);
}

void PortProber::on_connected(std::int32_t result) {
  if (result == 0) result_ = core::PortProbe::Result::accepted;
  if (result == -ECONNREFUSED) result_ = core::PortProbe::Result::refused;
  timer_.set(INT64_MAX);
  close_when_unused();
}

// The timer is set again, because a cancel can fail.
void PortProber::on_timeout() {
  if (!cancel_.in_flight) port_.cancel(cancel_, connect_);
  timer_.set(port_.now_ns() + probe_timeout_ns);
}

void PortProber::close_when_unused() {
  if (!connect_.in_flight && !cancel_.in_flight) port_.close(close_, fd_);
}

}  // namespace hayward::driver
