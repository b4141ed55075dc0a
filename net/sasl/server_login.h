// ServerLogin: the server's side of a SASL login. It checks that the client sends the right requests in the right
// order, and gives the same answers as Kafka. It takes received bytes and returns the bytes to send. It also handles a
// re-authentication on an open connection.
// Owner: one connection, on the thread that handles its login.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/sasl/mechanism.h"
#include "net/wire/request_header.h"

namespace hayward::net::sasl {

// How clients log in at one listener. Never changes.
struct LoginRules {
  struct Offer {
    std::shared_ptr<const ServerMechanism> mechanism;
    std::int64_t max_session_ms = 0;  // connections.max.reauth.ms; 0: no limit
  };
  std::vector<Offer> offers;
  std::int32_t max_request_bytes = 524288;  // sasl.server.max.receive.size
  std::int64_t failure_delay_ms = 100;      // connection.failed.authentication.delay.ms
};

// A client that has logged in.
struct Session {
  core::Client client;
  std::string mechanism{};
  std::string client_error{};  // see Step
  // How long the session may last, counted from the login. nullopt: as long as the connection is open.
  std::optional<std::int64_t> lifetime_ms{};
  Recheck recheck{};  // see Step
};

class ServerLogin {
 public:
  enum class State : std::uint8_t {
    running,
    complete,  // see session()
    refused,   // send the result of take_last_answer() after failure_delay_ms, then close the connection
    closed,    // close the connection at once
  };

  // `present` is the current session if the client logs in again (KIP-368), otherwise null.
  explicit ServerLogin(std::shared_ptr<const LoginRules> rules, const Session* present = nullptr);

  // Handles the complete requests in `received` and removes them. Appends the answers to `to_send`. Requests that
  // follow the login stay in `received`. `now_ms` is the time since 1970.
  State receive(Buffer& received, Buffer& to_send, std::int64_t now_ms);
  // Handles one request and returns its answer. Both the request and the answer are without the length field.
  std::optional<Buffer> handle(Bytes request, std::int64_t now_ms);

  State state() const { return state_; }
  const Session& session() const { return session_; }
  // The answer to a refused login, with its length field. It may be empty.
  Buffer take_last_answer() { return std::move(last_answer_); }
  // Why the login has failed, for the log.
  const std::string& reason() const { return reason_; }
  // Whether the login has failed because of LoginRules::max_request_bytes.
  bool got_too_large_request() const { return got_too_large_request_; }
  const LoginRules& rules() const { return *rules_; }

 private:
  enum class Expected : std::uint8_t { versions_or_handshake, handshake, authenticate, raw_token };

  std::optional<Buffer> handle_versions(const RequestHeader& header);
  std::optional<Buffer> handle_handshake(const RequestHeader& header);
  std::optional<Buffer> handle_authenticate(const RequestHeader& header, std::int64_t now_ms);
  std::optional<Buffer> handle_raw_token(Bytes token, std::int64_t now_ms);
  Step step(Bytes token, std::int64_t now_ms);
  void complete(Step& step, std::int64_t now_ms);
  std::optional<Buffer> close(std::string reason);
  std::optional<Buffer> refuse(std::optional<Buffer> answer, std::string reason);

  const std::shared_ptr<const LoginRules> rules_;
  const std::optional<Session> present_;
  State state_ = State::running;
  bool got_too_large_request_ = false;
  Expected expected_;
  const LoginRules::Offer* offer_ = nullptr;  // the mechanism that the client has chosen
  std::unique_ptr<Exchange> exchange_;        // null if the client wants to change its mechanism while logged in
  Session session_;
  Buffer last_answer_;
  std::string reason_;
};

}  // namespace hayward::net::sasl
