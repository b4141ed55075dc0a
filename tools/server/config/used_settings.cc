// See used_settings.h.
#include "tools/server/config/used_settings.h"

#include <algorithm>
#include <vector>

#include "tools/server/config/key_checks.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/security/listener_values.h"
#include "tools/server/config/security/protocols.h"
#include "tools/server/config/settings.h"

namespace hayward::config {
namespace {

constexpr const char* protocols_key = "listener.security.protocol.map";

// Finds the settings that only the broker of a combined node reads.
class BrokerSettings {
 public:
  explicit BrokerSettings(const Properties& raw) : raw_(raw) {
    names_ = distinct_items(upper(resolve_setting(raw, "controller.listener.names").value_or("")));
    Properties map;
    if (raw.contains(protocols_key)) map[protocols_key] = resolve_setting(raw, protocols_key).value_or("");
    protocols_ = read_protocol_map(map, names_).value_or(ProtocolMap{});
  }

  bool has(const std::string& name) const {
    if (name.starts_with("listener.name."))
      return std::ranges::none_of(names_, [&](const auto& own) { return name.starts_with(listener_prefix(own)); });
    if (name.starts_with("ssl.")) return is_unused(name, uses_tls);
    if (name.starts_with("sasl.") && name != "sasl.mechanism.controller.protocol") return is_unused(name, uses_sasl);
    if (const Key* key = find_key(name)) return key->use == Use::broker;
    if (is_unlisted_key(name) || name.starts_with("hayward.")) return false;
    // The other keys are those of plug-ins, but one that looks like a typing error gets its note.
    return raw_.at(name).contains("${") || nearest_key(name).empty();
  }

 private:
  // Whether each listener of the controller has another protocol, or a value of its own.
  bool is_unused(const std::string& name, bool (*uses)(SecurityProtocol)) const {
    return std::ranges::all_of(names_, [&](const std::string& listener) {
      const auto protocol = protocols_.find(listener);
      return (protocol != protocols_.end() && !uses(protocol->second)) ||
             raw_.contains(listener_prefix(listener) + name);
    });
  }

  const Properties raw_;
  std::vector<std::string> names_;
  ProtocolMap protocols_;
};

// Reporters run in the JVM, and get the controller's metrics there.
bool is_for_reporters(const Properties::value_type& setting) {
  constexpr std::string_view prefixes[] = {"metric.", "metrics.", "kafka.metrics.", "prometheus.metrics."};
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return setting.first.starts_with(prefix); });
}

bool needs_variables_of(const std::string& name, Purpose purpose) {
  if (purpose == Purpose::serve || name.starts_with("config.providers") || name == protocols_key) return true;
  const Key* key = find_key(name);
  if (key == nullptr || key->use == Use::security) return purpose == Purpose::connect;
  return key->use != Use::broker && key->type != Type::password;
}

}  // namespace

std::expected<std::string, std::string> resolve_setting(const Properties& raw, const std::string& key) {
  const auto found = raw.find(key);
  if (found == raw.end()) return "";
  if (!found->second.contains("${")) return std::string(trim(found->second));
  Properties alone = raw;
  std::erase_if(alone,
                [&](const auto& each) { return each.first != key && !each.first.starts_with("config.providers"); });
  const auto resolved = resolve_variables(alone, make_config_provider);
  if (!resolved) return std::unexpected(resolved.error());
  return std::string(trim(resolved->values.at(key)));
}

std::expected<Roles, std::string> read_roles(const Properties& raw) {
  const auto text = resolve_setting(raw, "process.roles");
  if (!text) return std::unexpected(text.error());
  std::vector<std::string> roles = distinct_items(*text);
  std::ranges::sort(roles);
  if (roles == std::vector<std::string>{"controller"}) return Roles::controller;
  return roles == std::vector<std::string>{"broker", "controller"} ? Roles::combined : Roles::other;
}

bool needs_jvm(const Properties& raw) {
  return read_roles(raw) == Roles::combined || lower(resolve_setting(raw, "hayward.jmx.enable").value_or("")) == "true";
}

Properties used_settings(Properties raw, Purpose purpose) {
  // A client also takes the file of a server for that of a client, if it has security.protocol.
  if (purpose == Purpose::connect && (!raw.contains("process.roles") || raw.contains("security.protocol"))) return raw;
  if (needs_jvm(raw)) std::erase_if(raw, is_for_reporters);
  if (read_roles(raw) == Roles::combined) {
    const BrokerSettings of_broker(raw);
    std::erase_if(raw, [&](const auto& each) { return of_broker.has(each.first); });
    remove_listeners_of_broker(raw);
  }
  std::erase_if(
      raw, [&](const auto& each) { return each.second.contains("${") && !needs_variables_of(each.first, purpose); });
  return raw;
}

void remove_listeners_of_broker(Properties& settings) {
  const auto names = split_list(upper(resolve_setting(settings, "controller.listener.names").value_or("")));
  for (const char* key : {"listeners", "advertised.listeners", "early.start.listeners"}) {
    const auto found = settings.find(key);
    if (found == settings.end()) continue;
    std::vector<std::string> items = split_list(found->second);
    std::erase_if(items, [&](const std::string& item) {
      const std::string name = upper(item.substr(0, item.find(':')));
      return !name.contains("${") && std::ranges::count(names, name) == 0;
    });
    if (items.empty()) settings.erase(found);
    else found->second = joined(items);
  }
}

}  // namespace hayward::config
