// Opening listeners: addresses, ports that are in use, pairs of IPv4 and IPv6 listeners.
#include "net/inbound/listener.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

#include "tests/unit/reserved_port.h"
#include "tests/unit/stall.h"

namespace hayward::net {
namespace {

using Opened = std::expected<std::vector<OpenListener>, std::string>;

void close_all(const Opened& opened) {
  for (const OpenListener& listener : *opened) ::close(listener.fd);
}

TEST(Listener, APortInUseIsReportedInOneLine) {
  const ReservedPort reserved;
  const ListenerSpec first{.name = "CONTROLLER", .host = "127.0.0.1", .port = reserved.number()};
  const Opened opened = open_listeners({&first, 1});
  ASSERT_TRUE(opened) << opened.error();
  const std::uint16_t port = opened->front().port;
  EXPECT_NE(port, 0);
  const ListenerSpec second{.name = "CONTROLLER", .host = "127.0.0.1", .port = port};
  const Opened refused = open_listeners({&second, 1});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error(), "listener CONTROLLER://127.0.0.1:" + std::to_string(port) +
                                 ": address already in use: another process (or another listener) has this port");
  close_all(opened);
  const Opened again = open_listeners({&second, 1});
  ASSERT_TRUE(again) << again.error();
  close_all(again);
}

// Opens a listener on a port whose first listener closes a moment later.
Opened open_during_close(std::uint16_t port) {
  const ListenerSpec spec{.name = "CONTROLLER", .host = "127.0.0.1", .port = port};
  const Opened first = open_listeners({&spec, 1});
  if (!first) return first;
  const std::jthread closes_late([&] {
    ::usleep(100'000);
    close_all(first);
  });
  return open_listeners({&spec, 1});
}

// After a process was killed, the kernel keeps its listener open until it has destroyed the ring of the process.
TEST(Listener, OpeningWaitsForAPortThatBecomesFreeSoon) {
  const ReservedPort port;
  // Opening waits only for a second. On a busy machine, the other thread can be later than that.
  const Opened again =
      repeat_after_stall(std::chrono::milliseconds(200), [&] { return open_during_close(port.number()); });
  ASSERT_TRUE(again) << again.error();
  close_all(again);
}

TEST(Listener, APortIsNotSharedWithAListenerThatUsesReusePort) {
  const int other = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int one = 1;
  ::setsockopt(other, SOL_SOCKET, SO_REUSEPORT, &one, sizeof(one));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::bind(other, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  ASSERT_EQ(::listen(other, 1), 0);
  socklen_t length = sizeof(address);
  ::getsockname(other, reinterpret_cast<sockaddr*>(&address), &length);
  const ListenerSpec spec{.name = "C", .host = "127.0.0.1", .port = ntohs(address.sin_port)};
  EXPECT_FALSE(open_listeners({&spec, 1}));
  ::close(other);
}

TEST(Listener, OpensAllListenersOrNone) {
  const ReservedPort reserved;
  const std::uint16_t port = reserved.number();
  ASSERT_NE(port, 0);
  const ListenerSpec specs[] = {{.name = "A", .host = "127.0.0.1", .port = port}, {.name = "B", .host = "203.0.113.1"}};
  const Opened refused = open_listeners(specs);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().rfind("listener B://203.0.113.1:0: ", 0), 0u) << refused.error();
  const Opened again = open_listeners({specs, 1});  // works because the failed call has closed listener A
  ASSERT_TRUE(again) << again.error();
  close_all(again);
}

bool connects(sa_family_t family, std::uint16_t port) {
  sockaddr_in by_ipv4{};
  by_ipv4.sin_family = AF_INET;
  by_ipv4.sin_port = htons(port);
  by_ipv4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  sockaddr_in6 by_ipv6{};
  by_ipv6.sin6_family = AF_INET6;
  by_ipv6.sin6_port = htons(port);
  by_ipv6.sin6_addr = in6addr_loopback;
  const int client = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int result = family == AF_INET ? ::connect(client, reinterpret_cast<sockaddr*>(&by_ipv4), sizeof(by_ipv4))
                                       : ::connect(client, reinterpret_cast<sockaddr*>(&by_ipv6), sizeof(by_ipv6));
  ::close(client);
  return result == 0;
}

TEST(Listener, AcceptsHostNamesAndWildcards) {
  for (const char* host : {"localhost", "", "::", "0.0.0.0"}) {
    const ListenerSpec spec{.name = "C", .host = host};
    const Opened opened = open_listeners({&spec, 1});
    ASSERT_TRUE(opened) << opened.error();
    EXPECT_TRUE(connects(AF_INET, opened->front().port)) << host;
    close_all(opened);
  }
}

TEST(Listener, AllWildcardsAcceptIpv6) {
  const ListenerSpec probe{.name = "C", .host = "::1"};
  const Opened found = open_listeners({&probe, 1});
  RecordProperty("may_skip", "no IPv6 here");
  if (!found) GTEST_SKIP() << "no IPv6 here";
  close_all(found);
  for (const char* host : {"", "::", "0.0.0.0"}) {
    const ListenerSpec spec{.name = "C", .host = host};
    const Opened opened = open_listeners({&spec, 1});
    ASSERT_TRUE(opened) << opened.error();
    EXPECT_TRUE(connects(AF_INET6, opened->front().port)) << host;
    close_all(opened);
  }
}

TEST(Listener, AnUnknownHostNameIsReportedInOneLine) {
  const ListenerSpec spec{.name = "C", .host = "no-such-host.invalid", .port = 1};
  const Opened refused = open_listeners({&spec, 1});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().rfind("listener C://no-such-host.invalid:1: cannot resolve the host: ", 0), 0u)
      << refused.error();
}

TEST(Listener, AnIpv4AndAnIpv6ListenerCanUseTheSamePort) {
  const ReservedPort reserved("::");  // this wildcard also reserves the port for IPv4
  const std::uint16_t port = reserved.number();
  RecordProperty("may_skip", "no IPv6 here");
  if (port == 0) GTEST_SKIP() << "no IPv6 here";
  const ListenerSpec pair[] = {{.name = "A", .host = "0.0.0.0", .port = port},
                               {.name = "B", .host = "::", .port = port}};
  const Opened opened = open_listeners(pair);
  ASSERT_TRUE(opened) << opened.error();
  close_all(opened);
}

TEST(Listener, AcceptedSocketsInheritTheOptions) {
  const ListenerSpec spec{.name = "C", .host = "127.0.0.1"};
  const Opened opened = open_listeners({&spec, 1});
  ASSERT_TRUE(opened);
  const int client = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(opened->front().port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::connect(client, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  const int accepted = ::accept(opened->front().fd, nullptr, nullptr);
  ASSERT_GE(accepted, 0);
  int value = 0;
  socklen_t length = sizeof(value);
  EXPECT_EQ(::getsockopt(accepted, IPPROTO_TCP, TCP_NODELAY, &value, &length), 0);
  EXPECT_NE(value, 0);
  EXPECT_EQ(::getsockopt(accepted, SOL_SOCKET, SO_KEEPALIVE, &value, &length), 0);
  EXPECT_NE(value, 0);
  ::close(accepted);
  ::close(client);
  close_all(opened);
}

}  // namespace
}  // namespace hayward::net
