// Finds out whether a listener uses TLS, and whether it needs a login. With the result, the error message of a tool can
// say which security setting is wrong.
// Owner: Client. Only one thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "net/tls/context.h"

namespace hayward::tools {

enum class Login : std::uint8_t { needed, not_needed };

bool uses_tls(const std::string& address, int timeout_ms);
// `tls` is null for a connection that is not encrypted. Returns nullopt if no Kafka listener answers on this kind of
// connection.
std::optional<Login> probe_login_needed(const std::string& address, int timeout_ms,
                                        std::shared_ptr<const net::tls::TlsContext> tls);

}  // namespace hayward::tools
