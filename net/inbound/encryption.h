// Encryption: the TLS part of a connection. Decrypts received bytes, and encrypts a response piece by piece while it is
// being sent. TLS also sends bytes of its own: session tickets, key updates and errors.
// Owner: one connection; it moves with the connection to another shard.
#pragma once

#include <sys/uio.h>

#include <memory>
#include <span>

#include "engine/host/driver/ports.h"
#include "net/inbound/listener_security.h"
#include "net/inbound/output.h"
#include "net/tls/stream.h"

namespace hayward::net {

class Encryption {
 public:
  // `security` describes the listener that has accepted the connection.
  Encryption(std::unique_ptr<tls::TlsStream> stream, const ListenerSecurity& security);

  // Appends the decrypted bytes to `text`.
  tls::TlsStream::State receive(Bytes encrypted, Buffer& text);
  // Returns the next encrypted bytes to send, or an empty span if there are none. `response` is the response that is
  // being sent, if any. The returned memory stays valid until sent() has been called for all of these bytes.
  std::span<const iovec> next(Output& response);
  void sent(std::size_t bytes) { sent_ += bytes; }

  const tls::TlsStream& stream() const { return *stream_; }
  bool has_failed() const { return stream_->state() == tls::TlsStream::State::failed; }
  // The user whose name is in the client's certificate. Null during the handshake, and if the client has no
  // certificate.
  const std::shared_ptr<const core::Client>& client() const { return client_; }
  // Why the client's certificate gives no valid user name; empty if there is no such error. After such an error, the
  // connection is closed when its first request arrives, as in Kafka.
  const std::string& client_error() const { return client_error_; }

 private:
  void encrypt_next(Output& response);
  void identify_client();

  const ListenerSecurity& security_;
  std::unique_ptr<tls::TlsStream> stream_;
  std::shared_ptr<const core::Client> client_;
  std::string client_error_;
  Buffer sending_;
  std::size_t sent_ = 0;
  iovec part_{};
};

}  // namespace hayward::net
