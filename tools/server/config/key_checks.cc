#include "tools/server/config/key_checks.h"

#include <algorithm>
#include <array>
#include <utility>

#include "engine/base/counted.h"
#include "engine/base/patterns/topic_pattern.h"
#include "engine/core/control/configs/own_configs.h"
#include "engine/core/control/configs/switches.h"
#include "engine/core/node/zk_migration.h"
#include "engine/core/topic_rule_names.h"
#include "tools/server/config/listeners.h"
#include "tools/server/config/misplaced_secrets.h"
#include "tools/server/config/security/listener_values.h"
#include "tools/server/config/settings.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view any_listener = "listener.name.";

// Only Kafka's authorizer reads these keys. Kafka's list of configuration keys does not contain them.
bool is_authorizer_key(std::string_view name) {
  return name == "super.users" || name == "allow.everyone.if.no.acl.found";
}

// The keys that Kafka 3.9 has and Kafka 4 does not. They are no typing mistakes, so no other key is suggested for them.
bool is_key_of_kafka_3(std::string_view name) {
  constexpr std::string_view keys[] = {"alter.config.policy.kraft.compatibility.enable",
                                       "auto.include.jmx.reporter",
                                       "broker.id.generation.enable",
                                       "control.plane.listener.name",
                                       "controlled.shutdown.max.retries",
                                       "controlled.shutdown.retry.backoff.ms",
                                       "delegation.token.master.key",
                                       "eligible.leader.replicas.enable",
                                       "group.coordinator.new.enable",
                                       "group.share.enable",
                                       "group.share.max.groups",
                                       "inter.broker.protocol.version",
                                       "leader.imbalance.per.broker.percentage",
                                       "log.message.downconversion.enable",
                                       "log.message.format.version",
                                       "log.message.timestamp.difference.max.ms",
                                       "metadata.log.segment.min.bytes",
                                       "offsets.commit.required.acks",
                                       "reserved.broker.max.id"};
  return name.starts_with("zookeeper.") || name.starts_with("password.encoder.") || std::ranges::count(keys, name) > 0;
}

// Platforms write these keys for their plug-ins and scripts, so they are no typing mistakes.
bool is_key_of_platform(std::string_view name, const Properties& all) {
  constexpr std::string_view prefixes[] = {
      "client.quota.callback.static.",         "confluent.",   "cruise.control.", "kafka.rest.",
      "prometheus.metrics.reporter.allowlist", "rlmm.config.", "rsm.config."};
  if (name == "logs.dir") return all.contains("log.dir") || all.contains("log.dirs");  // Bitnami's
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

// Platforms give a controller the keys of the brokers' listeners. Any other name of a listener may be mistyped.
bool is_for_listener_of_brokers(std::string_view name, const Properties& all) {
  const auto map = all.find("listener.security.protocol.map");
  const std::string of_bitnami = "CLIENT,INTERNAL,EXTERNAL,";  // its controllers do not have them in the map
  return std::ranges::any_of(
      split_list(of_bitnami + (map == all.end() ? "" : map->second)),
      [&](const std::string& entry) { return name.starts_with(listener_prefix(entry.substr(0, entry.find(':')))); });
}

// Finds the key of a setting. `name` is without the listener's prefix, but may begin with a SASL mechanism. Returns
// nullptr when Kafka has no such key.
const Key* find_listener_key(std::string_view name) {
  const Key* key = find_key(name);
  return key != nullptr ? key : find_key(name.substr(name.find('.') + 1));
}

// True for keys that Kafka reads only with the prefix of a listener and a SASL mechanism.
bool needs_mechanism(const Key& key) {
  constexpr std::array<std::string_view, 4> keys = {"sasl.jaas.config", "sasl.login.class",
                                                    "sasl.login.callback.handler.class",
                                                    "sasl.server.callback.handler.class"};
  return std::ranges::find(keys, key.name) != keys.end();
}

// Whether Kafka reads the key with the prefix of a listener, or of a listener and a mechanism.
bool may_have_prefix(const Key& key, bool with_mechanism) {
  if (with_mechanism) {
    return needs_mechanism(key) || key.name == "connections.max.reauth.ms" ||
           (key.use == Use::security && key.name.starts_with("sasl.oauthbearer."));
  }
  return key.use == Use::security || key.name == "max.connections" || key.name == "max.connection.creation.rate";
}

std::string advice_on_refused_key(std::string_view name) {
  if (!name.ends_with(".policy.class.name")) return "Remove it, or keep this node on Kafka's own controller";
  const std::string loss =
      "If you remove the setting, you lose its protection: this node then accepts the requests that the policy refuses";
  if (!name.starts_with("create.topic."))
    return "Keep this node on Kafka's own controller. " + loss +
           ". The settings hayward.topics.* (docs/operating/topics.md) do not check configs";
  return "If the policy only checks the replication factor, the number of partitions or the name, replace it by "
         "hayward.topics.min.replication.factor, hayward.topics.max.partitions and hayward.topics.name.pattern "
         "(docs/operating/topics.md). Otherwise, keep this node on Kafka's own controller. " +
         loss;
}

// Returns why the value of a setting with a pattern for topics is invalid; nullopt if it is valid, or for other keys.
std::optional<std::string> check_topic_pattern(const Key& key, std::string_view value, std::string_view shown) {
  if (key.name != core::protected_topics_key && key.name != core::topic_name_pattern_key) return std::nullopt;
  const auto pattern = TopicPattern::read(value);
  if (pattern) return std::nullopt;
  return "Invalid value " + std::string(shown) + " for configuration " + std::string(key.name) + ": " + pattern.error();
}

bool has_part_of_pem(const Properties::value_type& setting) {
  const auto& [name, value] = setting;
  const std::size_t last = value.rfind("-----BEGIN");
  return name.contains("-----BEGIN") ||
         (last != std::string::npos && value.find("-----END", last) == std::string::npos);
}

class KeyChecks {
 public:
  KeyChecks(const Properties& properties, const Properties& raw, Faults& faults, std::vector<std::string>& notes)
      : raw_(raw), faults_(faults), notes_(notes) {
    const auto listeners = properties.find("listeners");
    const auto endpoints = parse_listeners("listeners", listeners == properties.end() ? "" : listeners->second);
    if (!endpoints) return;  // read_listeners reports this fault
    for (const auto& endpoint : *endpoints) prefixes_.push_back(listener_prefix(endpoint.listener));
  }

  void check(const std::string& name, const std::string& value) {
    if (const Key* key = find_key(name)) check_known(*key, name, value);
    else if (name.starts_with(any_listener)) check_prefixed(name, value);
    else if (is_key_of_kafka_3(name)) check_key_of_kafka_3(name, value);
    else if (is_unlisted_key(name)) return;
    else if (is_key_of_platform(name, raw_)) unused_.push_back(shown_key(name, value));
    else if (may_be_rest_of_value(name, value, has_split_pem_)) ++stray_lines_;
    else note_unknown(name, value);
  }

  void note_keys_without_effect() {
    if (stray_lines_ > 0) {
      notes_.push_back("the configuration has " + counted(stray_lines_, "line", "lines") +
                       " without a known key. If a value continues there, end the line before with "
                       "a backslash. The text is not shown, because it may be a secret");
    }
    const bool has_broker = read_roles(raw_) == Roles::combined;
    if (!unused_.empty())
      notes_.push_back((has_broker ? "only the broker obeys these keys: " : "these keys have no effect in Hayward: ") +
                       joined(unused_));
    if (!wrong_prefix_.empty())
      notes_.push_back("these keys have no effect with this prefix: " + joined(wrong_prefix_));
    if (!without_mechanism_.empty()) {
      notes_.push_back("these keys have no effect without the prefix listener.name.LISTENER.MECHANISM: " +
                       joined(without_mechanism_));
    }
    if (!broker_.empty())
      notes_.push_back("these keys are for brokers and have no effect on a controller: " + joined(broker_));
    if (!other_listeners_.empty()) {
      notes_.push_back("these keys have no effect because `listeners` has no such listener: " +
                       joined(other_listeners_));
    }
  }

 private:
  // Adds a fault and returns false when the value is invalid.
  bool check_type(const Key& key, const std::string& name, const std::string& value) {
    const auto raw = raw_.find(name);
    const bool from_provider = raw != raw_.end() && raw->second != value;
    const std::string_view shown = from_provider ? raw->second : trim(value);
    auto fault = check_value(key, trim(value), shown);
    if (!fault) fault = check_topic_pattern(key, trim(value), shown);
    if (fault) faults_.push_back(name == key.name ? *fault : name + ": " + *fault);
    return !fault;
  }

  void check_known(const Key& key, const std::string& name, const std::string& value) {
    if (name == core::crash_detection_key && trim(value) == core::removed_mode)
      return notes_.push_back(core::removed_mode_text);
    if (!check_type(key, name, value)) return;
    switch (key.use) {
      case Use::refused:
        if (trim(value) == key.default_value) break;
        faults_.push_back(name + ": not supported by Hayward yet; expected it absent or at its default. " +
                          advice_on_refused_key(name));
        break;
      case Use::unused: unused_.push_back(name); break;
      case Use::broker: broker_.push_back(name); break;
      case Use::security:
        if (needs_mechanism(key)) without_mechanism_.push_back(name);
        break;
      case Use::honoured: break;
    }
  }

  void check_key_of_kafka_3(const std::string& name, const std::string& value) {
    if (name == "zookeeper.metadata.migration.enable" && lower(trim(value)) == "true")
      faults_.push_back(name + " is true: " + core::unfinished_migration + ", and remove this setting");
    else if (name != "delegation.token.master.key") unused_.push_back(shown_key(name, value));
  }

  // Checks a setting "listener.name.<listener>.<key>". Kafka ignores this setting if the node has no such listener.
  void check_prefixed(const std::string& name, const std::string& value) {
    for (const auto& prefix : prefixes_) {
      if (!name.starts_with(prefix)) continue;
      const Key* key = find_listener_key(std::string_view(name).substr(prefix.size()));
      if (key == nullptr) return note_unknown(name, value);
      if (!check_type(*key, name, value)) return;
      const bool with_mechanism = prefix.size() + key->name.size() < name.size();
      if (!with_mechanism && needs_mechanism(*key)) without_mechanism_.push_back(name);
      else if (key->use == Use::unused) unused_.push_back(name);
      else if (!may_have_prefix(*key, with_mechanism)) wrong_prefix_.push_back(name);
      return;
    }
    (is_for_listener_of_brokers(name, raw_) ? broker_ : other_listeners_).push_back(shown_key(name, value));
  }

  void note_unknown(const std::string& name, const std::string& value) {
    std::string note = "unknown key " + shown_key(name, value) + " in the configuration: it has no effect";
    if (core::resembles_mark(name))
      note += "; a mark works only as a cluster-wide config, which `hayward replicas` sets";
    else if (name == "hayward.leader.moves.per.step") note += "; leaderships move at once, as in Kafka";
    else if (const auto nearest = nearest_key(name); !nearest.empty())
      note += "; did you mean " + std::string(nearest) + "?";
    notes_.push_back(std::move(note));
  }

  const Properties& raw_;
  Faults& faults_;
  std::vector<std::string>& notes_;
  std::vector<std::string> prefixes_;  // the key prefixes of this node's listeners
  std::vector<std::string> unused_, wrong_prefix_, without_mechanism_, broker_, other_listeners_;
  std::size_t stray_lines_ = 0;
  const bool has_split_pem_ = std::ranges::any_of(raw_, has_part_of_pem);
};

}  // namespace

void check_keys(const Properties& properties, const Properties& raw, Faults& faults, std::vector<std::string>& notes) {
  KeyChecks checks(properties, raw, faults, notes);
  for (const auto& [name, value] : properties) checks.check(name, value);
  checks.note_keys_without_effect();
}

bool is_unlisted_key(std::string_view name) {
  return name.starts_with("config.providers.") || is_authorizer_key(name) || is_key_of_kafka_3(name);
}

std::optional<Type> type_of_setting(std::string_view name) {
  const Key* key = find_key(name);
  if (key == nullptr && name.starts_with(any_listener)) {
    const auto end_of_listener = name.find('.', any_listener.size());
    if (end_of_listener != std::string_view::npos) key = find_listener_key(name.substr(end_of_listener + 1));
  }
  return key == nullptr ? std::nullopt : std::optional(key->type);
}

}  // namespace hayward::config
