// Clients that use rare messages of TLS to harm the server.
#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

#include <atomic>
#include <thread>

#include "net/tls/stream.h"
#include "tests/certificates/certificates.h"
#include "tests/unit/net/harness.h"

namespace hayward::net {
namespace {

using tls::TlsStream;

// Derives a key of TLS 1.3 from a secret (RFC 8446, section 7.1).
Buffer derive(Buffer secret, std::string label, std::size_t size) {
  int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
  std::string digest = "SHA256", prefix = "tls13 ";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode),
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, secret.data(), secret.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_PREFIX, prefix.data(), prefix.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_LABEL, label.data(), label.size()),
      OSSL_PARAM_construct_end()};
  const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kdf(EVP_KDF_fetch(nullptr, "TLS13-KDF", nullptr),
                                                              EVP_KDF_free);
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context(EVP_KDF_CTX_new(kdf.get()), EVP_KDF_CTX_free);
  Buffer key(size);
  EXPECT_EQ(EVP_KDF_derive(context.get(), reinterpret_cast<unsigned char*>(key.data()), size, parameters), 1);
  return key;
}

// Returns the second encrypted record of a client. It contains only the first four bytes of a KeyUpdate message.
// OpenSSL never splits such a short message, so this function encrypts the record itself.
std::string part_of_a_key_update(const Buffer& client_secret) {
  const Buffer key = derive(client_secret, "key", 16);
  Buffer nonce = derive(client_secret, "iv", 12);
  nonce.back() ^= std::byte{1};  // the number of the record
  constexpr char handshake_type = 22, key_update_type = 24;
  const std::string text = {key_update_type, 0, 0, 1, handshake_type};
  std::string record("\x17\x03\x03\0\x15", 5);  // the header: application data, 21 bytes
  const auto bytes = [](auto& from) { return reinterpret_cast<const unsigned char*>(from.data()); };
  unsigned char encrypted[16], tag[16];
  int size = 0;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(EVP_CIPHER_CTX_new(),
                                                                                EVP_CIPHER_CTX_free);
  EVP_EncryptInit_ex(context.get(), EVP_aes_128_gcm(), nullptr, bytes(key), bytes(nonce));
  EVP_EncryptUpdate(context.get(), nullptr, &size, bytes(record), static_cast<int>(record.size()));
  EVP_EncryptUpdate(context.get(), encrypted, &size, bytes(text), static_cast<int>(text.size()));
  EVP_EncryptFinal_ex(context.get(), encrypted + size, &size);
  EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, sizeof(tag), tag);
  record.append(encrypted, encrypted + text.size());
  return record.append(tag, tag + sizeof(tag));
}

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
  Buffer secret;
  for (std::size_t i = 0; i < client_secret.size(); i += 2)
    secret.push_back(static_cast<std::byte>(std::stoi(client_secret.substr(i, 2), nullptr, 16)));
  stream.encrypt(request_frame(18, 0, 1, ""));
  send(part_of_a_key_update(secret));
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
    const tls::SslPtr ssl(SSL_new(client_context_->handle()));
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
