// See words.h.
#include "tools/commands/history/words.h"

#include <fmt/format.h>

#include "engine/base/counted.h"
#include "engine/base/text.h"
#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/metadata_version_text.h"
#include "tools/server/monitor/topics/phrases.h"
#include "tools/server/process/printable.h"

namespace hayward::tools::history {
namespace {

bool is_plain(char c) {
  return is_letter(c) || (c >= '-' && c <= ':') || c == '_' || c == '*' ||
         c == '@';  // the range has . / and the digits
}

void append_word(std::string& to, std::string_view text) {
  if (!text.empty() && std::ranges::all_of(text, [](char c) { return is_plain(c); })) {
    to += text;
    return;
  }
  std::string escaped;
  for (const char c : text) {
    if (c == '"' || c == '\\') escaped += '\\';
    escaped += c;
  }
  to.append("\"").append(printable(escaped)).append("\"");
}

std::string topic_text(const TopicValue& topic) {
  std::string text = counted(topic.assignments.size(), "partition");
  if (!topic.assignments.empty()) {
    const auto size_of = [](const Assignment& each) { return each.replicas.size(); };
    const auto [fewest, most] = std::ranges::minmax(topic.assignments | std::views::transform(size_of));
    text += (fewest == most ? " of " : " of " + std::to_string(fewest) + " to ") + counted(most, "replica");
  }
  for (const auto& [key, value] : topic.configs) text.append(", ").append(key).append("=").append(as_word(value));
  return text;
}

std::string text_of(const TopicItem& item) { return "topic " + as_word(item.topic); }
std::string text_of(const PartitionCountItem& item) { return "topic " + as_word(item.topic) + ", partitions"; }
std::string text_of(const AssignmentItem& item) {
  return "partition " + as_word(item.topic) + "-" + std::to_string(item.partition.value) + ", replicas";
}
std::string text_of(const ConfigItem& item) {
  std::string text = resource_text(item.resource);
  append_word(text.append(", "), item.key);
  return text;
}
std::string text_of(const core::Acl& acl) { return acl_text(acl); }
std::string text_of(const QuotaItem& item) { return entity_text(item.entity) + ", quota " + as_word(item.key); }
std::string text_of(const core::ScramKey& key) {
  return fmt::format("user {}, password for {}", as_word(key.user), mechanism_name(key));
}
std::string text_of(const FeatureItem& item) { return "feature " + as_word(item.name); }
std::string text_of(const BrokerItem& item) {
  return fmt::format("broker {}, {}", item.id.value, aspect_name(item.aspect));
}
std::string text_of(const VoterItem& item) { return fmt::format("voter {}", item.id.value); }

}  // namespace

std::string as_word(std::string_view text) {
  std::string word;
  append_word(word, text);
  return word;
}

std::string resource_text(const core::ConfigResource& resource) {
  using enum core::ConfigResourceType;
  constexpr std::size_t usual_line = 120;  // the rest of the line is appended to this text
  if (resource.type == broker && resource.name.empty()) return "all brokers";
  std::string text;
  text.reserve(usual_line);
  text += resource.type == topic    ? "topic "
          : resource.type == broker ? "broker "
          : resource.type == group  ? "group "
                                    : "client-metrics ";
  append_word(text, resource.name);
  return text;
}

std::string entity_text(const core::QuotaEntity& entity) {
  std::string text;
  for (const auto& [type, name] : entity | std::views::reverse)  // the user comes first, as in Kafka
    text += (text.empty() ? "" : ", ") + (name ? as_word(type) + " " + as_word(*name) : "default " + as_word(type));
  return text;
}

std::string_view mechanism_name(const core::ScramKey& key) {
  return key.mechanism == 1 ? "SCRAM-SHA-256" : key.mechanism == 2 ? "SCRAM-SHA-512" : "UNKNOWN";
}

std::string_view aspect_name(BrokerItem::Aspect aspect) {
  using enum BrokerItem::Aspect;
  return aspect == registration ? "registration" : aspect == directories ? "directories" : "state";
}

std::string acl_text(const core::Acl& acl) {
  const bool allows = static_cast<core::AclPermission>(acl.permission_type) == core::AclPermission::allow;
  const bool is_prefix = static_cast<core::PatternType>(acl.pattern_type) == core::PatternType::prefixed;
  return fmt::format("ACL that {} {} from {} to {} {} {}{}", allows ? "allows" : "denies", as_word(acl.principal),
                     as_word(acl.host), core::name_of(static_cast<core::AclOperation>(acl.operation)),
                     core::name_of(static_cast<core::ResourceType>(acl.resource_type)),
                     is_prefix ? "with the prefix " : "", as_word(acl.resource_name));
}

std::string item_text(const Item& item) {
  return std::visit([](const auto& which) { return text_of(which); }, item);
}

std::string value_text(const Item& item, const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return as_word(*text);
  if (const auto* words = std::get_if<Words>(&value)) return words->text;
  if (const auto* replicas = std::get_if<Replicas>(&value)) return ids_or_none(*replicas);
  if (const auto* topic = std::get_if<TopicValue>(&value)) return topic_text(*topic);
  if (const auto* quota = std::get_if<double>(&value)) return fmt::format("{}", *quota);
  const auto* number = std::get_if<std::int64_t>(&value);
  if (number == nullptr) return "(none)";
  const auto* feature = std::get_if<FeatureItem>(&item);
  if (feature == nullptr || feature->name != core::metadata_version_feature) return std::to_string(*number);
  return core::metadata_version_text(static_cast<std::int16_t>(*number));
}

std::string change_text(const Change& change) {
  const bool is_new = !exists(change.before);
  std::string text = item_text(change.item);
  if (std::holds_alternative<core::Acl>(change.item)) return (is_new ? "added the " : "removed the ") + text;
  if (std::holds_alternative<TopicItem>(change.item)) {
    return is_new ? "created " + text + " with " + value_text(change.item, change.after)
                  : "deleted " + text + ", which had " + value_text(change.item, change.before);
  }
  text.append(": ").append(value_text(change.item, change.before));
  text.append(" -> ").append(value_text(change.item, change.after));
  if (change.adding.empty() && change.removing.empty()) return text;
  return text + " (moving: adds " + ids_or_none(change.adding) + ", removes " + ids_or_none(change.removing) + ")";
}

}  // namespace hayward::tools::history
