// See http_settings.h.
#include "tools/server/monitor/http_settings.h"

#include "tools/server/config/listeners.h"

namespace hayward::tools {

std::expected<std::optional<HttpSettings>, std::string> read_http_settings(
    const std::map<std::string, std::string>& properties) {
  constexpr const char* key = "hayward.http.listener";
  const auto value = properties.find(key);
  return parse_http_listener(key, value == properties.end() ? "" : value->second);
}

std::expected<std::optional<HttpSettings>, std::string> parse_http_listener(const char* key, const std::string& value) {
  if (value.empty()) return std::nullopt;
  const auto servers = config::parse_servers(key, value);
  if (!servers) return std::unexpected(servers.error());
  if (servers->size() != 1) return std::unexpected(std::string(key) + ": expected one host:port, found " + value);
  return HttpSettings{servers->front().host, servers->front().port};
}

}  // namespace hayward::tools
