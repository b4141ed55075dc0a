// Makes the commands of kafka-configs.sh and kafka-acls.sh that give items their old values.
//
// These tools split, trim and reinterpret some arguments. A command that reached another item would do harm, so an item
// that they cannot name exactly gets a reason instead of a command.
#include <fmt/format.h>

#include <cmath>

#include "engine/base/parse_number.h"
#include "engine/base/properties.h"
#include "engine/base/text.h"
#include "engine/core/authorizer/acl_codes.h"
#include "tools/commands/history/undo/shell.h"
#include "tools/commands/history/undo/undo.h"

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

Reason why_not_for_broker(const ConfigItem& item, const core::Image& present) {
  const std::string& name = item.resource.name;
  if (name.empty()) return std::nullopt;
  const NodeId id{parse_number<std::int32_t>(name).value_or(no_node.value)};
  if (std::to_string(id.value) != name) return "kafka-configs.sh cannot name it";
  if (const auto* broker = present.cluster().broker(id); broker != nullptr && !broker->fenced) return std::nullopt;
  if (present.cluster().controller(id) != nullptr)
    return "this node is a controller, so set it with kafka-configs.sh --bootstrap-controller";
  return "kafka-configs.sh sends the change through this broker, which is not running";
}

Reason why_not(const ConfigItem& item, const core::Image& present) {
  if (item.key.empty() || !std::ranges::all_of(item.key, is_key_character)) return "kafka-configs.sh refuses this key";
  if (item.resource.type == ConfigResourceType::broker) return why_not_for_broker(item, present);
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
std::string operation_argument(std::int8_t operation) {
  std::string word;
  bool is_first = true;
  for (const char c : core::name_of(static_cast<AclOperation>(operation))) {
    if (c != '_') word += is_first ? c : static_cast<char>(c - 'A' + 'a');
    is_first = c == '_';
  }
  return word;
}

void append(Strings& to, std::initializer_list<std::string_view> more) {
  for (const std::string_view argument : more) to.emplace_back(argument);
}

// kafka-acls.sh sends one request for each resource, in which each principal gets each operation.
struct AclProduct {
  explicit AclProduct(std::span<Restoration* const> acls) {
    for (const Restoration* each : acls) {
      const auto& acl = std::get<core::Acl>(each->item);
      principals.insert(acl.principal);
      operations.insert(acl.operation);
      std::tie(host, prefixed, allowing) = std::tuple(std::string_view(acl.host), is_prefixed(acl), allows(acl));
    }
  }
  friend auto operator<=>(const AclProduct&, const AclProduct&) = default;

  std::set<std::string_view> principals;
  std::string_view host;
  bool prefixed = false, allowing = false;
  std::set<std::int8_t> operations;
};

auto request_of(const Restoration* each) {
  const auto& acl = std::get<core::Acl>(each->item);
  return std::tie(acl.resource_type, acl.resource_name, acl.pattern_type, acl.host, acl.permission_type);
}

JavaCommand start_of_acls(const AclProduct& acls, bool adds, const ToolAccess& access) {
  JavaCommand command = start_of("kafka-acls.sh", access);
  Strings& arguments = command.arguments;
  if (adds) append(arguments, {"--add"});
  else append(arguments, {"--remove", "--force"});
  for (const std::string_view principal : acls.principals)
    append(arguments, {acls.allowing ? "--allow-principal" : "--deny-principal", principal});
  if (acls.host != core::acl_wildcard) append(arguments, {acls.allowing ? "--allow-host" : "--deny-host", acls.host});
  if (acls.prefixed) append(arguments, {"--resource-pattern-type", "prefixed"});
  for (const std::int8_t operation : acls.operations) append(arguments, {"--operation", operation_argument(operation)});
  return command;
}

// Each command starts a JVM, and applies all its operations to all its resources. So the resources on which a principal
// has the same operations share a command.
void add_acl_commands(const Round& round, const ToolAccess& access, Strings& lines) {
  constexpr std::size_t most_resources = 20;
  const auto acl_of = [](const Group& group) { return &std::get<core::Acl>(group.front()->item); };
  std::map<AclProduct, std::vector<const core::Acl*>> resources;
  for (auto next = round.groups.begin(); next != round.groups.end();) {
    Group joined = *next++;
    for (; next != round.groups.end() && request_of(next->front()) == request_of(joined.front()) &&
           acl_of(*next)->principal == acl_of(joined)->principal;
         ++next)
      joined.insert(joined.end(), next->begin(), next->end());
    resources[AclProduct(joined)].push_back(acl_of(joined));
  }
  for (const auto& [product, each] : resources) {
    for (std::size_t first = 0; first < each.size(); first += most_resources) {
      JavaCommand command = start_of_acls(product, exists(round.groups.front().front()->value), access);
      for (std::size_t i = first; i < std::min(each.size(), first + most_resources); ++i) {
        command.arguments.emplace_back(flag_of(*each[i])->flag);
        if (flag_of(*each[i])->type != ResourceType::cluster) command.arguments.push_back(each[i]->resource_name);
      }
      lines.push_back(command_line(command));
    }
  }
}

// The order asks about configs only if they belong to several resources.
Reason why_no_single_command(const Group& group) {
  constexpr std::size_t most_principals = 500;  // a command line has a limit
  if (std::holds_alternative<core::Acl>(group.front()->item)) {
    const AclProduct product(group);
    const auto fits = [&](const Restoration* each) { return request_of(each) == request_of(group.front()); };
    if (std::ranges::all_of(group, fits) && product.principals.size() <= most_principals &&
        product.principals.size() * product.operations.size() == group.size())
      return std::nullopt;
  }
  return "it must change in one request with others, which single commands cannot do, so use --apply";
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
std::string alter_command(const Group& of_entity, const ToolAccess& access) {
  JavaCommand command = start_of("kafka-configs.sh", access);
  command.arguments = {"--alter"};
  append_entity(command.arguments, of_entity.front()->item);
  std::string added, deleted;
  Strings properties;
  bool needs_file = false;
  for (const Restoration* each : of_entity) {
    const Item& item = each->item;
    const Value& value = each->value;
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

Reason why_tools_cannot(const Restoration& each, const core::Image& present) {
  if (const auto* config = std::get_if<ConfigItem>(&each.item)) return why_not(*config, present);
  if (const auto* quota = std::get_if<QuotaItem>(&each.item)) return why_not(*quota, each.value);
  return why_not(std::get<core::Acl>(each.item));
}

}  // namespace

Script::Script(const core::Image& present, UndoPlan& plan, bool may_allow_everyone, ToolAccess access)
    : access_(std::move(access)) {
  const std::span all(plan.items);
  for (Restoration& each : all)
    if (const Reason reason = why_tools_cannot(each, present)) each.give_up(Restoration::State::left_out, *reason);
  const OrderRules rules{may_allow_everyone, why_no_single_command, plan.loss};
  for (const Round& round : order_acls(present, all, rules)) add_acl_commands(round, access_, of_acls_);
  of_entities_ = order_configs(present, all, rules);
  std::ranges::move(order_quotas(all), std::back_inserter(of_entities_));
}

std::size_t Script::size() const {
  std::size_t commands = of_acls_.size();
  for (const Round& round : of_entities_) commands += round.groups.size();
  return commands;
}

// The ACLs come first, because a broker can refuse a config, and an unwanted right must not outlast that.
void Script::tell(const LineSink& sink) const {
  std::ranges::for_each(of_acls_, sink);
  for (const Round& round : of_entities_)
    for (const Group& group : round.groups) sink(alter_command(group, access_));
}

}  // namespace hayward::tools::history
