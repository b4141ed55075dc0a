// See kafka_tools.h.
#include "tools/commands/history/undo/kafka_tools.h"

#include <fmt/format.h>

#include <cmath>

#include "engine/base/parse_number.h"
#include "engine/base/properties.h"
#include "engine/base/text.h"
#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/topic_configs.h"
#include "tools/commands/history/undo/shell.h"

namespace hayward::tools::history {
namespace {

using core::AclOperation;
using core::ConfigResourceType;
using core::ResourceType;
using Strings = std::vector<std::string>;
using Reason = std::optional<std::string>;

bool is_key_character(char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-'; }
// kafka-configs.sh takes an empty name for the default entity.
bool is_name(std::string_view name) { return !name.empty() && can_be_argument(name); }

Reason why_not_for_broker(const ConfigItem& item, const Value& value, const core::Image& present) {
  const std::string& name = item.resource.name;
  if (item.key == "min.insync.replicas" && present.features().elr_enabled() && (!name.empty() || !exists(value)))
    return "Kafka refuses this while eligible leader replicas are enabled";
  const core::BrokerKey* key = core::find_broker_key(item.key);
  if (exists(value) && key != nullptr && key->kind != core::BrokerKey::Kind::dynamic)
    return "brokers refuse this config, because it has an effect only in their files";
  if (name.empty()) return std::nullopt;
  const NodeId id{parse_number<std::int32_t>(name).value_or(no_node.value)};
  if (std::to_string(id.value) != name) return "kafka-configs.sh cannot name it";
  if (const auto* broker = present.cluster().broker(id); broker != nullptr && !broker->fenced) return std::nullopt;
  if (present.cluster().controller(id) != nullptr)
    return "this node is a controller, so set it with kafka-configs.sh --bootstrap-controller";
  return "kafka-configs.sh sends the change through this broker, which is not running";
}

Reason why_not(const ConfigItem& item, const Value& value, const core::Image& present) {
  if (std::holds_alternative<Words>(value)) return "the old value is a secret, so set it yourself";
  if (item.key.empty() || !std::ranges::all_of(item.key, is_key_character)) return "kafka-configs.sh refuses this key";
  if (item.resource.type == ConfigResourceType::broker) return why_not_for_broker(item, value, present);
  return is_name(item.resource.name) ? Reason() : "kafka-configs.sh cannot name it";
}

const char* entity_type_of(const std::string& type) {
  return type == "user" ? "users" : type == "client-id" ? "clients" : type == "ip" ? "ips" : nullptr;
}

Reason why_not(const QuotaItem& item, const Value& value) {
  for (const auto& [type, name] : item.entity)
    if (entity_type_of(type) == nullptr || (name && !is_name(*name))) return "kafka-configs.sh cannot name it";
  const auto* quota = std::get_if<double>(&value);
  if (quota != nullptr && !std::isfinite(*quota)) return "the old value is not a finite number";
  return std::ranges::all_of(item.key, is_key_character) ? Reason() : "kafka-configs.sh refuses this key";
}

// The controller stores any operation for any resource, but kafka-acls.sh takes only those that have an effect.
struct ResourceFlag {
  ResourceType type;
  const char* flag;
  std::vector<AclOperation> operations;
};

const ResourceFlag* flag_of(const core::Acl& acl) {
  using enum AclOperation;
  static const std::array<ResourceFlag, 6> flags{{
      {ResourceType::topic,
       "--topic",
       {all, read, write, create, describe, remove, alter, describe_configs, alter_configs}},
      {ResourceType::group, "--group", {all, read, describe, remove, describe_configs, alter_configs}},
      {ResourceType::cluster,
       "--cluster",
       {all, create, cluster_action, describe_configs, alter_configs, idempotent_write, alter, describe}},
      {ResourceType::transactional_id, "--transactional-id", {all, describe, write, two_phase_commit}},
      {ResourceType::delegation_token, "--delegation-token", {all, describe}},
      {ResourceType::user, "--user-principal", {all, create_tokens, describe_tokens}},
  }};
  const auto at = std::ranges::find(flags, static_cast<ResourceType>(acl.resource_type), &ResourceFlag::type);
  return at == flags.end() ? nullptr : &*at;
}

bool is_prefixed(const core::Acl& acl) {
  return static_cast<core::PatternType>(acl.pattern_type) == core::PatternType::prefixed;
}
bool allows(const core::Acl& acl) {
  return static_cast<core::AclPermission>(acl.permission_type) == core::AclPermission::allow;
}

Reason why_not(const core::Acl& acl) {
  const ResourceFlag* flag = flag_of(acl);
  if (flag == nullptr || std::ranges::count(flag->operations, static_cast<AclOperation>(acl.operation)) == 0)
    return "kafka-acls.sh refuses this operation for this type of resource";
  for (const std::string_view name :
       std::initializer_list<std::string_view>{acl.resource_name, acl.principal, acl.host})
    if (!is_name(name) || trim(name) != name) return "kafka-acls.sh would change one of its names";
  const bool is_other_cluster =
      flag->type == ResourceType::cluster && (is_prefixed(acl) || acl.resource_name != core::cluster_resource_name);
  return is_other_cluster || !acl.principal.contains(':') ? "kafka-acls.sh cannot name it" : Reason();
}

JavaCommand start_of(std::string_view tool, const ToolAccess& access) {
  std::string start = fmt::format("{} --bootstrap-server {}", tool,
                                  access.servers.empty() ? "\"${BOOTSTRAP:?}\"" : shell_word(access.servers));
  if (!access.command_config.empty()) start += " --command-config " + shell_word(access.command_config);
  return {start};
}

// For example "DescribeConfigs".
std::string operation_argument(const core::Acl& acl) {
  std::string word;
  bool is_first = true;
  for (const char c : core::name_of(static_cast<AclOperation>(acl.operation))) {
    if (c != '_') word += is_first ? c : static_cast<char>(c - 'A' + 'a');
    is_first = c == '_';
  }
  return word;
}

void append(Strings& to, std::initializer_list<std::string_view> more) {
  for (const std::string_view word : more) to.emplace_back(word);
}

template <class T>
void for_each_run(std::span<T> all, const auto& belong_together, const auto& visit) {
  for (std::size_t first = 0, end = 0; first < all.size(); first = end) {
    for (++end; end < all.size() && belong_together(all[first], all[end]);) ++end;
    visit(all.subspan(first, end - first));
  }
}

// What all ACLs of one command have in common.
auto principal_of(const core::Acl* acl) { return std::tie(acl->principal, acl->host, acl->pattern_type); }
bool same_principal(const core::Acl* a, const core::Acl* b) { return principal_of(a) == principal_of(b); }
bool same_resource(const core::Acl* a, const core::Acl* b) {
  return a->resource_type == b->resource_type && a->resource_name == b->resource_name;
}

JavaCommand start_of_acls(const core::Acl& acl, bool adds, const ToolAccess& access) {
  JavaCommand command = start_of("kafka-acls.sh", access);
  Strings& words = command.arguments;
  if (adds) append(words, {"--add"});
  else append(words, {"--remove", "--force"});
  append(words, {allows(acl) ? "--allow-principal" : "--deny-principal", acl.principal});
  if (acl.host != core::acl_wildcard) append(words, {allows(acl) ? "--allow-host" : "--deny-host", acl.host});
  if (is_prefixed(acl)) append(words, {"--resource-pattern-type", "prefixed"});
  return command;
}

// Each command starts a JVM, and applies all its operations to all its resources. So the resources on which a principal
// has the same operations share a command.
void add_commands_of_principal(std::span<const core::Acl* const> acls, bool adds, const ToolAccess& access,
                               Strings& lines) {
  constexpr std::size_t most_resources = 20;
  std::map<Strings, std::vector<const core::Acl*>> resources;  // by their operations
  for_each_run(acls, same_resource, [&](std::span<const core::Acl* const> of_resource) {
    Strings operations;
    for (const core::Acl* acl : of_resource) operations.push_back(operation_argument(*acl));
    resources[std::move(operations)].push_back(of_resource.front());
  });
  for (const auto& [operations, each] : resources) {
    for (std::size_t first = 0; first < each.size(); first += most_resources) {
      JavaCommand command = start_of_acls(*acls.front(), adds, access);
      for (const std::string& operation : operations) append(command.arguments, {"--operation", operation});
      for (std::size_t i = first; i < std::min(each.size(), first + most_resources); ++i) {
        command.arguments.emplace_back(flag_of(*each[i])->flag);
        if (flag_of(*each[i])->type != ResourceType::cluster) command.arguments.push_back(each[i]->resource_name);
      }
      lines.push_back(command_line(command));
    }
  }
}

void add_acl_commands(std::span<const Restoration> all, bool adds, bool allowing, const ToolAccess& access,
                      Strings& lines) {
  std::vector<const core::Acl*> acls;
  for (const auto& [item, value] : all) {
    const auto* acl = std::get_if<core::Acl>(&item);
    if (acl != nullptr && exists(value) == adds && allows(*acl) == allowing) acls.push_back(acl);
  }
  std::ranges::sort(acls, {}, [](const core::Acl* acl) { return std::tuple_cat(principal_of(acl), std::tie(*acl)); });
  for_each_run(std::span<const core::Acl* const>(acls), same_principal,
               [&](auto of_principal) { add_commands_of_principal(of_principal, adds, access, lines); });
}

bool same_entity(const Restoration& a, const Restoration& b) {
  if (a.item.index() != b.item.index()) return false;
  if (const auto* quota = std::get_if<QuotaItem>(&a.item)) return quota->entity == std::get<QuotaItem>(b.item).entity;
  return std::get<ConfigItem>(a.item).resource == std::get<ConfigItem>(b.item).resource;
}

void append_entity(Strings& arguments, const Item& item) {
  const auto add = [&](const char* type, const std::optional<std::string>& name) {
    append(arguments, {"--entity-type", type});
    if (name) append(arguments, {"--entity-name", *name});
    else append(arguments, {"--entity-default"});
  };
  if (const auto* quota = std::get_if<QuotaItem>(&item))
    for (const auto& [type, name] : quota->entity | std::views::reverse) add(entity_type_of(type), name);
  if (const auto* config = std::get_if<ConfigItem>(&item)) {
    using enum ConfigResourceType;
    const auto& [type, name] = config->resource;
    add(type == topic    ? "topics"
        : type == broker ? "brokers"
        : type == group  ? "groups"
                         : "client-metrics",
        name.empty() ? std::nullopt : std::optional(name));
  }
}

// --add-config trims a value, and removes all square brackets from it.
bool fits_into_argument(std::string_view value) {
  return trim(value) == value &&
         std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~' && c != '[' && c != ']'; });
}

// Kafka checks the configs of an entity against each other, so they change in one request.
std::string alter_command(std::span<const Restoration> of_entity, const ToolAccess& access) {
  JavaCommand command = start_of("kafka-configs.sh", access);
  command.arguments = {"--alter"};
  append_entity(command.arguments, of_entity.front().item);
  std::string added, deleted;
  Strings properties;
  bool needs_file = false;
  for (const auto& [item, value] : of_entity) {
    const auto* config = std::get_if<ConfigItem>(&item);
    const std::string& key = config != nullptr ? config->key : std::get<QuotaItem>(item).key;
    if (!exists(value)) {
      deleted += (deleted.empty() ? "" : ",") + key;
      continue;
    }
    const std::string text =
        config != nullptr ? std::get<std::string>(value) : fmt::format("{}", std::get<double>(value));
    const bool has_separator = text.find_first_of(",=") != text.npos;
    added += (added.empty() ? "" : ",") + key + "=" + (has_separator ? "[" + text + "]" : text);
    properties.push_back(key + "=" + escape_property_value(text));
    needs_file = needs_file || !fits_into_argument(text);
  }
  if (needs_file) {
    command.input = std::move(properties);
    append(command.arguments, {"--add-config-file", "/dev/stdin"});
  } else if (!added.empty()) {
    append(command.arguments, {"--add-config", added});
  }
  if (!deleted.empty()) append(command.arguments, {"--delete-config", deleted});
  return command_line(command);
}

// A topic inherits from its broker, and a broker from the cluster. If an override were removed before the default is
// restored, the topic would for a while have a value of neither state, and a short retention could delete its records.
// So overrides are set before the defaults change, and removed after that.
std::array<std::vector<Restoration>, 5> in_phases(std::span<const Restoration> all) {
  enum Phase : std::uint8_t { others, broker, cluster, broker_removals, topic_removals };
  std::set<std::string_view> of_any_broker, of_cluster;
  for (const Restoration& each : all) {
    const auto* config = std::get_if<ConfigItem>(&each.item);
    if (config == nullptr || config->resource.type != ConfigResourceType::broker) continue;
    of_any_broker.insert(config->key);
    if (config->resource.name.empty()) of_cluster.insert(config->key);
  }
  const auto phase_of = [&](const ConfigItem& config, bool removes) {
    if (config.resource.type == ConfigResourceType::topic)
      return removes && of_any_broker.contains(core::broker_synonym_of_topic_config(config.key)) ? topic_removals
                                                                                                 : others;
    if (config.resource.type != ConfigResourceType::broker) return others;
    if (config.resource.name.empty()) return cluster;
    return removes && of_cluster.contains(config.key) ? broker_removals : broker;
  };
  std::array<std::vector<Restoration>, 5> phases;
  for (const Restoration& each : all) {
    if (const auto* config = std::get_if<ConfigItem>(&each.item))
      phases[phase_of(*config, !exists(each.value))].push_back(each);
    else if (std::holds_alternative<QuotaItem>(each.item)) phases[others].push_back(each);
  }
  return phases;
}

}  // namespace

std::optional<std::string> why_tools_cannot(const Restoration& restoration, const core::Image& present) {
  const auto& [item, value] = restoration;
  if (const auto* config = std::get_if<ConfigItem>(&item)) return why_not(*config, value, present);
  if (const auto* quota = std::get_if<QuotaItem>(&item)) return why_not(*quota, value);
  return why_not(std::get<core::Acl>(item));
}

// The ACLs come first, because a broker can refuse a config, and an unwanted right must not outlast that. In their
// order, no step permits what neither the present nor the restored ACLs permit.
std::vector<std::string> commands_for(std::span<const Restoration> all, const ToolAccess& access) {
  Strings lines;
  for (const bool allowing : {false, true}) add_acl_commands(all, true, allowing, access, lines);
  for (const bool allowing : {true, false}) add_acl_commands(all, false, allowing, access, lines);
  for (const std::vector<Restoration>& phase : in_phases(all)) {
    for_each_run(std::span(phase), same_entity,
                 [&](std::span<const Restoration> of_entity) { lines.push_back(alter_command(of_entity, access)); });
  }
  return lines;
}

}  // namespace hayward::tools::history
