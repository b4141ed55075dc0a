// See bootstrap.h.
#include "engine/core/node/bootstrap.h"

#include <optional>
#include <string_view>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/image/configs.h"
#include "engine/core/image/features.h"
#include "engine/core/metadata_version.h"
#include "schemas/records/begin_transaction_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/end_transaction_record.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "schemas/runtime/arena.h"

namespace hayward::core {
namespace {

struct Levels {
  std::optional<MetadataVersion> metadata_version;
  bool elr = false;
};

std::expected<Levels, std::string> levels_of(std::span<const Buffer> given, bool unstable_enabled) {
  Levels levels;
  Arena arena;
  for (const Buffer& value : given) {
    const auto frame = records::parse_frame(value);
    if (!frame) return std::unexpected(std::string(records::name(frame.error())));
    if (frame->type != records::RecordType::feature_level) continue;
    const auto record = records::decode_body<records::FeatureLevelRecord>(*frame, arena);
    if (!record) return std::unexpected("FeatureLevelRecord: " + std::string(records::name(record.error())));
    if (const auto fault = unsupported_level(record->name, record->feature_level, unstable_enabled)) {
      return std::unexpected("expected " + fault->expected + ", found " + fault->found +
                             "; format the directory with the --release-version of your brokers");
    }
    if (record->name == metadata_version_feature)
      levels.metadata_version = metadata_version_from_level(record->feature_level);
    if (record->name == elr_feature) levels.elr = record->feature_level > 0;
  }
  return levels;
}

template <class Record>
Buffer frame_of_version_0(const Record& record) {
  Buffer frame;
  records::append_frame(frame, record, 0);
  return frame;
}

Buffer metadata_version_record(std::int16_t level) {
  records::FeatureLevelRecord record;
  record.name = metadata_version_feature;
  record.feature_level = level;
  return frame_of_version_0(record);
}

Buffer min_isr_record(const NodeConfig& config) {
  const auto configured = config.static_configs.find(std::string(min_isr_key));
  records::ConfigRecord record;
  record.resource_type = static_cast<std::int8_t>(ConfigResourceType::broker);
  record.name = min_isr_key;
  // The file may have spaces around the number. Java's controller cannot parse them in a record.
  const auto number =
      configured == config.static_configs.end() ? std::nullopt : parse_integer(trim(configured->second));
  const std::string value = std::to_string(number.value_or(1));
  record.value = value;
  return frame_of_version_0(record);
}

}  // namespace

std::expected<std::vector<Buffer>, std::string> make_bootstrap(const NodeConfig& config,
                                                               std::span<const Buffer> given) {
  std::vector<Buffer> records(given.begin(), given.end());
  const std::int16_t level = config.default_level > 0 ? config.default_level : latest_metadata_version(false).level;
  if (records.empty()) records.push_back(metadata_version_record(level));
  const auto levels = levels_of(records, config.unstable_feature_versions);
  if (!levels) return std::unexpected(levels.error());
  if (!levels->metadata_version) return std::unexpected("expected a metadata.version, found none");
  if (levels->elr) records.push_back(min_isr_record(config));
  if (levels->metadata_version->transactions()) {
    records::BeginTransactionRecord begin;
    begin.name = "Bootstrap records";
    records.insert(records.begin(), frame_of_version_0(begin));
    records.push_back(frame_of_version_0(records::EndTransactionRecord{}));
  }
  return records;
}

}  // namespace hayward::core
