// See config_changes.h.
#include "engine/core/control/configs/config_changes.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "engine/base/text.h"
#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/own_configs.h"
#include "engine/core/control/configs/resource_checks.h"
#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/image/image.h"
#include "schemas/records/clear_elr_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/partition_change_record.h"

namespace hayward::core {
namespace {

// The maximum length of a string in a record.
constexpr std::size_t max_value_bytes = 32767;
constexpr std::string_view min_insync_replicas = "min.insync.replicas";
constexpr std::string_view cordoned_log_dirs = "cordoned.log.dirs";

using NewValue = std::optional<std::string>;  // nullopt: remove the config

// Whether `key` has a list value, so that the operations append and subtract can change it. Kafka supports this only
// for topics and brokers.
bool is_list_key(ConfigResourceType type, std::string_view key) {
  if (type == ConfigResourceType::topic) {
    const ConfigKey* known = find_key(topic_config_keys(), key);
    return known != nullptr && known->type == ConfigType::list;
  }
  const BrokerKey* known = type == ConfigResourceType::broker ? find_broker_key(key) : nullptr;
  return known != nullptr && known->type == ConfigType::list;
}

std::string_view default_of(ConfigResourceType type, std::string_view key) {
  if (type == ConfigResourceType::topic) return find_key(topic_config_keys(), key)->default_value.value_or("");
  return find_broker_key(key)->default_value.value_or("");
}

// Splits a list like String.split(",") in Java: entries are not trimmed, and empty entries at the end are removed.
std::vector<std::string_view> raw_entries(std::string_view text) {
  std::vector<std::string_view> entries;
  std::size_t start = 0;
  for (auto comma = text.find(','); comma != std::string_view::npos; comma = text.find(',', start)) {
    entries.push_back(text.substr(start, comma - start));
    start = comma + 1;
  }
  entries.push_back(text.substr(start));
  while (entries.size() > 1 && entries.back().empty()) entries.pop_back();
  return entries;
}

// Appends the entries of `change` that the list does not contain yet.
void append_entries(std::vector<std::string_view>& entries, std::string_view change) {
  std::set<std::string_view> present(entries.begin(), entries.end());
  for (auto entry : raw_entries(change)) {
    if (present.insert(entry).second) entries.push_back(entry);
  }
}

// For each entry of `change`, removes the first equal entry of the list.
void subtract_entries(std::vector<std::string_view>& entries, std::string_view change) {
  std::map<std::string_view, int> times;
  for (auto entry : raw_entries(change)) ++times[entry];
  std::erase_if(entries, [&](std::string_view entry) {
    const auto at = times.find(entry);
    return at != times.end() && at->second-- > 0;
  });
}

// Appends to or subtracts from a list value. Both lists can have 16,000 entries, so the functions above use sets and
// maps instead of linear searches.
std::string change_list(ConfigOperation operation, std::string_view present, std::string_view change) {
  auto entries = raw_entries(present);
  std::erase(entries, "");
  if (operation == ConfigOperation::append) append_entries(entries, change);
  else subtract_entries(entries, change);
  return joined(entries, ",");
}

std::expected<NewValue, ApiError> new_value(const ConfigResource& resource, std::string_view key,
                                            const ConfigAlteration& alteration, const std::string* present) {
  const auto operation = static_cast<ConfigOperation>(alteration.operation);
  switch (operation) {
    case ConfigOperation::set: return alteration.value ? NewValue(std::string(*alteration.value)) : NewValue();
    case ConfigOperation::remove: return NewValue();
    case ConfigOperation::append:
    case ConfigOperation::subtract: {
      if (!is_list_key(resource.type, key)) {
        const std::string name = operation == ConfigOperation::append ? "APPEND" : "SUBTRACT";
        return std::unexpected(
            invalid_config("Can't " + name + " to key " + std::string(key) + " because its type is not LIST."));
      }
      if (!alteration.value) {
        return std::unexpected(invalid_request("APPEND and SUBTRACT need a value for key " + std::string(key)));
      }
      const std::string_view base = present != nullptr ? *present : default_of(resource.type, key);
      return NewValue(change_list(operation, base, *alteration.value));
    }
  }
  return std::unexpected(
      invalid_request("Unknown operation " + std::to_string(alteration.operation) + " for key " + std::string(key)));
}

// Whether every entry of the list `wanted` is in the list `present`.
bool is_sublist(std::string_view wanted, const std::string* present) {
  const auto list = split_list(present != nullptr ? std::string_view(*present) : std::string_view());
  const std::set<std::string_view> entries(list.begin(), list.end());
  return std::ranges::all_of(split_list(wanted), [&](std::string_view entry) { return entries.contains(entry); });
}

std::optional<ApiError> check_broker_change(const HandlerContext& context, const ConfigResource& resource,
                                            std::string_view key, const NewValue& value, const std::string* present) {
  // The old AlterConfigs repeats all configs, so a faulty one that is stored already must not stop the other changes.
  if (value && (present == nullptr || *present != *value)) {
    if (const auto fault = find_own_config_fault(resource.name, key, *value); fault && fault->is_certain)
      return invalid_config(fault->refusal(key, *value));
  }
  // What is stored can be removed, except the default of min.insync.replicas, which ELRs need.
  if (!value && present != nullptr && !(key == min_insync_replicas && resource.name.empty())) return std::nullopt;
  const Features& features = context.image.features();
  if (key == min_insync_replicas && features.elr_enabled()) {
    if (!resource.name.empty()) {
      return invalid_config("Broker-level min.insync.replicas cannot be altered while ELR is enabled.");
    }
    if (!value) return invalid_config("Cluster-level min.insync.replicas cannot be removed while ELR is enabled.");
  }
  if (key != cordoned_log_dirs) return std::nullopt;
  const auto version = features.metadata_version();
  if (!version || !version->cordoned_log_dirs()) {
    return invalid_config(
        "The cordoned.log.dirs configuration value cannot be set because it requires metadata.version >= 4.3-IV0");
  }
  // Only the broker itself can check that the directories in cordoned.log.dirs exist. The broker checks this before it
  // forwards a request to the controller. If a client sends its request directly to the controller, no broker has
  // checked the directories. So such a request can only remove directories from the list.
  if (context.request.forwarded || !value || is_sublist(*value, present)) return std::nullopt;
  return invalid_config(
      "When updating cordoned.log.dirs via controllers,  the new value must be a subset of the current configuration "
      "value.");
}

}  // namespace

void StaleElrs::add_records(const Image& image, RecordList& records) const {
  const Topics& now = image.topics();
  std::set<std::string> names(topics.begin(), topics.end());
  // Kafka writes one record that clears the ELRs of all topics. Controllers and brokers of 4.0 and 4.1 can fail when
  // they replay it, so we write one record per topic.
  if (all) {
    for (const auto& [id, slots] : now.indexes().brokers()) {  // an ELR can also have unregistered brokers
      for (const Partition& partition : now.in_elr_of(id)) names.insert(now.topic_of(partition).name);
    }
  }
  for (const std::string& name : names) {
    records::ClearElrRecord clear;
    clear.topic_name = name;
    records.add(clear);
    const Topic* topic = now.find(name);
    if (topic == nullptr) continue;  // this operation creates the topic, so it has no partitions yet
    for (const std::uint32_t slot : topic->slots) {
      const Partition& partition = now.at_slot(slot);
      // A partition whose ISR is empty keeps its ELR. Nothing can be committed without a leader, so the members of the
      // ELR still have all committed records. Without the ELR, only an unclean election could give the partition a
      // leader.
      if (!partition.isr().empty()) continue;
      records::PartitionChangeRecord keep;
      keep.partition_id = partition.index;
      keep.topic_id = topic->id;
      keep.eligible_leader_replicas = partition.elr();
      keep.last_known_elr = partition.last_known_elr();
      records.add(keep);
    }
  }
}

std::optional<ApiError> alter_resource_configs(const HandlerContext& context, const ConfigResource& resource,
                                               const ConfigAlterations& alterations, bool new_topic,
                                               RecordList& records, StaleElrs& stale_elrs) {
  if (!new_topic) {  // the right to create a topic includes the right to set its configs
    if (auto fault = check_config_access(context, AclOperation::alter_configs, resource.type, resource.name))
      return fault;
  }
  const ConfigMap& existing = context.image.configs().of(resource.type, resource.name);
  ConfigMap proposed = existing;
  std::vector<std::pair<std::string_view, NewValue>> changes;
  for (const auto& [key, alteration] : alterations) {
    const auto at = existing.find(key);
    const std::string* present = at == existing.end() ? nullptr : &at->second;
    auto value = new_value(resource, key, alteration, present);
    if (!value) return value.error();
    const bool same = value->has_value() ? present != nullptr && *present == **value : present == nullptr;
    if (same && resource.type != ConfigResourceType::broker) continue;
    if (resource.type == ConfigResourceType::broker) {
      if (auto fault = check_broker_change(context, resource, key, *value, present)) return fault;
    }
    if (value->has_value() && (*value)->size() > max_value_bytes) {
      return invalid_config(
          "The configuration value cannot be added because it exceeds the maximum value size of 32767 bytes.");
    }
    if (value->has_value()) {
      proposed.insert_or_assign(std::string(key), **value);
    } else if (const auto old = proposed.find(key); old != proposed.end()) {
      proposed.erase(old);
    }
    changes.emplace_back(key, std::move(*value));
  }
  if (auto fault = check_configs(context, resource, proposed, existing)) return fault;
  // Configs can outlive their topic or broker, and must still be removable.
  const bool only_removes = proposed.size() < existing.size() && std::ranges::includes(existing, proposed);
  if (!new_topic && !only_removes) {
    if (auto fault = check_exists(context, resource)) return fault;
  }
  for (const auto& [key, value] : changes) {
    records::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(resource.type);
    record.resource_name = resource.name;
    record.name = key;
    record.value = value ? std::optional<std::string_view>(*value) : std::nullopt;
    records.add(record);
    if (key != min_insync_replicas || !records.elr_enabled()) continue;
    if (resource.type == ConfigResourceType::topic) stale_elrs.topics.push_back(resource.name);
    else stale_elrs.all = true;
  }
  return std::nullopt;
}

}  // namespace hayward::core
