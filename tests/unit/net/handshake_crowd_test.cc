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

TEST_F(NetTest, NewcomersPushOutHandshakesThatWaitAndEachConnectionIsCountedOnce) {
  const auto context = tls::TlsContext::make(test::make_identity(test::make_certificate({}), {}), {}).value();
  security_ = std::make_shared<const ListenerSecurity>(ListenerSecurity{
      .name = "CONTROLLER", .tls = std::make_shared<tls::CurrentContext>(context), .sasl = {}, .user_name = {}});
  voters_ = {.listener = "CONTROLLER", .exist = [] { return true; }, .are_connected = [] { return false; }};
  const auto counts = std::make_shared<ListenerCounts>();
  counts->add_listener("CONTROLLER");
  start({.limits = {.listeners = {{"CONTROLLER", {.connections = 1}}}},
         .listener_counts = counts,
         .handshake_thread = true});
  constexpr std::size_t surplus = 10;
  std::deque<Client> clients;
  while (clients.size() < 1 + max_waiting_arrivals + surplus) {
    clients.emplace_back(listen_port_);
    ASSERT_TRUE(until([&] { return server_->stats().accepted == clients.size(); }));
  }
  ASSERT_TRUE(until([&] { return closed_for(CloseReason::too_many_connections) == surplus; }));
  EXPECT_EQ(counts->of("CONTROLLER"), 1);
  clients.clear();
  ASSERT_TRUE(until([&] { return closed_for(CloseReason::peer_closed) == 1 + max_waiting_arrivals; }));
  EXPECT_EQ(counts->of("CONTROLLER"), 0);
}

}  // namespace
}  // namespace hayward::net
