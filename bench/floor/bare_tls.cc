// See bare_tls.h.
#include "bench/floor/bare_tls.h"

#include <openssl/err.h>

#include <array>

#include "bench/floor/fail.h"

namespace hayward::bench {

net::tls::ContextPtr bare_context(const std::string& keystore, const std::string& truststore) {
  net::tls::ContextPtr context(SSL_CTX_new(TLS_method()));
  SSL_CTX* made = context.get();
  // The defaults would build our own chain anew in each handshake, and issue a second ticket. Neither is needed.
  if (made == nullptr || (SSL_CTX_set_mode(made, SSL_MODE_NO_AUTO_CHAIN) & SSL_MODE_NO_AUTO_CHAIN) == 0 ||
      SSL_CTX_set_num_tickets(made, 1) != 1 || SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) != 1) {
    fail("OpenSSL has refused an option");
  }
  if (SSL_CTX_use_certificate_chain_file(made, keystore.c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(made, keystore.c_str(), SSL_FILETYPE_PEM) != 1) {
    fail("expected a key and a certificate as PEM in " + keystore);
  }
  if (SSL_CTX_load_verify_file(made, truststore.c_str()) != 1) fail("expected a certificate as PEM in " + truststore);
  // Without a session id context, a server that checks certificates issues no ticket.
  const std::array<unsigned char, 1> session_id{};
  if (SSL_CTX_set_session_id_context(made, session_id.data(), session_id.size()) != 1) fail("no session id context");
  SSL_CTX_set_verify(made, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return context;
}

BareTls::BareTls(SSL_CTX* context, bool is_server) : ssl_(SSL_new(context)) {
  if (!ssl_) fail("no memory for a TLS connection");
  SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  is_server ? SSL_set_accept_state(ssl_.get()) : SSL_set_connect_state(ssl_.get());
}

bool BareTls::receive(Bytes received, Buffer& text, Buffer& out) {
  static std::array<Buffer::value_type, SSL3_RT_MAX_PLAIN_LENGTH> record;
  BIO* input = SSL_get_rbio(ssl_.get());
  if (!received.empty() && BIO_write(input, received.data(), static_cast<int>(received.size())) <= 0) return false;
  int count = 0;
  do {
    count = SSL_read(ssl_.get(), record.data(), static_cast<int>(record.size()));
    if (count > 0) text.insert(text.end(), record.begin(), record.begin() + count);
  } while (count > 0 && BIO_ctrl_pending(input) > 0);
  take_output(out);
  if (count > 0 || SSL_get_error(ssl_.get(), count) == SSL_ERROR_WANT_READ) return true;
  ERR_clear_error();  // or SSL_get_error() would report it for the next connection
  return false;
}

bool BareTls::send(Bytes text, Buffer& out) {
  if (SSL_write(ssl_.get(), text.data(), static_cast<int>(text.size())) <= 0) {
    ERR_clear_error();
    return false;
  }
  take_output(out);
  return true;
}

void BareTls::take_output(Buffer& out) {
  BIO* output = SSL_get_wbio(ssl_.get());
  const std::size_t at = out.size();
  const std::size_t count = BIO_ctrl_pending(output);
  if (count == 0) return;
  out.resize(at + count);
  if (BIO_read(output, &out[at], static_cast<int>(count)) != static_cast<int>(count)) fail("OpenSSL has lost bytes");
}

}  // namespace hayward::bench
