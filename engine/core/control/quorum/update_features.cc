// See update_features.h.
#include "engine/core/control/quorum/update_features.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "engine/core/control/configs/config_changes.h"
#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"
#include "engine/core/metadata_version.h"
#include "schemas/records/config_record.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/no_op_record.h"

namespace hayward::core {
namespace {

constexpr std::string_view metadata_version = "metadata.version";
constexpr std::string_view kraft_version = kraft_version_feature;
constexpr std::string_view elr_version = "eligible.leader.replicas.version";
constexpr std::string_view min_isr_config = "min.insync.replicas";

enum class UpgradeType : std::int8_t { upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3 };

struct Update {
  std::int16_t level = 0;
  std::int8_t upgrade_type = 0;  // the value in the request, which may be an invalid UpgradeType
};
// Updates by feature name. If a request names a feature twice, only the last update counts.
using Updates = std::map<std::string_view, Update>;
// Kafka's error text, or a part of it; nullopt: no error.
using FeatureError = std::optional<std::string>;

// A range of levels in the form that Kafka's error texts use.
std::string range_text(std::int16_t min, std::int16_t max) {
  if (min == max) return std::to_string(min);
  if (max == INT16_MAX) return std::to_string(min) + "+";
  return std::to_string(min) + "-" + std::to_string(max);
}

FeatureError check_range(const std::string& node, std::int16_t min, std::int16_t max, std::int16_t level) {
  if (level >= min && level <= max) return std::nullopt;
  if (max == 0) return node + " does not support this feature.";
  return node + " only supports versions " + range_text(min, max);
}

// Checks the level against the registration of a broker or controller. A feature that the registration does not list is
// only supported at level 0.
template <class Registration>
FeatureError check_registered_range(const std::string& kind, const Registration& node, std::string_view feature,
                                    std::int16_t level) {
  const std::string name = kind + " " + std::to_string(node.id.value);
  for (const FeatureRange& range : node.features) {
    if (range.name == feature) return check_range(name, range.min, range.max, level);
  }
  return check_range(name, 0, 0, level);
}

std::string invalid_update(std::string_view feature, std::int16_t level, const std::string& reason) {
  std::string text = "Invalid update version " + std::to_string(level) + " for feature ";
  return text.append(feature).append(". ").append(reason);
}

class FeatureUpdateChecks {
 public:
  FeatureUpdateChecks(const HandlerContext& context, const QuorumFeatures& raft, const Updates& updates)
      : context_(context), raft_(raft), updates_(updates) {}

  FeatureError check(std::string_view feature, const Update& update) const {
    if (auto reason = check_update(feature, update)) return invalid_update(feature, update.level, *reason);
    if (feature == metadata_version) return check_metadata_downgrade(update);
    if (feature == kraft_version) return check_kraft_upgrade(update.level);
    return std::nullopt;
  }

 private:
  std::int16_t present_level(std::string_view feature) const {
    return feature == kraft_version ? raft_.kraft_version : context_.image.features().level(feature);
  }
  // The level that the feature has after this request.
  std::int16_t proposed_level(std::string_view feature) const {
    const auto at = updates_.find(feature);
    return at == updates_.end() ? present_level(feature) : at->second.level;
  }

  FeatureError check_update(std::string_view feature, const Update& update) const {
    if (update.upgrade_type < 1 || update.upgrade_type > 3) {
      return "The controller does not support the given upgrade type.";
    }
    const bool is_upgrade = update.upgrade_type == static_cast<std::int8_t>(UpgradeType::upgrade);
    if (update.level < 0) return "A feature version cannot be less than 0.";
    if (auto reason = check_supported(feature, update.level)) return reason;
    const std::int16_t present = present_level(feature);
    if (update.level < present && is_upgrade) {
      return "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe "
             "downgrade.";
    }
    if (update.level > present && !is_upgrade) return "Can't downgrade to a newer version.";
    if (feature == metadata_version) return std::nullopt;
    if (feature != kraft_version) return check_dependency(feature, update.level);
    if (update.level < present) return "Can't downgrade the version of this feature.";
    return std::nullopt;
  }

  // Whether all nodes of the cluster support the level.
  FeatureError check_supported(std::string_view feature, std::int16_t level) const {
    const NodeId own_id = context_.config.node_id;
    const FeatureInfo own = supported_feature(feature, context_.config.unstable_feature_versions);
    if (auto reason = check_range("Local controller " + std::to_string(own_id.value), own.min, own.max, level)) {
      return reason;
    }
    const Cluster& cluster = context_.image.cluster();
    for (const auto& [id, broker] : cluster.brokers()) {
      if (auto reason = check_registered_range("Broker", broker, feature, level)) return reason;
    }
    const auto version = context_.image.features().metadata_version();
    // Below metadata.version 3.7-IV0 controllers cannot register, so there is nothing to check.
    if (!version || !version->controller_registration()) return std::nullopt;
    for (const auto& [id, controller] : cluster.controllers()) {
      if (id == own_id || std::ranges::find(raft_.replicas, id) == raft_.replicas.end()) continue;
      if (auto reason = check_registered_range("Controller", controller, feature, level)) return reason;
    }
    for (const Voter& voter : context_.config.static_voters) {
      if (voter.id == own_id || cluster.controller(voter.id) != nullptr) continue;
      return "controller " + std::to_string(voter.id.value) + " has not registered, and may not support this feature";
    }
    return std::nullopt;
  }

  FeatureError check_dependency(std::string_view feature, std::int16_t level) const {
    const std::string name(feature);
    if (supported_feature(feature, true).max == 0) return "Feature " + name + " not found.";
    const auto required = required_metadata_version(feature, level);
    if (!required || proposed_level(metadata_version) >= required->level) return std::nullopt;
    return name + " could not be set to " + std::to_string(level) + " because it depends on metadata.version level " +
           std::to_string(required->level);
  }

  // A downgrade is only possible if all records have the same format in both versions.
  FeatureError check_metadata_downgrade(const Update& update) const {
    const std::int16_t present = present_level(metadata_version);
    if (update.level >= present) return std::nullopt;
    if (!metadata_format_changes_between(MetadataVersion{update.level}, MetadataVersion{present})) return std::nullopt;
    const bool is_unsafe = update.upgrade_type == static_cast<std::int8_t>(UpgradeType::unsafe_downgrade);
    return "Unsupported metadata.version downgrade from " + std::to_string(present) + " to " +
           std::to_string(update.level) +
           (is_unsafe ? ". Unsafe metadata downgrade is not supported in this version."
                      : ". Refusing to perform the requested downgrade because it might delete metadata information.");
  }

  // Kafka only logs which voter does not support the level. We append it to the error text.
  FeatureError check_kraft_upgrade(std::int16_t level) const {
    if (level == raft_.kraft_version || !raft_.kraft_version_refusal) return std::nullopt;
    return "Invalid upgrade of kraft.version to KRAFT_VERSION_" + std::to_string(level) +
           " because not all of the voters support it (" + *raft_.kraft_version_refusal + ")";
  }

  const HandlerContext& context_;
  const QuorumFeatures& raft_;
  const Updates& updates_;
};

void add_config(std::string_view broker, std::optional<std::string_view> value, RecordList& records) {
  records::ConfigRecord record;
  record.resource_type = static_cast<std::int8_t>(ConfigResourceType::broker);
  record.resource_name = broker;
  record.name = min_isr_config;
  record.value = value;
  records.add(record);
}

// With ELR enabled, all nodes must use the same min.insync.replicas. So this stores a cluster-wide value, and removes
// the values of single brokers.
void add_elr_configs(const HandlerContext& context, RecordList& records) {
  const Configs& configs = context.image.configs();
  if (configs.value(ConfigResourceType::broker, "", min_isr_config) == nullptr) {
    add_config("", std::to_string(static_min_insync_replicas(broker_layers(context))), records);
  }
  auto at = configs.all().upper_bound({ConfigResourceType::broker, ""});
  for (; at != configs.all().end() && at->first.type == ConfigResourceType::broker; ++at) {
    if (at->second.contains(min_isr_config)) add_config(at->first.name, std::nullopt, records);
  }
}

void add_level(std::string_view feature, std::int16_t level, RecordList& records) {
  records::FeatureLevelRecord record;
  record.name = feature;
  record.feature_level = level;
  records.add(record);
}

UpdateFeaturesOutcome update_error(const HandlerContext& context, const std::string& reason) {
  UpdateFeaturesOutcome outcome;
  outcome.response.error_code = ErrorCode::invalid_update_version;
  outcome.response.error_message =
      context.arena.copy("The update failed for all features since the following feature had an error: " + reason);
  return outcome;
}

}  // namespace

UpdateFeaturesOutcome update_features(const HandlerContext& context, const QuorumFeatures& raft,
                                      const messages::UpdateFeaturesRequest& request, RecordList& records) {
  Updates updates;
  for (const auto& update : request.feature_updates) {
    updates.insert_or_assign(update.feature, Update{update.max_version_level, update.upgrade_type});
  }
  const FeatureUpdateChecks checks(context, raft, updates);
  for (const auto& [feature, update] : updates) {
    if (auto reason = checks.check(feature, update)) return update_error(context, *reason);
  }

  UpdateFeaturesOutcome outcome;
  outcome.response.error_message = std::nullopt;
  if (context.request.api_version <= 1) {
    for (const auto& update : request.feature_updates) {
      auto& item = outcome.response.results.push_back(context.arena);
      item.feature = update.feature;
      item.error_message = std::nullopt;
    }
  }
  if (request.validate_only) return outcome;

  const auto elr = updates.find(elr_version);
  if (elr != updates.end() && elr->second.level > 0) add_elr_configs(context, records);
  if (elr != updates.end() && elr->second.level == 0 && records.elr_enabled()) {
    // The ELRs must be cleared now: while ELR is disabled, a change of min.insync.replicas does not clear them, so they
    // could be wrong when ELR is enabled again.
    StaleElrs{.topics = {}, .all = true}.add_records(context.image, records);
  }
  // metadata.version comes first, because the format of the other records can depend on it.
  if (const auto at = updates.find(metadata_version); at != updates.end()) {
    add_level(metadata_version, at->second.level, records);
  }
  for (const auto& [feature, update] : updates) {
    if (feature == metadata_version) continue;
    if (feature != kraft_version) {
      add_level(feature, update.level, records);
    } else if (update.upgrade_type == static_cast<std::int8_t>(UpgradeType::upgrade)) {
      records.add(records::NoOpRecord{});
      if (update.level > raft.kraft_version) outcome.kraft_version = update.level;
    }
  }
  records.set_atomic();
  return outcome;
}

}  // namespace hayward::core
