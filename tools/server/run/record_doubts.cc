// Finds what a record asks for and Hayward does not do as it is written: an ACL that it cannot interpret or that never
// matches, and a config, quota, credential or token that it cannot use. No text contains the value of a config.
#include <fmt/format.h>

#include <algorithm>

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/authorizer/acl_meaning.h"
#include "engine/core/authorizer/address_text.h"
#include "engine/core/control/configs/alter_client_quotas.h"
#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/own_configs.h"
#include "engine/core/control/configs/switches.h"
#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/image/configs.h"
#include "tools/server/config/kafka_keys.h"
#include "tools/server/config/text.h"
#include "tools/server/process/printable.h"
#include "tools/server/run/log_doubts.h"

namespace hayward::tools {
namespace {

constexpr const char* unreadable_value = "Hayward cannot read the value, and does not obey it. Set it again";
constexpr const char* unknown_key =
    "Hayward does not know this key, so only brokers and their plug-ins can obey it. Nothing needs to be done if it is "
    "meant for them";
constexpr const char* unused_key = "this key has no effect in Hayward. Nothing needs to be done";

// A text in a record can be 32 KiB long.
std::string in_quotes(std::string_view text) {
  constexpr std::size_t longest = 200;
  return "\"" + printable(text.substr(0, longest)) + (text.size() > longest ? "...\"" : "\"");
}

template <class Code>
std::string code_name(std::int8_t code, bool unknown) {
  return unknown ? std::to_string(code) : std::string(core::name_of(static_cast<Code>(code)));
}

std::string acl_subject(const core::Acl& acl) {
  const core::UnknownParts unknown = core::unknown_parts(acl);
  const bool prefixed = static_cast<core::PatternType>(acl.pattern_type) == core::PatternType::prefixed;
  return fmt::format("ACL {} principal={} host={} operation={} resourceType={} patternType={} name={}",
                     core::denies(acl) ? "DENY" : "ALLOW", in_quotes(acl.principal), in_quotes(acl.host),
                     code_name<core::AclOperation>(acl.operation, unknown.operation),
                     code_name<core::ResourceType>(acl.resource_type, unknown.resource_type),
                     unknown.pattern_type ? std::to_string(acl.pattern_type) : (prefixed ? "PREFIXED" : "LITERAL"),
                     in_quotes(acl.resource_name));
}

std::string reason_for_host(const core::Acl& acl) {
  switch (core::meaning_of_host(acl.host)) {
    case core::HostMeaning::plain: break;
    case core::HostMeaning::nobody:
      return "this host matches no client, in Java's controller either. If the rule is meant to count, write a range, "
             "or the address in the form 10.0.0.1 or 0:0:0:0:0:0:0:1";
    case core::HostMeaning::range_of_interface:
      return "Hayward obeys this range on every machine, but Java only where this network interface exists. Write "
             "the range without the zone";
    case core::HostMeaning::address_in_zone:
      return std::string("Hayward cannot tell zones apart, so this rule ") +
             (core::denies(acl) ? "denies the address in every zone" : "allows nothing") +
             ". Write the address as a range that ends with /128";
  }
  return "";
}

std::string reason_for_codes(const core::Acl& acl) {
  const core::UnknownParts unknown = core::unknown_parts(acl);
  std::vector<std::string_view> parts;
  if (unknown.principal) parts.emplace_back("principal");
  if (unknown.operation) parts.emplace_back("operation");
  if (unknown.resource_type) parts.emplace_back("resource type");
  if (unknown.pattern_type) parts.emplace_back("pattern type");
  if (core::denies(acl) && static_cast<core::AclPermission>(acl.permission_type) != core::AclPermission::deny)
    parts.emplace_back("permission type");
  if (parts.empty()) return "";
  return fmt::format(
      "Hayward cannot interpret its {}, so this rule {}. Delete it as a super user, or keep this node on Kafka's own "
      "controller",
      joined(parts, " and "), core::denies(acl) ? "denies whatever fits its other parts" : "allows nothing");
}

// Hayward resolves no host name from the log, because that can take seconds.
bool has_host_name(std::string_view overrides) {
  return std::ranges::any_of(config::split_list(overrides), [](std::string_view entry) {
    return !core::parse_address(trim(entry.substr(0, entry.rfind(':'))));
  });
}

bool is_store_key(std::string_view name) {
  return name.starts_with("ssl.keystore.") || name.starts_with("ssl.truststore.") || name == "ssl.key.password";
}

// Whether a running controller follows this key. `prefixed`: it was set for one of the node's listeners.
bool follows(const config::Key& key, bool prefixed, bool for_this_node) {
  if (key.use == config::Use::security) return prefixed && for_this_node && is_store_key(key.name);
  if (prefixed) return key.name == "max.connections" || key.name == "max.connection.creation.rate";
  return key.use == config::Use::honoured && !key.name.starts_with("listener") && key.name != "config.providers";
}

std::string reason_for_own_config(const records::ConfigRecord& record) {
  const auto fault = core::find_own_config_fault(record.resource_name, record.name, *record.value);
  if (!fault) return "";
  if (fault->kind == core::OwnConfigFault::Kind::mistake)
    return "it is in force, but " + printable(fault->problem()) + " (docs/operating/topics.md)";
  return printable(fault->refusal(record.name, *record.value)) + ". Correct it or delete it" +
         (core::is_switch(record.name) ? "; until then, the value of server.properties holds"
                                       : " (docs/operating/topics.md)");
}

std::string reason_for_broker_config(const records::ConfigRecord& record, const ConfigScope& scope) {
  if (core::is_own_config(record.name)) return reason_for_own_config(record);
  if (!record.resource_name.empty() && record.resource_name != scope.node_id) return "";
  const bool prefixed = record.name.starts_with("listener.name.");
  const auto is_prefix = [&](const std::string& prefix) { return record.name.starts_with(prefix); };
  if (prefixed && std::ranges::none_of(scope.listener_prefixes, is_prefix)) return "";
  if (core::broker_config_type(record.name) == core::ConfigType::unknown) {
    const std::string_view nearest = config::nearest_key(record.name);
    if (nearest.empty() || nearest == record.name) return unknown_key;
    return fmt::format("{}; did you mean {}?", unknown_key, nearest);
  }
  const std::string_view name = prefixed ? core::broker_config_synonyms(record.name).back() : record.name;
  const config::Key* key = config::find_key(name);
  // Java's controller ignores the keys of brokers too, and those that cannot change at run time.
  if (key == nullptr || key->use == config::Use::broker) return "";
  const core::BrokerKey* defined = core::find_broker_key(name);
  if (!prefixed && (defined == nullptr || defined->kind != core::BrokerKey::Kind::dynamic)) return "";
  if (key->use == config::Use::unused) return unused_key;
  if (!follows(*key, prefixed, !record.resource_name.empty()))
    return "Hayward does not take this key from the log. If it is meant for this controller, set it in "
           "server.properties";
  if (config::check_value(*key, trim(*record.value), "")) return unreadable_value;
  if (name == "max.connections.per.ip.overrides" && has_host_name(*record.value))
    return "Hayward resolves no host names from the log, so it obeys only the entries with an address. Write addresses";
  return "";
}

std::string reason_for_config(const records::ConfigRecord& record, const ConfigScope& scope) {
  if (!core::is_supported_config(record.resource_type, record.name))
    return "Kafka 4.4 does not define this key, so Hayward does not obey it and leaves it out of its snapshots, as "
           "Java 4.4 does. If you need it, keep this node on the controller that wrote it";
  const auto type = static_cast<core::ConfigResourceType>(record.resource_type);
  if (type == core::ConfigResourceType::broker) return reason_for_broker_config(record, scope);
  // The controller only stores the other configs of topics, groups and client metrics.
  const bool decides_elections =
      record.name == "min.insync.replicas" || record.name == "unclean.leader.election.enable";
  if (type != core::ConfigResourceType::topic || !decides_elections) return "";
  return core::canonical_value(*core::find_key(core::topic_config_keys(), record.name), *record.value)
             ? ""
             : unreadable_value;
}

std::string config_owner(const records::ConfigRecord& record) {
  const std::string name = in_quotes(record.resource_name);
  switch (static_cast<core::ConfigResourceType>(record.resource_type)) {
    case core::ConfigResourceType::topic: return "topic " + name;
    case core::ConfigResourceType::broker: return record.resource_name.empty() ? "all nodes" : "node " + name;
    case core::ConfigResourceType::client_metrics: return "client metrics " + name;
    case core::ConfigResourceType::group: return "group " + name;
  }
  return fmt::format("resource {} of the unknown type {}", name, record.resource_type);
}

}  // namespace

std::optional<Doubt> doubt_about(const records::AccessControlEntryRecord& record) {
  const core::Acl acl{record.resource_type,          std::string(record.resource_name), record.pattern_type,
                      std::string(record.principal), std::string(record.host),          record.operation,
                      record.permission_type};
  // A rule whose host matches nobody has no effect, whatever its other parts are.
  std::string reason = core::meaning_of_host(acl.host) == core::HostMeaning::nobody ? "" : reason_for_codes(acl);
  const bool locks_out = !reason.empty() && core::denies(acl) && core::unknown_parts(acl).any();
  if (reason.empty()) reason = reason_for_host(acl);
  if (reason.empty()) return std::nullopt;
  return Doubt{acl_subject(acl), std::move(reason), locks_out};
}

std::optional<Doubt> doubt_about(const records::ConfigRecord& record, const ConfigScope& scope) {
  const std::string reason = record.value ? reason_for_config(record, scope) : "";
  if (reason.empty()) return std::nullopt;
  return Doubt{.subject = config_owner(record),
               .reason = "config " + in_quotes(record.name) + ": " + reason,
               .harmless = reason == unknown_key || reason == unused_key};
}

std::optional<Doubt> doubt_about(const records::ClientQuotaRecord& record) {
  if (record.remove) return std::nullopt;
  core::QuotaEntity entity;
  for (const auto& part : record.entity) entity[std::string(part.entity_type)] = part.entity_name;
  if (core::is_valid_quota(entity, record.key, record.value)) return std::nullopt;
  std::string subject = "quota " + in_quotes(record.key) + " of";
  for (const auto& [type, name] : entity)
    subject += " " + in_quotes(type) + "=" + (name ? in_quotes(*name) : "default");
  return Doubt{subject,
               "Hayward cannot interpret its entity, key or value, so only brokers can obey it. If it names a host, "
               "set it for the address instead"};
}

std::optional<Doubt> doubt_about(const records::UserScramCredentialRecord& record) {
  if (record.mechanism == 1 || record.mechanism == 2) return std::nullopt;
  return Doubt{
      fmt::format("credential of user {} for the SCRAM mechanism {}", in_quotes(record.name), record.mechanism),
      "Hayward does not know this mechanism, so nobody can log in here with it. Add a credential for "
      "SCRAM-SHA-512"};
}

std::optional<Doubt> doubt_about(const records::DelegationTokenRecord& record) {
  const auto has_type = [](std::string_view principal) { return principal.contains(':'); };
  if (has_type(record.owner) && has_type(record.requester) && std::ranges::all_of(record.renewers, has_type))
    return std::nullopt;
  return Doubt{"delegation token " + in_quotes(record.token_id),
               "Hayward cannot interpret its owner, its requester or a renewer, because the form Type:name is missing. "
               "Let the token expire, and create a new one"};
}

}  // namespace hayward::tools
