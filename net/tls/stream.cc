#include "net/tls/stream.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <array>
#include <utility>

#include "net/tls/certificate_checks.h"
#include "schemas/runtime/assert.h"

namespace hayward::net::tls {
namespace {

// Like Java, removes a dot at the end of the host name. Sends the name to the server (SNI) only if it still contains a
// dot.
bool expect_host(SSL* ssl, std::string& host) {
  while (host.ends_with('.')) host.pop_back();
  if (SSL_set_app_data(ssl, &host) != 1) return false;  // see TrustRules
  return is_address(host) || !host.contains('.') || SSL_set_tlsext_host_name(ssl, host.c_str()) == 1;
}

}  // namespace

TlsStream::TlsStream(std::shared_ptr<const TlsContext> context, const std::string& host)
    : context_(std::move(context)), host_(host), ssl_(context_->begin_handshake()) {
  BIO* bio = bytes_.make_bio();
  SSL_set_bio(ssl_.get(), bio, bio);
  if (context_->options().role == Role::server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
    forget_errors();
    if (!expect_host(ssl_.get(), host_)) fail();
  }
}

TlsStream::State TlsStream::begin() { return state_ == State::failed ? state_ : do_handshake(); }

TlsStream::State TlsStream::do_handshake() {
  forget_errors();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) {
    TlsContext::end_handshake(ssl_.get());
    context_.reset();
    return state_ = State::open;
  }
  const int error = SSL_get_error(ssl_.get(), result);
  if (error == SSL_ERROR_WANT_READ) return state_;
  // A server that stops can say goodbye in the middle of the handshake, which is no refusal.
  if (error == SSL_ERROR_ZERO_RETURN && SSL_is_server(ssl_.get()) == 0) return state_ = State::closed;
  return fail();
}

TlsStream::State TlsStream::receive(Bytes encrypted, Buffer& text) {
  if (state_ == State::closed || state_ == State::failed) return state_;
  bytes_.received = encrypted;
  if (state_ == State::handshake && do_handshake() != State::open) return state_;
  std::array<std::byte, 16384> record;  // the largest TLS record
  while (!bytes_.received.empty() || SSL_pending(ssl_.get()) > 0) {
    forget_errors();
    const int count = SSL_read(ssl_.get(), record.data(), static_cast<int>(record.size()));
    if (count > 0) {
      text.insert(text.end(), record.begin(), record.begin() + count);
      continue;
    }
    const int error = SSL_get_error(ssl_.get(), count);
    if (error == SSL_ERROR_WANT_READ) return state_;
    if (error == SSL_ERROR_ZERO_RETURN) return state_ = State::closed;
    return fail();
  }
  return state_;
}

bool TlsStream::encrypt(Bytes text) {
  HAYWARD_ASSERT(state_ != State::handshake, "requests and responses are sent after the handshake");
  if (state_ != State::open) return false;
  forget_errors();
  std::size_t written = 0;
  // One call encrypts the whole text, because EncryptedBytes accepts any number of bytes.
  if (!text.empty() && SSL_write_ex(ssl_.get(), text.data(), text.size(), &written) != 1) fail();
  return state_ == State::open;
}

TlsStream::State TlsStream::fail() {
  const long verification = SSL_get_verify_result(ssl_.get());
  error_ = verification != X509_V_OK ? X509_verify_cert_error_string(verification) : take_error();
  return state_ = State::failed;
}

CertificatePtr TlsStream::peer_certificate() const { return CertificatePtr(SSL_get1_peer_certificate(ssl_.get())); }

std::vector<CertificatePtr> TlsStream::peer_chain() const {
  std::vector<CertificatePtr> chain;
  const STACK_OF(X509)* verified = SSL_get0_verified_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(verified); ++i) chain.push_back(share(sk_X509_value(verified, i)));
  return chain;
}

}  // namespace hayward::net::tls
