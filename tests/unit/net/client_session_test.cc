// New logins on an open connection.
#include "net/inbound/client_session.h"

#include "tests/unit/net/harness.h"
#include "tests/unit/net/sasl/login_requests.h"

namespace hayward::net {
namespace {

using namespace std::string_view_literals;
using sasl::test::handshake;
using sasl::test::token;

constexpr std::string_view alice = "\0alice\0secret"sv;

TEST(ClientSession, AllowsOneNewLoginPerSecond) {
  ClientSession session(sasl::test::rules(9000),
                        {.client = {.name = "alice"}, .mechanism = "PLAIN", .lifetime_ms = 9000}, 0);
  const auto logs_in = [&](std::int64_t at_ms) {
    const auto is_login = [&](const Buffer& frame) {
      return session.check(Bytes(frame).subspan(4), ms_to_ns(at_ms), at_ms).is_login;
    };
    return is_login(handshake()) && is_login(token(alice));
  };
  EXPECT_TRUE(logs_in(1));
  EXPECT_FALSE(logs_in(1000));
  EXPECT_TRUE(logs_in(1001));
}

class LoginTest : public NetTest {
 protected:
  LoginTest() {
    auto security = std::make_shared<ListenerSecurity>();
    security->name = "CONTROLLER";
    security->sasl = sasl::test::rules(60'000);
    security_ = std::move(security);
  }

  metrics::ShardMetrics metrics_;
};

TEST_F(LoginTest, ANewLoginDoesNotCountAsARequest) {
  ServerConfig config;
  config.handshake_thread = true;
  config.metrics = &metrics_;
  start(config);
  echo();
  Client client(listen_port_);
  for (const char* body : {"first", "second"}) {
    for (const Buffer& frame : {handshake(), token(alice)}) {
      client.send_all(frame);
      EXPECT_NE(wait_frame(client), "");
    }
    client.send_all(request_frame(19, 2, 1, body));
    EXPECT_EQ(wait_frame(client), std::string("re:") + body);
  }
  EXPECT_EQ(server_->stats().requests, 2u);
  EXPECT_EQ(server_->stats().replies, 2u);
  std::uint64_t measured = 0;
  for (std::size_t i = 0; i < metrics::Histogram::bucket_count; ++i) measured += metrics_.requests[19].bucket(i);
  EXPECT_EQ(measured, 2u);
}

TEST_F(LoginTest, AListenerWithLoginsNeedsTheHandshakeThread) { EXPECT_DEATH(start(), "clients can log in only"); }

}  // namespace
}  // namespace hayward::net
