// A blocking connection to a listener, encrypted or not.
// Owner: Client. Only one thread may use it.
#pragma once

#include <sys/socket.h>

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "net/system/resolver.h"
#include "net/tls/stream.h"
#include "schemas/runtime/bytes.h"
#include "tools/server/security/key_store/certificate_info.h"

namespace hayward::tools {

class Channel {
 public:
  // `address` is host:port. `tls` is null for a connection that is not encrypted. The timeout applies separately to the
  // connection attempt, to each send and to each receive. The error says what went wrong, without the address.
  static std::expected<Channel, std::string> connect(const std::string& address, int timeout_ms,
                                                     std::shared_ptr<const net::tls::TlsContext> tls);
  Channel(Channel&& other) noexcept;
  Channel& operator=(Channel&&) = delete;
  ~Channel();

  // A name can have several IP addresses. This starts anew with the next one that accepts a connection. If there is
  // none, it returns false and changes nothing.
  bool connect_to_next();
  void set_timeout(int timeout_ms);

  bool send(Bytes bytes);
  // Sends the size of the frame, and the frame.
  bool send_frame(Bytes frame);
  // Fills the whole buffer.
  bool receive(MutableBytes buffer);
  // Finds out whether the listener uses TLS: sends the first message of a TLS handshake, and checks the response.
  bool is_answered_in_tls();
  // Whether the peer closed the connection during the last receive. After a timeout, the result is false.
  bool closed_by_peer() const { return closed_by_peer_; }
  // Why the TLS connection has ended; empty if the peer closed it without a reason.
  std::string tls_error() const { return tls_ == nullptr ? "" : tls_->error(); }
  // The certificate of the listener, and those of the authorities that signed it. Empty without TLS.
  std::vector<key_store::CertificateInfo> certificates() const;
  socklen_t peer_address(sockaddr_storage& out) const;

 private:
  Channel() = default;
  bool handshake();
  bool send_raw(Bytes bytes);
  bool send_encrypted();
  // Receives some bytes, and decrypts them into text_.
  bool receive_more();

  int fd_ = -1;
  int timeout_ms_ = 0;
  std::string host_;
  net::Addresses untried_;
  std::shared_ptr<const net::tls::TlsContext> context_;
  std::unique_ptr<net::tls::TlsStream> tls_;  // null: not encrypted
  Buffer text_;                               // received and decrypted, but not yet returned by receive()
  bool closed_by_peer_ = false;
};

}  // namespace hayward::tools
