// Probes of real ports on loopback. A probe that went to a wrong address could fence a living broker.
#include "engine/host/driver/port_prober.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <unistd.h>

#include <cstring>
#include <optional>

#include "tests/unit/real_port.h"

namespace hayward::driver {
namespace {

using Result = core::PortProbe::Result;

Result probe(const core::PortProbe& target) {
  const auto port = open_real_port();
  std::optional<Result> result;
  PortProber prober(*port, [&](const core::PortProbe&, Result found) { result = found; });
  prober.start(target);
  while (!result) port->run_once(true);
  return *result;
}

// The socket `fd` is bound to the target. It refuses connections until it listens.
void expect_refusal_until_it_listens(int fd, const core::PortProbe& target) {
  EXPECT_EQ(probe(target), Result::refused);
  EXPECT_EQ(::listen(fd, 1), 0);
  EXPECT_EQ(probe(target), Result::accepted);
  ::close(fd);
}

// Returns the bound socket, or -1. `address` gets its port.
template <class Address>
int bind_to(int family, Address& address) {
  const int fd = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  auto* plain = reinterpret_cast<sockaddr*>(&address);
  socklen_t length = sizeof address;
  if (::bind(fd, plain, length) == 0 && ::getsockname(fd, plain, &length) == 0) return fd;
  ::close(fd);
  return -1;
}

TEST(PortProber, FindsOutWhetherAnIpv4PortListens) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
  const int fd = bind_to(AF_INET, address);
  ASSERT_GE(fd, 0);
  expect_refusal_until_it_listens(fd, {.address = {{127, 0, 0, 2}, 4}, .port = ntohs(address.sin_port)});
}

TEST(PortProber, FindsOutWhetherAnIpv6PortListens) {
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  address.sin6_addr = in6addr_loopback;
  const int fd = bind_to(AF_INET6, address);
  if (fd < 0) GTEST_SKIP() << "no IPv6 here";
  core::PortProbe target{.address = {{}, sizeof address.sin6_addr}, .port = ntohs(address.sin6_port)};
  std::memcpy(target.address.bytes.data(), &address.sin6_addr, sizeof address.sin6_addr);
  expect_refusal_until_it_listens(fd, target);
}

}  // namespace
}  // namespace hayward::driver
