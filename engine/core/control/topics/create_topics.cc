#include "engine/core/control/topics/create_topics.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/core/control/configs/config_changes.h"
#include "engine/core/control/configs/old_topic_configs.h"
#include "engine/core/control/configs/resource_checks.h"
#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/partitions/new_partition.h"
#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/control/request/access.h"
#include "engine/core/control/request/error_responses.h"
#include "engine/core/control/request/error_text.h"
#include "engine/core/control/topics/rule_checks.h"
#include "engine/core/control/topics/topic_defaults.h"
#include "engine/core/image/image.h"
#include "schemas/records/topic_record.h"

namespace hayward::core {
namespace {

using messages::CreateTopicsRequest;
using messages::CreateTopicsResponse;
using WantedTopic = CreateTopicsRequest::CreatableTopic;

ApiError fault(ErrorCode code, std::string text) { return {code, std::move(text)}; }

void answer_fault(const HandlerContext& context, std::string_view name, const ApiError& error,
                  CreateTopicsResponse& response) {
  auto& item = response.topics.push_back(context.arena);
  item.name = name;
  item.error_code = error.code;
  item.error_message = text_of(error, context.arena);
}

CreateTopicsResponse all_failed(const HandlerContext& context, const CreateTopicsRequest& request,
                                const ApiError& error) {
  CreateTopicsResponse response;
  for (const auto& topic : request.topics) answer_fault(context, topic.name, error, response);
  return response;
}

// The number of partitions that the client wants for this topic. The topic has not been validated yet.
std::int64_t partitions_wanted(const HandlerContext& context, const WantedTopic& topic) {
  if (!topic.assignments.empty()) return static_cast<std::int64_t>(topic.assignments.size());
  if (topic.num_partitions == -1) return context.config.num_partitions;
  return std::max(topic.num_partitions, 0);
}

std::optional<ApiError> check_name(const HandlerContext& context, std::string_view name) {
  if (auto error = check_topic_name(name)) return fault(ErrorCode::invalid_topic_exception, *error);
  const Topics& topics = context.image.topics();
  if (topics.find(name) != nullptr) {
    return fault(ErrorCode::topic_already_exists, "Topic '" + std::string(name) + "' already exists.");
  }
  if (const std::string* other = topics.colliding_name(name)) {
    return fault(ErrorCode::invalid_topic_exception,
                 "Topic '" + std::string(name) + "' collides with existing topic: " + *other);
  }
  return std::nullopt;
}

std::expected<ConfigAlterations, ApiError> configs_of(const WantedTopic& topic) {
  ConfigAlterations alterations;
  // The names of the configs without a value; nullopt if there are none. An empty text does not mean "none", because a
  // config in the request can have an empty name.
  std::optional<std::string> null_configs;
  for (const auto& config : topic.configs) {
    if (config.value) {
      alterations.insert_or_assign(config.name, ConfigAlteration{0, config.value});
      continue;
    }
    if (null_configs) null_configs->append(",");
    else null_configs.emplace();
    null_configs->append(config.name);
  }
  if (!null_configs) return alterations;
  return std::unexpected(
      fault(ErrorCode::invalid_config, "Null value not supported for topic configs: " + *null_configs));
}

std::expected<WantedPartitions, ApiError> read_assignment(const HandlerContext& context, const WantedTopic& topic) {
  const std::string manual = "A manual partition assignment was specified, but ";
  if (topic.replication_factor != -1) {
    return std::unexpected(fault(ErrorCode::invalid_request, manual + "replication factor was not set to -1."));
  }
  if (topic.num_partitions != -1) {
    return std::unexpected(fault(ErrorCode::invalid_request, manual + "numPartitions was not set to -1."));
  }
  const Eligibility eligibility(context);
  std::map<PartitionIndex, std::span<const NodeId>> by_index;
  std::optional<std::size_t> replication_factor;
  for (const auto& given : topic.assignments) {
    const std::span<const NodeId> replicas(given.broker_ids.begin(), given.broker_ids.size());
    if (!by_index.emplace(given.partition_index, replicas).second) {
      return std::unexpected(fault(
          ErrorCode::invalid_replica_assignment,
          "Found multiple manual partition assignments for partition " + std::to_string(given.partition_index.value)));
    }
    if (auto error = check_assignment(context.image.cluster(), replicas, replication_factor))
      return std::unexpected(*error);
    replication_factor = replicas.size();
    if (std::ranges::none_of(replicas, [&](NodeId node) { return eligibility.is_active(node); })) {
      return std::unexpected(
          fault(ErrorCode::invalid_replica_assignment, text_for_inactive_assignment(given.partition_index)));
    }
  }
  WantedPartitions wanted{by_index.size(), *replication_factor};
  for (const auto& [index, replicas] : by_index) {
    if (index.value != static_cast<std::int32_t>(wanted.assignment.size())) {
      return std::unexpected(
          fault(ErrorCode::invalid_replica_assignment, "partitions should be a consecutive 0-based integer sequence"));
    }
    wanted.assignment.push_back(replicas);
  }
  return wanted;
}

std::expected<WantedPartitions, ApiError> read_counts(const HandlerContext& context, const WantedTopic& topic,
                                                      const ReplicaPlacer& placer) {
  if (topic.replication_factor < -1 || topic.replication_factor == 0) {
    return std::unexpected(fault(ErrorCode::invalid_replication_factor,
                                 "Replication factor must be larger than 0, or -1 to use the default value."));
  }
  if (topic.num_partitions < -1 || topic.num_partitions == 0) {
    return std::unexpected(
        fault(ErrorCode::invalid_partitions, "Number of partitions was set to an invalid non-positive value."));
  }
  const std::int32_t replication_factor =
      topic.replication_factor == -1 ? context.config.default_replication_factor : topic.replication_factor;
  const std::int32_t partitions = topic.num_partitions == -1 ? context.config.num_partitions : topic.num_partitions;
  if (const auto error = placer.check(replication_factor)) {
    return std::unexpected(
        fault(ErrorCode::invalid_replication_factor,
              "Unable to replicate the partition " + std::to_string(replication_factor) + " time(s): " + *error));
  }
  return WantedPartitions{static_cast<std::size_t>(partitions), static_cast<std::size_t>(replication_factor)};
}

using EffectiveConfigs = Array<CreateTopicsResponse::CreatableTopicConfigs>;

// The effective value of every topic config, in the order of the names. Internal configs are left out unless the
// request sets them.
EffectiveConfigs effective_configs(const HandlerContext& context, const WantedTopic& topic, Arena& arena) {
  ConfigMap own;
  for (const auto& config : topic.configs) own.insert_or_assign(std::string(config.name), std::string(*config.value));
  const BrokerLayers layers = broker_layers(context);
  EffectiveConfigs configs;
  configs.reserve(arena, topic_config_keys().size());
  const auto add = [&](const ConfigKey& key) {
    const EffectiveConfig effective = effective_topic_config(key, &own, layers);
    auto& config = configs.push_back(arena);
    config.name = key.name;
    config.value = std::nullopt;
    if (effective.value) config.value = arena.copy(*effective.value);
    config.config_source = static_cast<std::int8_t>(effective.source);
  };
  for (const ConfigKey& key : topic_config_keys()) {
    if (!key.internal || own.contains(key.name)) add(key);
  }
  for (const ConfigKey& key : old_topic_config_keys()) {
    if (own.contains(key.name)) add(key);
  }
  return configs;
}

// The effective configs of a topic without configs of its own.
EffectiveConfigs default_configs(const HandlerContext& context) {
  if (context.topic_defaults == nullptr) return effective_configs(context, {}, context.arena);
  TopicDefaults& kept = *context.topic_defaults;
  const BrokerLayers layers = broker_layers(context);
  if (kept.configs.empty() || kept.own_node != *layers.own_node || kept.cluster_default != *layers.cluster_default) {
    kept.own_node = *layers.own_node;
    kept.cluster_default = *layers.cluster_default;
    kept.arena.reset();
    kept.configs = effective_configs(context, {}, kept.arena);
  }
  return kept.configs;
}

// Returns a random id that no topic has. Two topics with the same id would break the image (invariant C18). Random ids
// can repeat, for example after a restart with the same random seed.
TopicId unused_topic_id(const HandlerContext& context) {
  TopicId id{context.prng.uuid()};
  while (context.image.topics().find(id) != nullptr) id = TopicId{context.prng.uuid()};
  return id;
}

struct CreatedTopic {
  TopicId id;
  WantedPartitions partitions;
};

// Adds the records of a new topic. After an error the caller must remove the records that were added.
std::expected<CreatedTopic, ApiError> add_topic_records(const HandlerContext& context, const WantedTopic& topic,
                                                        NewPartitions& partitions, RuleChecks& rules,
                                                        RecordList& records) {
  if (auto error = check_name(context, topic.name)) return std::unexpected(*error);
  const auto configs = configs_of(topic);
  if (!configs) return std::unexpected(configs.error());
  records::TopicRecord record;
  record.name = topic.name;
  record.topic_id = unused_topic_id(context);
  records.add(record);
  if (!configs->empty()) {
    StaleElrs stale_elrs;
    const ConfigResource resource{ConfigResourceType::topic, std::string(topic.name)};
    if (auto error = alter_resource_configs(context, resource, *configs, true, records, stale_elrs)) {
      return std::unexpected(*error);
    }
    stale_elrs.add_records(context.image, records);
  }
  auto wanted =
      topic.assignments.empty() ? read_counts(context, topic, partitions.placer()) : read_assignment(context, topic);
  if (!wanted) return std::unexpected(wanted.error());
  if (auto error = rules.creation(topic.name, wanted->count, wanted->replication_factor))
    return std::unexpected(*error);
  if (auto error = charge_mutations(context, wanted->count)) return std::unexpected(*error);
  partitions.add(record.topic_id, PartitionIndex{0}, *wanted);
  return CreatedTopic{record.topic_id, std::move(*wanted)};
}

// `defaults` caches the effective configs of topics without configs of their own.
void answer_created(const HandlerContext& context, const WantedTopic& topic, const CreatedTopic& created,
                    EffectiveConfigs& defaults, CreateTopicsResponse& response) {
  auto& item = response.topics.push_back(context.arena);
  item.name = topic.name;
  item.topic_id = created.id;
  item.error_message = std::nullopt;
  if (!is_allowed(context, AclOperation::describe_configs, ResourceType::topic, topic.name, IfDenied::silent)) {
    item.topic_config_error_code = ErrorCode::topic_authorization_failed;
    return;
  }
  item.num_partitions = static_cast<std::int32_t>(created.partitions.count);
  item.replication_factor = static_cast<std::int16_t>(created.partitions.replication_factor);
  if (topic.configs.empty() && defaults.empty()) defaults = default_configs(context);
  item.configs = topic.configs.empty() ? defaults : effective_configs(context, topic, context.arena);
}

}  // namespace

CreateTopicsResponse create_topics(const HandlerContext& context, const CreateTopicsRequest& request,
                                   RecordList& records) {
  std::map<std::string_view, int> name_counts;
  for (const auto& topic : request.topics) ++name_counts[topic.name];
  const bool may_create_all = is_allowed_on_cluster(context, AclOperation::create, IfDenied::silent);
  const auto may_create = [&](std::string_view name) {
    return may_create_all || is_allowed(context, AclOperation::create, ResourceType::topic, name);
  };
  const auto is_attempted = [&](std::string_view name) {
    return name_counts[name] == 1 && name != metadata_topic_name && may_create(name);
  };

  std::int64_t partitions = 0;
  std::size_t new_configs = 0;  // each of them needs a record, and its check takes time
  for (const auto& topic : request.topics) {
    if (!is_attempted(topic.name)) continue;
    partitions += partitions_wanted(context, topic);
    if (!topic.configs.empty() && context.image.topics().find(topic.name) == nullptr)
      new_configs += topic.configs.size();
  }
  if (partitions > static_cast<std::int64_t>(max_records_per_user_operation)) {
    return all_failed(context, request, fault(ErrorCode::policy_violation, std::string(too_many_partitions)));
  }
  if (new_configs > max_records_per_user_operation) return all_failed(context, request, too_many_records());

  CreateTopicsResponse response;
  RuleChecks rules(context);
  EffectiveConfigs defaults;
  NewPartitions new_partitions(context, request.validate_only, records);
  const std::size_t before = records.size();
  for (const auto& topic : request.topics) {
    if (!is_attempted(topic.name)) continue;
    const std::size_t before_topic = records.size();
    if (const auto created = add_topic_records(context, topic, new_partitions, rules, records)) {
      answer_created(context, topic, *created, defaults, response);
    } else {
      records.truncate(before_topic);
      answer_fault(context, topic.name, created.error(), response);
    }
    if (records.size() - before + new_partitions.left_out() > max_records_per_user_operation) {
      records.truncate(before);
      return all_failed(context, request, too_many_records());
    }
  }
  for (const auto& [name, count] : name_counts) {
    if (count > 1) {
      answer_fault(context, name, fault(ErrorCode::invalid_request, "Duplicate topic name."), response);
    } else if (name == metadata_topic_name) {
      answer_fault(context, name,
                   fault(ErrorCode::invalid_request, "Creation of internal topic __cluster_metadata is prohibited."),
                   response);
    } else if (!may_create(name)) {
      answer_fault(context, name, fault(ErrorCode::topic_authorization_failed, "Authorization failed."), response);
    }
  }
  if (request.validate_only || new_partitions.exceed_a_batch()) records.truncate(before);
  if (new_partitions.exceed_a_batch()) return error_response(request, ErrorCode::policy_violation, context.arena);
  records.set_atomic();
  return response;
}

}  // namespace hayward::core
