#include "tools/server/config/security/listener_values.h"

#include <algorithm>
#include <utility>

#include "tools/server/config/kafka_keys.h"
#include "tools/server/config/text.h"

namespace hayward::config {

std::string listener_prefix(std::string_view listener) { return "listener.name." + lower(listener) + "."; }

std::optional<std::string> ListenerValues::given(const std::string& name) const {
  const auto at = properties_.find(name);
  if (at == properties_.end()) return std::nullopt;
  return std::string(trim(at->second));
}

std::optional<std::string> ListenerValues::find_prefixed(std::string_view key) const {
  return given(prefix_ + std::string(key));
}

std::optional<std::string> ListenerValues::find_of_mechanism(std::string_view mechanism, std::string_view key) const {
  return find_prefixed(lower(mechanism) + "." + std::string(key));
}

std::optional<std::string> ListenerValues::find(std::string_view key) const {
  if (auto value = find_prefixed(key)) return value;
  if (auto value = given(std::string(key))) return value;
  const Key* known = find_key(key);
  if (known == nullptr || known->default_value.empty()) return std::nullopt;
  return std::string(known->default_value);
}

std::optional<Secret> ListenerValues::secret(std::string_view key) const {
  auto value = find(key);
  if (!value) return std::nullopt;
  return Secret(std::move(*value));
}

std::vector<std::string> ListenerValues::list(std::string_view key) const {
  std::vector<std::string> items;
  for (auto& item : split_list(text(key)))
    if (std::ranges::find(items, item) == items.end()) items.push_back(std::move(item));
  return items;
}

std::int64_t ListenerValues::integer(std::string_view key) const { return parse_integer(text(key)).value_or(0); }

bool ListenerValues::boolean(std::string_view key) const { return lower(text(key)) == "true"; }

}  // namespace hayward::config
