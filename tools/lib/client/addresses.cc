// See addresses.h.
#include "tools/lib/client/addresses.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "tools/server/config/listeners.h"
#include "tools/server/process/hidden_texts.h"

namespace hayward::tools {
namespace {

constexpr std::string_view before_malformed = "expected host:port, found ";

// An error without its address, and all addresses that have it.
struct SharedError {
  std::string_view before, after;
  std::vector<std::string_view> addresses;
};

SharedError split_at_address(std::string_view error) {
  if (error.starts_with(before_malformed)) return {before_malformed, "", {error.substr(before_malformed.size())}};
  const std::string_view first = error.substr(0, error.find(": "));
  if (is_host_and_port(first)) return {"", error.substr(first.size()), {first}};
  return {error, "", {}};
}

}  // namespace

std::vector<std::string> split_addresses(std::string_view list) {
  return config::distinct_items(config::plain_addresses(list));
}

std::optional<std::string> host_in(std::string_view address) {
  const auto servers = config::parse_servers("", address);
  if (!servers || servers->size() != 1 || servers->front().port == 0) return std::nullopt;
  return servers->front().host;
}

std::string malformed_address_error(std::string_view address) {
  return fmt::format("{}\"{}\"", before_malformed, without_secrets(address));
}

std::string join_address_errors(const std::vector<std::string>& errors) {
  std::vector<SharedError> shared;
  for (const std::string& error : errors) {
    SharedError next = split_at_address(error);
    const auto same = std::ranges::find_if(
        shared, [&](const SharedError& each) { return each.before == next.before && each.after == next.after; });
    if (same == shared.end()) shared.push_back(std::move(next));
    else same->addresses.insert(same->addresses.end(), next.addresses.begin(), next.addresses.end());
  }
  std::string line;
  for (const SharedError& each : shared)
    line += fmt::format("{}{}{}{}", line.empty() ? "" : ". ", each.before, fmt::join(each.addresses, ", "), each.after);
  return line;
}

}  // namespace hayward::tools
