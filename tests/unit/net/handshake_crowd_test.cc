// Many clients begin their TLS handshakes at the same time.
#include <deque>

#include "net/tls/stream.h"
#include "tests/certificates/certificates.h"
#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

TEST_F(NetTest, SeveralThreadsServeACrowdOfHandshakesAndTheCrowdIsReported) {
  const test::Certificate authority = test::make_authority();
  const test::Certificate node = test::make_certificate({}, &authority);
  const auto of_server = tls::TlsContext::make(test::make_identity(node, {}), {}).value();
  const auto of_client =
      tls::TlsContext::make(test::make_identity({}, {&authority}), {.role = tls::Role::client}).value();
  security_ = std::make_shared<const ListenerSecurity>(ListenerSecurity{
      .name = "CONTROLLER", .tls = std::make_shared<tls::CurrentContext>(of_server), .sasl = {}, .user_name = {}});
  start({.handshake_thread = true, .handshake_helpers = 2});
  std::deque<Client> clients;
  while (clients.size() < crowd_of_handshakes + 10) clients.emplace_back(listen_port_);
  ASSERT_TRUE(until([&] { return server_->stats().accepted == clients.size(); }));
  EXPECT_EQ(crowded_, 0) << "silent connections are no queue that moves";
  for (Client& client : clients) {
    tls::TlsStream stream(of_client, "localhost");
    stream.begin();
    const std::uint64_t before = server_->stats().connections;
    ASSERT_TRUE(until([&] {
      if (!stream.output().empty()) client.send_all(stream.output());
      stream.clear_output();
      client.receive();
      Buffer text;
      stream.receive(client.take_received(), text);
      return server_->stats().connections > before;
    }));
  }
  EXPECT_EQ(crowded_, 10);
}

}  // namespace
}  // namespace hayward::net
