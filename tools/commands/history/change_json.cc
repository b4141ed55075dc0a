// See change_json.h.
#include "tools/commands/history/change_json.h"

#include "engine/core/authorizer/acl_codes.h"
#include "tools/commands/history/words.h"

namespace hayward::tools::history {
namespace {

void add(Json& json, std::monostate) { json.null(); }
void add(Json& json, const std::string& text) { json.value(text); }
void add(Json& json, const Words& words) { json.value(words.text); }
void add(Json& json, std::int64_t number) { json.value(number); }
void add(Json& json, double number) { json.value(number); }

void add(Json& json, const Replicas& replicas) { json.array(replicas); }

void add(Json& json, const std::vector<Assignment>& assignments) {
  json.begin_array();
  for (const auto& [partition, replicas] : assignments) {
    add(json.begin_object().key("partition").value(partition.value).key("replicas"), replicas);
    json.end_object();
  }
  json.end_array();
}

void add(Json& json, const TopicValue& topic) {
  add(json.begin_object().key("id").value(topic.id.to_string()).key("partitions"), topic.assignments);
  json.key("configs").begin_object();
  for (const auto& [key, value] : topic.configs) json.key(key).value(value);
  json.end_object().end_object();
}

void add_keys(Json& json, const TopicItem& item) { json.key("topic").value(item.topic); }
void add_keys(Json& json, const PartitionCountItem& item) { json.key("topic").value(item.topic); }
void add_keys(Json& json, const AssignmentItem& item) {
  json.key("topic").value(item.topic).key("partition").value(item.partition.value);
}

void add_keys(Json& json, const ConfigItem& item) {
  using enum core::ConfigResourceType;
  const auto type = item.resource.type;
  json.key("resource_type");
  json.value(type == topic ? "TOPIC" : type == broker ? "BROKER" : type == group ? "GROUP" : "CLIENT_METRICS");
  json.key("resource_name").value(item.resource.name).key("key").value(item.key);
}

void add_keys(Json& json, const core::Acl& acl) {
  const bool allows = static_cast<core::AclPermission>(acl.permission_type) == core::AclPermission::allow;
  const bool is_prefix = static_cast<core::PatternType>(acl.pattern_type) == core::PatternType::prefixed;
  json.key("resource_type").value(core::name_of(static_cast<core::ResourceType>(acl.resource_type)));
  json.key("resource_name").value(acl.resource_name).key("pattern_type").value(is_prefix ? "PREFIXED" : "LITERAL");
  json.key("principal").value(acl.principal).key("host").value(acl.host);
  json.key("operation").value(core::name_of(static_cast<core::AclOperation>(acl.operation)));
  json.key("permission").value(allows ? "ALLOW" : "DENY");
}

void add_keys(Json& json, const QuotaItem& item) {
  json.key("entity").begin_object();
  for (const auto& [type, name] : item.entity) json.key(type).value(name);
  json.end_object().key("key").value(item.key);
}

void add_keys(Json& json, const core::ScramKey& key) {
  json.key("user").value(key.user).key("mechanism").value(mechanism_name(key));
}
void add_keys(Json& json, const FeatureItem& item) { json.key("feature").value(item.name); }
void add_keys(Json& json, const BrokerItem& item) {
  json.key("broker").value(item.id.value).key("key").value(aspect_name(item.aspect));
}
void add_keys(Json& json, const VoterItem& item) { json.key("voter").value(item.id.value); }

}  // namespace

void add_change(Json& json, const Change& change) {
  const auto add_value = [&](const auto& value) { add(json, value); };
  json.begin_object();
  if (change.at.offset != no_offset)
    json.key("offset").value(change.at.offset.value).key("time_ms").value(change.at.time_ms);
  json.key("kind").value(kind_of(change.item));
  std::visit([&](const auto& item) { add_keys(json, item); }, change.item);
  json.key("old");
  std::visit(add_value, change.before);
  json.key("new");
  std::visit(add_value, change.after);
  if (!change.added.empty()) add(json.key("added"), change.added);
  if (!change.adding.empty() || !change.removing.empty()) {
    add(json.key("adding"), change.adding);
    add(json.key("removing"), change.removing);
  }
  json.end_object();
}

}  // namespace hayward::tools::history
