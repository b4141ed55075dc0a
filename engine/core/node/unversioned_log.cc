// See unversioned_log.h.
#include "engine/core/node/unversioned_log.h"

#include "schemas/batch/batch_reader.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"

namespace hayward::core {
namespace {

// These two functions name everything that Kafka 3.2 can create.
bool has_old_metadata(const Image& image) {
  return !image.cluster().brokers().empty() || !image.topics().all().empty() || !image.configs().all().empty() ||
         !image.client_quotas().all().empty() || !image.acls().all().empty() ||
         image.producer_ids().next_producer_id > 0;
}

bool creates_old_metadata(records::RecordType type) {
  using records::RecordType;
  return type == RecordType::register_broker || type == RecordType::topic || type == RecordType::config ||
         type == RecordType::client_quota || type == RecordType::access_control_entry ||
         type == RecordType::producer_ids;
}

bool sets_metadata_version(const records::Frame& frame) {
  if (frame.type != records::RecordType::feature_level) return false;
  Arena arena;
  const auto record = records::decode_body<records::FeatureLevelRecord>(frame, arena);
  return record && record->name == metadata_version_feature;
}

}  // namespace

std::optional<std::string> refuse_unversioned_log(const NodeState& node) {
  if (node.image.features().metadata_version()) return std::nullopt;
  bool has_metadata = has_old_metadata(node.image);
  for (const BatchPtr& batch : node.raft.uncommitted.batches()) {
    const auto header = parse_batch_header(batch->bytes);
    if (!header || header->is_control() || batch->base < node.image_end) continue;
    RecordIterator iterator(*header, batch->bytes);
    while (const auto record = iterator.next()) {
      const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
      if (!frame) continue;  // the replay reports this record
      if (sets_metadata_version(*frame)) return std::nullopt;
      has_metadata = has_metadata || creates_old_metadata(frame->type);
    }
  }
  if (!has_metadata) return std::nullopt;
  return "the metadata log: expected a metadata.version of " + std::string(minimum_metadata_version.name()) +
         " or newer, found metadata without any, as Kafka 3.2 and older write it. The metadata was not changed. Keep "
         "this node on Kafka's own controller until the cluster and its metadata.version are upgraded";
}

}  // namespace hayward::core
