// ListenerSecurity: how the connections of one listener are protected, and how their clients get their user names.
// Owner: the server's start-up code. Only the TLS context changes, when certificates are renewed.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "net/sasl/server_login.h"
#include "net/tls/current_context.h"

namespace hayward::net {

struct ListenerSecurity {
  std::string name;                                // of the listener, for example CONTROLLER
  std::shared_ptr<const tls::CurrentContext> tls;  // null: connections are not encrypted
  std::shared_ptr<const sasl::LoginRules> sasl;    // null: clients do not log in
  // Makes the user name of a client from the subject of its certificate (ssl.principal.mapping.rules). If that fails,
  // the connection is closed when its first request arrives, as in Kafka.
  std::function<std::expected<std::string, std::string>(const std::string& subject)> user_name;
};

}  // namespace hayward::net
