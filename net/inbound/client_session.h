// ClientSession: the SASL session of the client on one connection. When the session has expired, the client must log in
// again: any other request closes the connection. Owner: one connection; it moves with the connection to another shard.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "net/sasl/server_login.h"

namespace hayward::net {

class ClientSession {
 public:
  // `now_ns` is the current time of the event loop.
  ClientSession(std::shared_ptr<const sasl::LoginRules> rules, sasl::Session session, std::int64_t now_ns);

  const std::shared_ptr<const core::Client>& client() const { return client_; }
  const std::string& client_error() const { return session_.client_error; }

  // What to do with a request.
  struct Verdict {
    bool is_login = false;           // the request is part of a new login; its response is `answer`
    std::optional<Buffer> answer{};  // without the length field
    std::string refusal{};           // not empty: send the answer if there is one, then close the connection
  };
  Verdict check(Bytes request, std::int64_t now_ns, std::int64_t wall_ms);

 private:
  void begin(sasl::Session session, std::int64_t now_ns);
  bool begins_login(Bytes request, std::int64_t now_ns) const;

  const std::shared_ptr<const sasl::LoginRules> rules_;
  sasl::Session session_;
  std::shared_ptr<const core::Client> client_;
  std::int64_t next_login_ns_ = INT64_MIN;    // the client must not log in again before this time
  std::optional<std::int64_t> ends_ns_;       // end of the session; nullopt: it lasts as long as the connection
  std::unique_ptr<sasl::ServerLogin> login_;  // null: the client is not logging in again
};

}  // namespace hayward::net
