// Hayward understands some addresses and names that stop the start of Kafka's controller. An operator must not learn
// this only while going back to Kafka, so a line in the log names each of them. Runs at start-up.
#include <algorithm>
#include <map>

#include "tools/server/config/address_faults.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/security/protocols.h"
#include "tools/server/config/server_config.h"
#include "tools/server/config/settings.h"

namespace hayward::config {
namespace {

class StrictChecks {
 public:
  StrictChecks(const Properties& properties, ServerConfig& config)
      : settings_(properties),
        config_(config),
        names_(split_list(upper(settings_.text("controller.listener.names")))),
        protocols_(read_protocol_map(properties, names_).value_or(ProtocolMap{})) {}

  void check_names() {
    for (const char* key : {"controller.listener.names", "early.start.listeners"}) {
      for (const std::string& name : split_list(settings_.text(key)))
        expect(std::ranges::count(names_, name) > 0, key, "names of this node's listeners, in upper case");
    }
    expect(!settings_.given("broker.id") || settings_.text("broker.id") != "-1", "broker.id",
           "the same value as node.id");
    for (const char* key : {"advertised.listeners", "log.dir"})
      expect(!settings_.given(key) || !settings_.text(key).empty(), key, "a value that is not empty");
  }

  // Hayward opens all listeners at once, as Kafka's controller does by default.
  void check_early_start() {
    const auto early = split_list(upper(settings_.text("early.start.listeners")));
    const auto is_early = [&](const std::string& name) { return std::ranges::count(early, name) > 0; };
    if (!settings_.given("early.start.listeners") || std::ranges::all_of(names_, is_early)) return;
    config_.net.has_late_listeners = true;
    config_.notes.emplace_back(
        "early.start.listeners: Hayward opens the other listeners early, too. Until the ACLs are loaded, the "
        "authorizer allows only super.users");
  }

  void check_gzip_level() {
    std::int32_t level = -1;
    settings_.integer("compression.gzip.level", level);
    expect(level == -1 || (level >= 1 && level <= 9), "compression.gzip.level", "1 to 9, or -1");
  }

  void check_advertised() {
    constexpr std::string_view key = "advertised.listeners";
    for (const auto& endpoint : parse_listeners(key, settings_.text(key)).value_or(std::vector<core::Endpoint>{}))
      expect(protocols_.contains(endpoint.listener), key, "only names that have a security protocol");
  }

  // Of two entries with exactly the same name, Kafka takes the last. It refuses names that differ only in case.
  Faults check_protocols() {
    constexpr std::string_view key = "listener.security.protocol.map";
    expect(!settings_.text(key).contains(",,"), key, "no empty entry");
    std::map<std::string, std::string> entries;
    for (const std::string& entry : split_list(settings_.text(key))) {
      const auto colon = entry.rfind(':');
      entries[std::string(trim(entry.substr(0, colon)))] = upper(trim(entry.substr(colon + 1)));
    }
    std::map<std::string, std::string> by_listener;
    for (const auto& [name, protocol] : entries) {
      const auto [at, is_new] = by_listener.emplace(upper(name), protocol);
      expect(is_new, key, "each name once");
      if (at->second == protocol) continue;
      return {std::string(key) + ": expected one protocol for " + at->first + ", found " +
              joined({at->second, protocol}) + "; remove one entry"};
    }
    return {};
  }

 private:
  void expect(bool holds, std::string_view key, std::string_view expected) {
    if (holds) return;
    std::string note = std::string(key) + ": Kafka's own controller would not start with this value; it expects " +
                       std::string(expected);
    if (std::ranges::count(config_.notes, note) == 0) config_.notes.push_back(std::move(note));
  }

  Settings settings_;
  ServerConfig& config_;
  std::vector<std::string> names_;
  ProtocolMap protocols_;
};

}  // namespace

Faults check_as_strictly_as_kafka(const Properties& properties, ServerConfig& config) {
  StrictChecks checks(properties, config);
  checks.check_names();
  checks.check_early_start();
  checks.check_gzip_level();
  checks.check_advertised();
  for (std::string& fault : address_faults(config)) config.notes.push_back(std::move(fault));
  return checks.check_protocols();
}

}  // namespace hayward::config
