// See old_values.h.
#include "engine/core/node/events/old_values.h"

#include "engine/base/counted.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/configs/secret_configs.h"
#include "engine/core/metadata_version_text.h"
#include "engine/core/node/events/event_text.h"
#include "schemas/records/client_quota_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/user_scram_credential_record.h"

namespace hayward::core::events {
namespace {

constexpr const char* not_set = "not set";

std::string replaced_by(const records::ConfigRecord& record, const Image& image) {
  const auto type = static_cast<ConfigResourceType>(record.resource_type);
  const std::string* value = image.configs().value(type, record.resource_name, record.name);
  if (value == nullptr) return not_set;
  return is_secret_config(record.resource_type, record.name, *value) ? std::string(hidden_text) : quote(*value);
}

std::string replaced_by(const records::ClientQuotaRecord& record, const Image& image) {
  QuotaEntity entity;
  for (const auto& part : record.entity)
    entity[std::string(part.entity_type)] = std::optional<std::string>(part.entity_name);
  const QuotaMap& quotas = image.client_quotas().of(entity);
  const auto at = quotas.find(record.key);
  return at == quotas.end() ? not_set : format_double(at->second);
}

std::string replaced_by(const records::FeatureLevelRecord& record, const Image& image) {
  const std::int16_t level = image.features().level(record.name);
  if (record.name != metadata_version_feature) return "level " + std::to_string(level);
  return level == 0 ? not_set : metadata_version_text(level);
}

std::string replaced_by(const records::UserScramCredentialRecord& record, const Image& image) {
  return image.scram().find(record.name, record.mechanism) == nullptr ? not_set : std::string(hidden_text);
}

// The first new partition of a topic stands for all.
std::string replaced_by(const records::PartitionRecord& record, const Image& image) {
  const Topic* topic = image.topics().find(record.topic_id);
  return topic == nullptr ? "" : counted(topic->slots.size(), "partition");
}

}  // namespace

std::string old_value(const Image& image, const records::Frame& frame) {
  using Type = records::RecordType;
  Arena arena;
  switch (frame.type) {
    case Type::config: return replaced_by(decoded<records::ConfigRecord>(frame, arena), image);
    case Type::client_quota: return replaced_by(decoded<records::ClientQuotaRecord>(frame, arena), image);
    case Type::feature_level: return replaced_by(decoded<records::FeatureLevelRecord>(frame, arena), image);
    case Type::user_scram_credential:
      return replaced_by(decoded<records::UserScramCredentialRecord>(frame, arena), image);
    case Type::partition: return replaced_by(decoded<records::PartitionRecord>(frame, arena), image);
    default: return {};
  }
}

}  // namespace hayward::core::events
