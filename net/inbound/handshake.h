// Handshake: the TLS handshake and the SASL login of one new connection, without its socket. It takes the bytes that
// arrive, and returns the bytes to send.
// Owner: Handshakes. Runs on its thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "engine/core/reached_limit.h"
#include "engine/core/types.h"
#include "engine/host/ring/ring.h"
#include "net/inbound/listener_security.h"
#include "net/inbound/stats.h"
#include "net/tls/stream.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net {

struct NewConnection {
  ring::Fd fd = -1;
  const ListenerSecurity* security = nullptr;  // of the listener
  core::ClientAddress address;
  std::shared_ptr<const tls::TlsContext> context;  // null: without TLS, or the handshake has ended
  std::unique_ptr<sasl::ServerLogin> login{};      // null: without SASL
  std::unique_ptr<tls::TlsStream> stream{};        // null until the client has sent something
  Buffer text{};                                   // what the client has already sent after the handshake and the login
  std::string error{};  // not empty: the handshake or the login has failed, and the descriptor is closed
  CloseReason reason = CloseReason::tls_error;  // the kind of `error`
  std::optional<core::Limit> limit{};           // that has caused `error`
};

class Handshake {
 public:
  enum class State : std::uint8_t {
    running,
    complete,
    refused,  // send the answer of refuse() after the delay, then close the connection
    failed,   // close the connection
  };

  explicit Handshake(NewConnection connection) : connection_(std::move(connection)) {}

  const NewConnection& connection() const { return connection_; }
  // Takes the next bytes of the client, and appends the answers to `to_send`. If `bytes` is empty, the client has
  // closed the connection. The caller must send everything in `to_send` before it acts on the new state().
  void receive(Bytes bytes, Buffer& to_send);
  State state() const;
  std::string error() const;  // the reason for the state `refused` or `failed`
  // Appends the answer to a refused login. The answer may be empty.
  void refuse(Buffer& to_send);
  // Passes the ownership of the connection to the caller. `error` is empty if the connection can be used.
  NewConnection end(std::string error);

 private:
  bool is_ready_for_login() const;
  void answer(Bytes text, Buffer& to_send);

  NewConnection connection_;
  bool has_received_ = false;
  std::string error_;
};

}  // namespace hayward::net
