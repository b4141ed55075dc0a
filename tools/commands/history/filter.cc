// See filter.h.
#include "tools/commands/history/filter.h"

#include "engine/core/authorizer/acl_codes.h"

namespace hayward::tools::history {
namespace {

bool concerns_topic(const Item& item, const std::string& topic) {
  if (const std::string* own = topic_of(item)) return *own == topic;
  const auto* acl = std::get_if<core::Acl>(&item);
  if (acl == nullptr || static_cast<core::ResourceType>(acl->resource_type) != core::ResourceType::topic) return false;
  if (static_cast<core::PatternType>(acl->pattern_type) == core::PatternType::prefixed)
    return topic.starts_with(acl->resource_name);
  return acl->resource_name == topic || acl->resource_name == core::acl_wildcard;
}

// ACLs name a principal with its type. Quotas and credentials have only the name.
bool concerns_principal(const Item& item, const std::string& principal) {
  constexpr std::string_view user = "User:";
  const std::string_view name = std::string_view(principal).substr(principal.starts_with(user) ? user.size() : 0);
  if (const auto* key = std::get_if<core::ScramKey>(&item)) return key->user == name;
  if (const auto* quota = std::get_if<QuotaItem>(&item)) {
    const auto at = quota->entity.find("user");
    return at != quota->entity.end() && (!at->second || *at->second == name);
  }
  const auto* acl = std::get_if<core::Acl>(&item);
  if (acl == nullptr) return false;
  const std::string_view own = acl->principal;
  return own == principal || own == "User:*" || (own.starts_with(user) && own.substr(user.size()) == name);
}

bool concerns_broker(const Change& change, NodeId id) {
  if (const auto* broker = std::get_if<BrokerItem>(&change.item)) return broker->id == id;
  if (const auto* voter = std::get_if<VoterItem>(&change.item)) return voter->id == id;
  if (const auto* config = std::get_if<ConfigItem>(&change.item)) {
    const auto& [type, name] = config->resource;
    return type == core::ConfigResourceType::broker && (name.empty() || name == std::to_string(id.value));
  }
  const auto has_replica = [&](const Assignment& each) { return core::Partition::contains(each.replicas, id); };
  for (const Value* value : {&change.before, &change.after}) {
    const auto* replicas = std::get_if<Replicas>(value);
    const auto* topic = std::get_if<TopicValue>(value);
    if (replicas != nullptr && core::Partition::contains(*replicas, id)) return true;
    if (topic != nullptr && std::ranges::any_of(topic->assignments, has_replica)) return true;
  }
  return std::ranges::any_of(change.added, has_replica);
}

bool none_or_any(const auto& list, const auto& fits) { return list.empty() || std::ranges::any_of(list, fits); }

}  // namespace

bool Filter::passes(const Change& change) const {
  return none_or_any(kinds, [&](const std::string& kind) { return kind == kind_of(change.item); }) &&
         none_or_any(topics, [&](const std::string& topic) { return concerns_topic(change.item, topic); }) &&
         none_or_any(principals, [&](const std::string& name) { return concerns_principal(change.item, name); }) &&
         none_or_any(brokers, [&](std::int32_t id) { return concerns_broker(change, NodeId{id}); });
}

}  // namespace hayward::tools::history
