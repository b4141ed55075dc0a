// TlsStream: encrypts and decrypts the bytes of one connection. It has no socket: the connection passes the received
// bytes in and sends the bytes that come out.
// Owner: one connection; the stream moves with the connection to another shard.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/clear_buffer.h"
#include "net/tls/context.h"
#include "net/tls/encrypted_bytes.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net::tls {

class TlsStream {
 public:
  enum class State : std::uint8_t {
    handshake,  // more bytes from the peer are needed
    open,
    closed,  // the peer has ended the connection properly
    failed,  // see error()
  };

  // For a client, `host` is the name or address that the server's certificate must have. A server ignores `host`.
  explicit TlsStream(std::shared_ptr<const TlsContext> context, const std::string& host = "");
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // A client calls this once, to get its first bytes for the server.
  State begin();
  // Takes bytes from the peer and appends the decrypted text to `text`. Afterwards, output() can contain bytes for the
  // peer. If the state is `failed`, these bytes tell the peer the reason for the failure.
  State receive(Bytes encrypted, Buffer& text);
  // Encrypts the whole text; the result is in output(). Returns false if the connection is closed or has failed. Also
  // returns false if the encryption fails, for example because the peer has sent only a part of a handshake message.
  bool encrypt(Bytes text);

  // The encrypted bytes that must be sent, valid until another function of this object is called.
  Bytes output() const { return bytes_.to_send; }
  void clear_output() { clear_buffer(bytes_.to_send); }
  // Exchanges the output with `empty`, whose memory is used for the next output.
  void swap_output(Buffer& empty) { bytes_.to_send.swap(empty); }
  void reserve_output(std::size_t more) { bytes_.to_send.reserve(bytes_.to_send.size() + more); }

  State state() const { return state_; }
  const std::string& error() const { return error_; }
  // The peer's certificate; nullptr if the peer has sent none.
  CertificatePtr peer_certificate() const;
  // The peer's certificate, followed by the certificates of the authorities that signed it, up to a trusted authority.
  // The list can be incomplete if the verification failed.
  std::vector<CertificatePtr> peer_chain() const;
  std::string version() const { return SSL_get_version(ssl_.get()); }

 private:
  State do_handshake();
  State fail();

  std::shared_ptr<const TlsContext> context_;  // null after the handshake
  std::string host_;
  EncryptedBytes bytes_;
  SslPtr ssl_;
  State state_ = State::handshake;
  std::string error_;
};

}  // namespace hayward::net::tls
