// Watch connections to real ports on loopback. A connection that went to a wrong address, or took a reset for FIN,
// could fence a living broker.
#include "engine/host/driver/watch_connections.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>

#include <cstring>
#include <deque>
#include <variant>

#include "tests/unit/real_port.h"
#include "tests/unit/reserved_port.h"

namespace hayward::driver {
namespace {

using State = core::WatchNews::State;

class WatchConnectionsTest : public testing::Test {
 protected:
  ~WatchConnectionsTest() override {
    connections_.stop();
    for (int i = 0; i < 10; ++i) port_->run_once(false);
    port_.reset();
  }

  void watch(std::int32_t id, const core::ClientAddress& address, std::vector<std::uint16_t> ports) {
    connections_.carry_out({{NodeId{id}, BrokerEpoch{7}}, address, std::move(ports)});
  }
  core::WatchNews next() {
    while (news_.empty()) {
      connections_.begin_attempts();
      port_->run_once(true);
      for (const core::Event& event : connections_.take_news()) news_.push_back(std::get<core::WatchNews>(event));
    }
    const core::WatchNews first = news_.front();
    news_.pop_front();
    return first;
  }
  // Returns the broker's end of the connection.
  int open_connection(const ReservedPort& listener, const core::ClientAddress& address) {
    const ReservedPort refusing;
    EXPECT_EQ(::listen(listener.fd(), 4), 0);
    watch(1, address, {refusing.number(), listener.number()});
    const core::WatchNews news = next();
    EXPECT_EQ(news.state, State::open);
    EXPECT_EQ(news.port, listener.number());
    return ::accept4(listener.fd(), nullptr, nullptr, SOCK_CLOEXEC);
  }

  static constexpr core::ClientAddress second_loopback{{127, 0, 0, 2}, 4};

 private:
  std::unique_ptr<ring::Port> port_ = open_real_port();
  WatchConnections connections_{*port_, Settings{.session_timeout_ms = 600'000, .max_watch_connections = 1}};
  std::deque<core::WatchNews> news_;
};

TEST_F(WatchConnectionsTest, TheEndOfAProcessIsFollowedByAttemptsThatFail) {
  const ReservedPort listener("127.0.0.2");
  const int connection = open_connection(listener, second_loopback);
  ::shutdown(listener.fd(), SHUT_RDWR);
  EXPECT_EQ(::write(connection, "alert", 5), 5);
  ::close(connection);
  for (int failures = 0; failures < 3; ++failures) {
    const core::WatchNews news = next();
    EXPECT_EQ(news.state, State::closed);
    EXPECT_EQ(news.failures, failures);
  }
}

TEST_F(WatchConnectionsTest, AResetIsNoEvidenceAndTheConnectionIsOpenedAgain) {
  const ReservedPort listener("127.0.0.2");
  const int connection = open_connection(listener, second_loopback);
  const linger with_reset{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(connection, SOL_SOCKET, SO_LINGER, &with_reset, sizeof with_reset);
  ::close(connection);
  EXPECT_EQ(next().state, State::lost);
  EXPECT_EQ(next().state, State::open);
}

TEST_F(WatchConnectionsTest, AConnectionWaitsForAFreeDescriptor) {
  const ReservedPort listener("127.0.0.2");
  const int connection = open_connection(listener, second_loopback);
  watch(2, second_loopback, {listener.number()});
  watch(1, {}, {});
  EXPECT_EQ(next().broker.id, NodeId{2});
  char byte = 0;
  EXPECT_EQ(::read(connection, &byte, 1), 0) << "the first connection is closed, and nothing was ever sent on it";
  ::close(connection);
}

TEST_F(WatchConnectionsTest, AConnectionThatHasEndedKeepsItsDescriptor) {
  const ReservedPort listener("127.0.0.2");
  const ReservedPort other("127.0.0.2");
  const int connection = open_connection(listener, second_loopback);
  EXPECT_EQ(::listen(other.fd(), 4), 0);
  watch(2, second_loopback, {other.number()});
  ::shutdown(listener.fd(), SHUT_RDWR);
  ::close(connection);
  for (int failures = 0; failures < 4; ++failures) {
    const core::WatchNews news = next();
    ASSERT_EQ(news.broker.id, NodeId{1});
    EXPECT_EQ(news.was_refused, failures > 0);
  }
}

TEST_F(WatchConnectionsTest, ReachAnIpv6Port) {
  const ReservedPort listener("::1");
  RecordProperty("may_skip", "no IPv6 here");
  if (listener.number() == 0) GTEST_SKIP() << "no IPv6 here";
  core::ClientAddress address{{}, sizeof in6addr_loopback};
  std::memcpy(address.bytes.data(), &in6addr_loopback, sizeof in6addr_loopback);
  ::close(open_connection(listener, address));
  EXPECT_EQ(next().state, State::closed);
}

}  // namespace
}  // namespace hayward::driver
