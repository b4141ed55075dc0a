// Probes of real ports on loopback. A probe that went to a wrong address could fence a living broker.
#include "engine/host/driver/port_prober.h"

#include <gtest/gtest.h>
#include <netinet/in.h>

#include <cstring>
#include <optional>

#include "tests/unit/real_port.h"
#include "tests/unit/reserved_port.h"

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
}

TEST(PortProber, FindsOutWhetherAnIpv4PortListens) {
  const ReservedPort port("127.0.0.2");
  ASSERT_NE(port.number(), 0);
  expect_refusal_until_it_listens(port.fd(), {.address = {{127, 0, 0, 2}, 4}, .port = port.number()});
}

TEST(PortProber, FindsOutWhetherAnIpv6PortListens) {
  const ReservedPort port("::1");
  if (port.number() == 0) GTEST_SKIP() << "no IPv6 here";
  core::PortProbe target{.address = {{}, sizeof in6addr_loopback}, .port = port.number()};
  std::memcpy(target.address.bytes.data(), &in6addr_loopback, sizeof in6addr_loopback);
  expect_refusal_until_it_listens(port.fd(), target);
}

}  // namespace
}  // namespace hayward::driver
