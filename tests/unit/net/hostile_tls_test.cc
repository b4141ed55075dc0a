// Clients that use rare messages of TLS to harm the server.
#include <atomic>
#include <thread>

#include "net/tls/stream.h"
#include "tests/certificates/certificates.h"
#include "tests/certificates/record_writer.h"
#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

using tls::TlsStream;

class HostileTlsTest : public NetTest {
 protected:
  HostileTlsTest() {
    const auto context = tls::TlsContext::make(test::make_identity(node_, {}), {});
    security_ = std::make_shared<const ListenerSecurity>(
        ListenerSecurity{.name = "CONTROLLER",
                         .tls = std::make_shared<tls::CurrentContext>(context.value()),
                         .sasl = {},
                         .user_name = {}});
    client_context_ = tls::TlsContext::make(test::make_identity({}, {&authority_}),
                                            {.role = tls::Role::client, .cipher_suites = {"TLS_AES_128_GCM_SHA256"}})
                          .value();
  }

  const test::Certificate authority_ = test::make_authority();
  const test::Certificate node_ = test::make_certificate({}, &authority_);
  std::shared_ptr<const tls::TlsContext> client_context_;
};

// If a client has sent only a part of a handshake message, OpenSSL cannot encrypt a response to this client. So the
// server must close the connection.
TEST_F(HostileTlsTest, AClientThatSendsAPartOfATlsMessageIsDisconnected) {
  static std::string client_secret;  // in hexadecimal digits
  SSL_CTX_set_keylog_callback(client_context_->handle(), [](const SSL*, const char* line) {
    const std::string_view text = line;
    if (text.starts_with("CLIENT_TRAFFIC_SECRET_0 ")) client_secret = text.substr(text.rfind(' ') + 1);
  });
  start({.handshake_thread = true});
  on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, Buffer(100'000)); };
  Client client(listen_port_);
  TlsStream stream(client_context_, "localhost");
  stream.begin();
  const auto send = [&](std::string_view more = {}) {
    client.send_all(std::string(as_text(stream.output())).append(more));
    stream.clear_output();
  };
  send();
  ASSERT_TRUE(until([&] {
    client.receive();
    Buffer text;
    stream.receive(client.take_received(), text);
    return stream.state() == TlsStream::State::open;
  }));
  stream.encrypt(request_frame(18, 0, 1, ""));
  const std::string part_of_a_key_update = {24, 0, 0, 1};
  send(test::RecordWriter(client_secret, 1).record(test::RecordWriter::handshake, part_of_a_key_update));
  EXPECT_TRUE(until([&] { return client.ended(); }));
  EXPECT_EQ(requests_.size(), 1u);
  EXPECT_EQ(closed_for(CloseReason::tls_error), 1u);
}

// The server answers each KeyUpdate, but the client does not read the answers.
TEST_F(HostileTlsTest, AClientThatReadsNoTlsMessagesIsDisconnected) {
  start({.handshake_thread = true});
  std::atomic<bool> refused = false;
  std::thread client([&] {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const sockaddr_in address = loopback(listen_port_);
    EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
    const tls::SslPtr ssl = client_context_->begin_handshake();
    std::string host = "localhost";
    SSL_set_app_data(ssl.get(), &host);  // the context checks the certificate against this host
    SSL_set_fd(ssl.get(), fd);
    EXPECT_EQ(SSL_connect(ssl.get()), 1);
    constexpr int max_updates = 1'000'000;  // enough to fill all buffers: the answers would have 27 MB
    for (int i = 0; i < max_updates && !refused; ++i) {
      SSL_key_update(ssl.get(), SSL_KEY_UPDATE_REQUESTED);
      refused = SSL_do_handshake(ssl.get()) != 1;
    }
    ::close(fd);
  });
  EXPECT_TRUE(until([&] { return refused.load(); }));
  refused = true;
  client.join();
  EXPECT_EQ(closed_for(CloseReason::tls_error), 1u);
}

}  // namespace
}  // namespace hayward::net
