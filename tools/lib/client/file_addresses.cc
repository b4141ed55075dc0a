// See file_addresses.h.
#include "tools/lib/client/file_addresses.h"

#include <algorithm>
#include <vector>

#include "tools/lib/client/addresses.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/settings.h"
#include "tools/server/config/text.h"

namespace hayward::tools {
namespace {

// The advertised name comes first, because a certificate is valid for it. Empty if the file names no host.
std::string own_address(const config::Settings& settings) {
  const auto names = config::split_list(config::upper(settings.text("controller.listener.names")));
  if (names.empty()) return "";
  for (const char* key : {"advertised.listeners", "listeners"}) {
    const auto endpoints = config::parse_listeners(key, settings.text(key)).value_or(std::vector<core::Endpoint>{});
    const auto own = std::ranges::find(endpoints, names.front(), &core::Endpoint::listener);
    if (own != endpoints.end() && !config::is_wildcard(own->host) && own->port != 0) return address_of(*own);
  }
  return "";
}

}  // namespace

std::string controllers_in(const Properties& properties) {
  if (!properties.contains("process.roles")) return "";
  const config::Settings settings(properties);
  std::string list = own_address(settings);
  for (const char* key : {"controller.quorum.voters", "controller.quorum.bootstrap.servers"})
    for (const std::string& item : config::distinct_items(settings.text(key)))
      list += (list.empty() ? "" : ",") + item.substr(item.find('@') + 1);
  std::string distinct;
  for (const std::string& address : split_addresses(list)) distinct += (distinct.empty() ? "" : ",") + address;
  return distinct;
}

}  // namespace hayward::tools
