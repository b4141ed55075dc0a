// Finds the settings hayward.* that are valid, but do not do what the operator expects. They only get a note, because
// the node can work with them.
// Runs at start-up.
#include <unistd.h>

#include <algorithm>

#include "engine/base/patterns/topic_pattern.h"
#include "engine/base/secret_parts.h"
#include "engine/core/control/configs/own_configs.h"
#include "engine/core/topic_rule_names.h"
#include "tools/server/config/environment.h"
#include "tools/server/config/server_config.h"
#include "tools/server/config/settings.h"

namespace hayward::config {
namespace {

void note_mistakes_in_patterns(const Settings& s, const Properties& raw, std::vector<std::string>& notes) {
  for (const std::string_view key : {core::protected_topics_key, core::topic_name_pattern_key}) {
    const std::string value = s.text(key);
    if (value.empty()) continue;
    const auto read = TopicPattern::read(value);
    if (!read || read->mistake.empty()) continue;
    // The reason quotes the value, but secrets and the values of config providers stay out of the log.
    const bool is_hidden = Settings(raw).text(key) != value || !secret_parts(key, value).empty();
    notes.push_back(std::string(key) + " is probably a mistake: " +
                    (is_hidden ? "`hayward status` shows the reason" : read->mistake) + " (docs/operating/topics.md)");
  }
}

void note_missing_conditions(const Properties& properties, ServerConfig& config) {
  const Settings s(properties);
  const auto note = [&](const std::string& key, const char* reason) {
    config.notes.push_back(key + " has no effect, because " + reason);
  };
  for (const char* key : {"hayward.http.events", "hayward.http.topics"}) {
    if (s.text(key) == "all" && s.text("hayward.http.listener").empty())
      note(key, "there is no status page without hayward.http.listener");
  }
  const bool has_tls = config.security.outgoing.tls ||
                       std::ranges::any_of(config.security.listeners, [](const auto& l) { return l.tls.has_value(); });
  for (const auto& [key, value] : properties) {
    if (key.ends_with("hayward.ssl.crl.location") && !trim(value).empty() && !has_tls)
      note(key, "no listener uses TLS");
  }
  if (s.given("hayward.quorum.fast.failover") && config.node.fast_failover &&
      config.node.fetch_timeout_ms > core::default_fetch_timeout_ms)
    note("hayward.quorum.fast.failover", "controller.quorum.fetch.timeout.ms is above its default");
}

// Kubernetes sets variables such as HAYWARD_PORT for a service of this name, so only the names of settings count.
void note_unread_variables(const Properties& properties, std::vector<std::string>& notes) {
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string variable = *entry;
    const bool has_prefix = variable.starts_with("KAFKA_");
    const std::string setting = setting_of_variable(has_prefix ? variable : "KAFKA_" + variable);
    const std::string key = setting.substr(0, setting.find('='));
    const bool is_own = (key.starts_with("hayward.") && find_key(key) != nullptr) || key.starts_with("hayward.topic") ||
                        core::resembles_mark(key);
    if (!is_own) continue;
    // The container, a start script or a config provider may have put the variable into the settings.
    const auto given = properties.find(key);
    if (given != properties.end() && (has_prefix || trim(given->second) == trim(setting.substr(key.size() + 1))))
      continue;
    notes.push_back("the variable " + variable.substr(0, variable.find('=')) + " has no effect. Settings belong in " +
                    "server.properties; only `hayward container` reads variables, and their names begin with KAFKA_");
  }
}

}  // namespace

void add_notes_on_own_settings(const Properties& properties, const Properties& raw, ServerConfig& config) {
  note_mistakes_in_patterns(Settings(properties), raw, config.notes);
  note_missing_conditions(properties, config);
  note_unread_variables(properties, config.notes);
}

}  // namespace hayward::config
