// The security protocol of each listener, from listener.security.protocol.map.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "engine/base/properties.h"

namespace hayward::config {

// Kafka's messages use the same numbers for the protocols.
enum class SecurityProtocol : std::int16_t { plaintext = 0, ssl = 1, sasl_plaintext = 2, sasl_ssl = 3 };

constexpr bool uses_tls(SecurityProtocol p) { return p == SecurityProtocol::ssl || p == SecurityProtocol::sasl_ssl; }
constexpr bool uses_sasl(SecurityProtocol p) {
  return p == SecurityProtocol::sasl_plaintext || p == SecurityProtocol::sasl_ssl;
}
std::string_view name_of(SecurityProtocol protocol);

// The protocol of each listener, by the listener's name in upper case.
using ProtocolMap = std::map<std::string, SecurityProtocol>;

// Reads listener.security.protocol.map. If it is not set, a listener named SSL, SASL_PLAINTEXT or SASL_SSL uses the
// protocol of that name. If no listener has one of these names, all controller listeners use PLAINTEXT.
// `controller_listeners` are names in upper case. The error text is the same as in Kafka.
std::expected<ProtocolMap, std::string> read_protocol_map(const Properties& properties,
                                                          const std::vector<std::string>& controller_listeners);

}  // namespace hayward::config
