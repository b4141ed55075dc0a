// The interface of a SASL mechanism. Both sides of a login send tokens in turns; an Exchange is one side of one login.
// A ServerMechanism lets clients log in here, and a ClientMechanism logs us in at another controller.
// Owner: mechanisms belong to the start-up code and never change, so any thread may use them. An exchange belongs to
// one connection.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "engine/core/event.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net::sasl {

// A node accepts logins before it has caught up with the cluster. A Recheck tells what it has learned since about the
// credential of such a login. Any thread may call it.
enum class Standing : std::uint8_t { unconfirmed, confirmed, withdrawn };
using Recheck = std::function<Standing()>;

// The result of handling one token of the other side.
struct Step {
  enum class State : std::uint8_t { more, complete, failed };

  State state = State::more;
  Buffer token{};  // sent to the other side even if this side is complete, but not if the login has failed

  // Set only if the login is complete, on the server's side:
  core::Client client{};  // the client that has logged in
  // If not empty: why the client gets no valid user name. Kafka then accepts the login, but closes the connection at
  // its first request.
  std::string client_error{};
  std::optional<std::int64_t> expires_ms{};  // when the credential of the client expires, in ms since 1970
  Recheck recheck{};                         // empty if the credential needs no confirmation

  // Set only if the login has failed:
  std::string error{};   // sent to the client; if empty, the client gets Kafka's general text, which names no cause
  std::string reason{};  // for our own log, without secrets; empty: the same as `error`
};

inline Step fail(std::string error, std::string reason = {}) {
  return {.state = Step::State::failed, .error = std::move(error), .reason = std::move(reason)};
}

class Exchange {
 public:
  virtual ~Exchange() = default;
  // Handles the next token of the other side. The client sends the first token, so on the client's side, the first call
  // gets an empty `token` and returns the token to send. `now_ms` is the time since 1970. Not called again after the
  // login is complete or has failed.
  virtual Step handle(Bytes token, std::int64_t now_ms) = 0;
};

class ServerMechanism {
 public:
  virtual ~ServerMechanism() = default;
  virtual std::string_view name() const = 0;  // for example "PLAIN"
  // An exchange may use the CPU for some milliseconds and read files, but must not wait for the network: all new
  // connections share one thread.
  virtual std::unique_ptr<Exchange> begin() const = 0;
};

class ClientMechanism {
 public:
  virtual ~ClientMechanism() = default;
  virtual std::string_view name() const = 0;
  // `host` is the host name or address of the server, as it was configured. The exchange may wait for the network, for
  // example to get a ticket: it runs on a thread of its own. The exchange may refer to this mechanism, so the mechanism
  // must live longer.
  virtual std::unique_ptr<Exchange> begin(const std::string& host) const = 0;
};

}  // namespace hayward::net::sasl
