#include "tools/server/config/security/protocols.h"

#include <algorithm>
#include <array>
#include <optional>

#include "tools/server/config/kafka_keys.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view map_key = "listener.security.protocol.map";
constexpr std::array<std::string_view, 4> protocol_names = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};

std::optional<SecurityProtocol> protocol_of(std::string_view name) {
  const auto known = std::ranges::find(protocol_names, upper(name));
  if (known == protocol_names.end()) return std::nullopt;
  return static_cast<SecurityProtocol>(known - protocol_names.begin());
}

std::expected<ProtocolMap, std::string> parse_protocol_map(std::string_view value) {
  if (has_empty_entry(value)) return std::unexpected(std::string(map_key) + ": expected no empty entry, found one");
  ProtocolMap as_written;  // of two entries with exactly the same name, Kafka takes the last
  for (const auto& entry : split_list(value)) {
    const auto colon = entry.rfind(':');
    if (colon == std::string::npos) {
      return std::unexpected("Error parsing configuration property '" + std::string(map_key) +
                             "': expected NAME:PROTOCOL, found \"" + entry + "\"");
    }
    const std::string_view protocol = trim(std::string_view(entry).substr(colon + 1));
    const auto known = protocol_of(protocol);
    if (!known) {
      return std::unexpected("Invalid security protocol `" + std::string(protocol) + "` defined in " +
                             std::string(map_key));
    }
    as_written[std::string(trim(std::string_view(entry).substr(0, colon)))] = *known;
  }
  ProtocolMap map;
  for (const auto& [name, protocol] : as_written) {
    if (map.emplace(upper(name), protocol).first->second != protocol)
      return std::unexpected(std::string(map_key) + ": expected one protocol for " + upper(name) + ", found two");
  }
  return map;
}

bool names_secure_protocol(std::string_view listener) {
  const auto protocol = protocol_of(listener);
  return protocol && *protocol != SecurityProtocol::plaintext;
}

}  // namespace

std::string_view name_of(SecurityProtocol protocol) { return protocol_names[static_cast<std::size_t>(protocol)]; }

std::expected<ProtocolMap, std::string> read_protocol_map(const Properties& properties,
                                                          const std::vector<std::string>& controller_listeners) {
  const auto given = properties.find(std::string(map_key));
  if (given != properties.end()) return parse_protocol_map(trim(given->second));
  auto map = parse_protocol_map(find_key(map_key)->default_value);
  const auto listeners = properties.find("listeners");
  const bool secure = std::ranges::any_of(controller_listeners, names_secure_protocol) ||
                      (listeners != properties.end() &&
                       std::ranges::any_of(split_list(listeners->second), [](const std::string& listener) {
                         return names_secure_protocol(std::string_view(listener).substr(0, listener.find(':')));
                       }));
  if (!secure)
    for (const auto& name : controller_listeners) (*map)[name] = SecurityProtocol::plaintext;
  return map;
}

}  // namespace hayward::config
