// ClientLogin: logs this node in at another controller with SASL. The connection sends other requests only after the
// login.
// Owner: one outgoing connection. Runs on its shard.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "net/sasl/mechanism.h"
#include "net/system/background.h"

namespace hayward::net::sasl {

class ClientLogin {
 public:
  struct Events {
    std::function<void(std::int16_t api_key, std::int16_t api_version, Bytes body)> send;
    // `error` is empty after a successful login. The callback may destroy this object.
    std::function<void(const std::string& error)> ended;
  };

  // The steps of the mechanism run in `background`.
  ClientLogin(std::shared_ptr<const ClientMechanism> mechanism, const std::string& host, Background& background,
              Events events);

  void begin();
  // Handles the body of the response to the last request.
  void receive(Bytes body);
  // After a successful login: how long it is valid. 0: as long as the connection is open.
  std::int64_t lifetime_ms() const { return lifetime_ms_; }

 private:
  void receive_handshake(Bytes body);
  void step(Bytes token);
  void take(Step step);

  const std::shared_ptr<const ClientMechanism> mechanism_;
  const std::shared_ptr<Exchange> exchange_;  // shared with the step that is running
  Background& background_;
  const Events events_;
  const std::shared_ptr<const bool> alive_;  // expires with this object; results that arrive later are ignored
  bool has_chosen_ = false;                  // the server has accepted the mechanism that we have chosen
  bool stepping_ = false;                    // the mechanism handles a token in the background
  bool complete_ = false;                    // our side is complete; only the server's last answer is missing
  std::int64_t lifetime_ms_ = 0;
};

}  // namespace hayward::net::sasl
