#include "tools/server/config/listeners.h"

#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

using core::Endpoint;

std::string fault(std::string_view key, std::string_view form, std::string_view found) {
  return std::string(key) + ": expected " + std::string(form) + ", found \"" + std::string(found) + "\"";
}

// Reads "host:port" or "[::1]:port" into `endpoint`. False when `text` has another form.
bool parse_address(std::string_view text, Endpoint& endpoint) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return false;
  std::string_view host = trim(text.substr(0, colon));
  // Kafka does not demand the brackets around an IPv6 address.
  if (host.starts_with('[')) host.remove_prefix(1);
  if (host.ends_with(']')) host.remove_suffix(1);
  if (host.contains(':') && (!is_valid_host(host) || std::ranges::count(host, ':') < 2)) return false;
  const auto port = parse_integer(text.substr(colon + 1));
  if (!port || *port < 0 || *port > 65535) return false;
  endpoint.host = host;
  endpoint.port = static_cast<std::uint16_t>(*port);
  return true;
}

}  // namespace

bool is_valid_host(std::string_view host) {
  return std::ranges::all_of(host,
                             [](char c) { return is_letter(c) || std::string_view("0123456789-%._:").contains(c); });
}

std::vector<std::string> distinct_items(std::string_view list) {
  std::vector<std::string> items;
  for (std::string& item : split_list(list))
    if (std::ranges::find(items, item) == items.end()) items.push_back(std::move(item));
  return items;
}

std::string plain_addresses(std::string_view list) {
  std::string plain;
  for (std::string& item : distinct_items(list)) {
    const std::size_t start = item.find('@') + 1;  // 0 if there is no id
    if (const auto name_end = item.find("://", start); name_end != std::string::npos)
      item.erase(start, name_end + 3 - start);
    if (item.rfind(':') == start) item.insert(start, "localhost");
    plain += item + ',';
  }
  return plain;
}

std::expected<std::vector<Endpoint>, std::string> parse_listeners(std::string_view key, std::string_view value) {
  constexpr std::string_view form = "NAME://host:port";
  std::vector<Endpoint> endpoints;
  for (const auto& item : distinct_items(value)) {
    Endpoint endpoint;
    const auto separator = item.find("://");
    if (separator == std::string::npos || separator == 0 ||
        !parse_address(std::string_view(item).substr(separator + 3), endpoint)) {
      return std::unexpected(fault(key, form, item));
    }
    endpoint.listener = upper(std::string_view(item).substr(0, separator));
    endpoints.push_back(std::move(endpoint));
  }
  return endpoints;
}

std::expected<std::vector<Endpoint>, std::string> parse_servers(std::string_view key, std::string_view value) {
  std::vector<Endpoint> endpoints;
  for (const auto& item : split_list(value)) {
    Endpoint endpoint;
    if (!parse_address(item, endpoint) || endpoint.host.empty()) return std::unexpected(fault(key, "host:port", item));
    endpoints.push_back(std::move(endpoint));
  }
  return endpoints;
}

std::expected<std::vector<core::Voter>, std::string> parse_voters(std::string_view key, std::string_view value,
                                                                  const std::string& listener) {
  std::vector<core::Voter> voters;
  for (const auto& item : split_list(value)) {
    core::Voter voter;
    Endpoint endpoint;
    const auto at = item.find('@');
    const auto id = at == std::string::npos ? std::nullopt : parse_integer(std::string_view(item).substr(0, at));
    if (!id || *id < 0 || *id > INT32_MAX || !parse_address(std::string_view(item).substr(at + 1), endpoint) ||
        endpoint.host.empty()) {
      return std::unexpected(fault(key, "id@host:port", item));
    }
    voter.id = NodeId{static_cast<std::int32_t>(*id)};
    endpoint.listener = listener;
    voter.endpoints.push_back(std::move(endpoint));
    voters.push_back(std::move(voter));
  }
  return voters;
}

}  // namespace hayward::config
