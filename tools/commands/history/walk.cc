// See walk.h.
#include "tools/commands/history/walk.h"

#include "schemas/batch/control.h"
#include "schemas/records/access_control_entry_record.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/client_quota_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/fence_broker_record.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/register_broker_record.h"
#include "schemas/records/remove_access_control_entry_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/remove_user_scram_credential_record.h"
#include "schemas/records/topic_record.h"
#include "schemas/records/unfence_broker_record.h"
#include "schemas/records/unregister_broker_record.h"
#include "schemas/records/user_scram_credential_record.h"

namespace hayward::tools::history {
namespace {

using core::Image;
using Items = std::vector<Item>;
using namespace records;

void add_assignment(const Image& image, TopicId id, PartitionIndex partition, Items& items) {
  if (const core::Topic* topic = image.topics().find(id)) items.emplace_back(AssignmentItem{topic->name, partition});
}

void add_broker(NodeId id, Items& items) {
  using enum BrokerItem::Aspect;
  for (const auto aspect : {registration, directories, state}) items.emplace_back(BrokerItem{id, aspect});
}

void add(const Image&, const TopicRecord& r, Items& items) { items.emplace_back(TopicItem{std::string(r.name)}); }
void add(const Image& image, const RemoveTopicRecord& r, Items& items) {
  if (const core::Topic* topic = image.topics().find(r.topic_id)) items.emplace_back(TopicItem{topic->name});
}
void add(const Image& image, const PartitionRecord& r, Items& items) {
  add_assignment(image, r.topic_id, r.partition_id, items);
}
void add(const Image& image, const PartitionChangeRecord& r, Items& items) {
  if (!r.replicas.is_null()) add_assignment(image, r.topic_id, r.partition_id, items);
}
void add(const Image&, const ConfigRecord& r, Items& items) {
  if (!core::is_supported_config(r.resource_type, r.name)) return;
  const auto type = static_cast<core::ConfigResourceType>(r.resource_type);
  items.emplace_back(ConfigItem{{type, std::string(r.resource_name)}, std::string(r.name)});
}
void add(const Image&, const AccessControlEntryRecord& r, Items& items) {
  items.emplace_back(core::Acl{r.resource_type, std::string(r.resource_name), r.pattern_type, std::string(r.principal),
                               std::string(r.host), r.operation, r.permission_type});
}
void add(const Image& image, const RemoveAccessControlEntryRecord& r, Items& items) {
  if (const core::Acl* acl = image.acls().find(r.id)) items.emplace_back(*acl);
}
void add(const Image&, const ClientQuotaRecord& r, Items& items) {
  QuotaItem item{{}, std::string(r.key)};
  for (const auto& part : r.entity)
    item.entity[std::string(part.entity_type)] = std::optional<std::string>(part.entity_name);
  items.emplace_back(std::move(item));
}
void add(const Image&, const UserScramCredentialRecord& r, Items& items) {
  items.emplace_back(core::ScramKey{std::string(r.name), r.mechanism});
}
void add(const Image&, const RemoveUserScramCredentialRecord& r, Items& items) {
  items.emplace_back(core::ScramKey{std::string(r.name), r.mechanism});
}
void add(const Image&, const FeatureLevelRecord& r, Items& items) {
  items.emplace_back(FeatureItem{std::string(r.name)});
}
void add(const Image&, const RegisterBrokerRecord& r, Items& items) { add_broker(r.broker_id, items); }
void add(const Image&, const UnregisterBrokerRecord& r, Items& items) { add_broker(r.broker_id, items); }
void add(const Image&, const BrokerRegistrationChangeRecord& r, Items& items) { add_broker(r.broker_id, items); }
void add(const Image&, const FenceBrokerRecord& r, Items& items) { add_broker(r.id, items); }
void add(const Image&, const UnfenceBrokerRecord& r, Items& items) { add_broker(r.id, items); }

}  // namespace

bool Reach::covers(const Bound& since) const {
  return has_whole_log || (since.time_ms && start.time_ms < *since.time_ms) ||
         (since.offset && start.offset.value <= *since.offset);
}

Walk::Walk(const recovery::Copy& copy, const Window& window, Listener& listener)
    : window_(window), listener_(listener) {
  reach_.start = {copy.snapshot_end(), copy.time_ms};
  reach_.end = {Offset{copy.end.value - 1}, copy.time_ms};
  reach_.has_whole_log = copy.snapshot_end() == Offset{0};
  if (!copy.snapshot || reach_.has_whole_log) return;
  const std::int64_t snapshot_ms = recovery::check_snapshot_file(copy.path_of(*copy.snapshot));
  knows_start_time_ = snapshot_ms > 0;
  if (knows_start_time_) reach_.start.time_ms = snapshot_ms;
}

recovery::Metadata::Preview Walk::preview() {
  return [this](const recovery::Metadata& metadata, const BatchHeader& header, const BatchRecord& record) {
    see(metadata, header, record);
  };
}

void Walk::see(const recovery::Metadata& metadata, const BatchHeader& header, const BatchRecord& record) {
  const Stamp at{record.offset, header.max_timestamp_ms};
  if (!std::exchange(knows_start_time_, true)) reach_.start.time_ms = at.time_ms;
  if (!metadata.image.in_transaction()) move_to(metadata, at);
  if (place_ != Place::inside) return;
  if (!reach_.first) reach_.first = at;
  reach_.last = at;
  items_.clear();
  arena_.reset();
  std::optional<RecordType> type;
  if (header.is_control()) {
    add_items_of_control(metadata, record);
  } else if (const auto frame = parse_frame(record.value.value_or(Bytes{}))) {  // the replay refuses any other
    type = frame->type;
    add_items(metadata.image, *frame);
    if (type == RecordType::config && items_.empty()) ++reach_.unknown_configs;
  }
  listener_.before(metadata, {at, type, items_, std::exchange(new_config_, {})});
}

void Walk::move_to(const recovery::Metadata& metadata, Stamp at) {
  const std::int64_t before_ms = std::exchange(last_time_ms_, at.time_ms);
  if (place_ != Place::before && before_ms < window_.since.time_ms && window_.since.is_reached(at))
    reach_.since_again_at = at.offset;
  if (place_ == Place::before && (!window_.since.is_set() || window_.since.is_reached(at))) {
    place_ = Place::inside;
    // The records with the times of a clock that was set back may belong to the window.
    if (window_.since.time_ms && before_ms < latest_.time_ms - clock_tolerance_ms)
      reach_.clock_fell_at = Offset{latest_.offset.value + 1};
  }
  if (place_ == Place::before && at.time_ms >= latest_.time_ms) latest_ = at;
  if (place_ != Place::after && window_.until.is_reached(at)) {
    place_ = Place::after;
    listener_.end_window(metadata);
  }
  if (place_ == Place::before || !window_.has_time() || reach_.clock_fell_at != no_offset) return;
  // A clock that is corrected was wrong before, also if it stays inside of the window.
  const Bound& passed = place_ == Place::after ? window_.until : window_.since;
  if (at.time_ms < passed.time_ms || at.time_ms < std::max<std::int64_t>(before_ms, 0) - clock_tolerance_ms)
    reach_.clock_fell_at = at.offset;
}

void Walk::add_items_of_control(const recovery::Metadata& metadata, const BatchRecord& record) {
  const auto control = decode_control(record, arena_);
  if (!control) return;
  if (std::holds_alternative<KRaftVersionRecord>(*control))
    items_.emplace_back(FeatureItem{std::string(core::kraft_version_feature)});
  const auto* next = std::get_if<VotersRecord>(&*control);
  if (next == nullptr) return;
  std::set<NodeId> ids;
  for (const core::Voter& voter : metadata.voters) ids.insert(voter.id);
  for (const auto& voter : next->voters) ids.insert(voter.voter_id);
  for (const NodeId id : ids) items_.emplace_back(VoterItem{id});
}

template <class Record>
void Walk::add_items_of(const Image& image, const Frame& frame) {
  const auto record = decode_body<Record>(frame, arena_);
  if (!record) return;
  add(image, *record, items_);
  if constexpr (std::is_same_v<Record, ConfigRecord>) new_config_ = record->value;
}

// The switch has no default, so the compiler asks for a decision about each new type of record.
void Walk::add_items(const Image& image, const Frame& frame) {
  switch (frame.type) {
    case RecordType::topic: return add_items_of<TopicRecord>(image, frame);
    case RecordType::remove_topic: return add_items_of<RemoveTopicRecord>(image, frame);
    case RecordType::partition: return add_items_of<PartitionRecord>(image, frame);
    case RecordType::partition_change: return add_items_of<PartitionChangeRecord>(image, frame);
    case RecordType::config: return add_items_of<ConfigRecord>(image, frame);
    case RecordType::access_control_entry: return add_items_of<AccessControlEntryRecord>(image, frame);
    case RecordType::remove_access_control_entry: return add_items_of<RemoveAccessControlEntryRecord>(image, frame);
    case RecordType::client_quota: return add_items_of<ClientQuotaRecord>(image, frame);
    case RecordType::user_scram_credential: return add_items_of<UserScramCredentialRecord>(image, frame);
    case RecordType::remove_user_scram_credential: return add_items_of<RemoveUserScramCredentialRecord>(image, frame);
    case RecordType::feature_level: return add_items_of<FeatureLevelRecord>(image, frame);
    case RecordType::register_broker: return add_items_of<RegisterBrokerRecord>(image, frame);
    case RecordType::unregister_broker: return add_items_of<UnregisterBrokerRecord>(image, frame);
    case RecordType::broker_registration_change: return add_items_of<BrokerRegistrationChangeRecord>(image, frame);
    case RecordType::fence_broker: return add_items_of<FenceBrokerRecord>(image, frame);
    case RecordType::unfence_broker: return add_items_of<UnfenceBrokerRecord>(image, frame);
    case RecordType::delegation_token:
    case RecordType::remove_delegation_token:
    case RecordType::producer_ids:
    case RecordType::register_controller:
    case RecordType::unregister_controller:
    case RecordType::clear_elr:
    case RecordType::begin_transaction:
    case RecordType::end_transaction:
    case RecordType::abort_transaction:
    case RecordType::zk_migration_state:
    case RecordType::no_op: return;
  }
}

Reach Walk::finish(recovery::Metadata& metadata) {
  if (metadata.image.in_transaction()) metadata.image.revert_to(Offset{metadata.image.transaction_start().value - 1});
  if (std::exchange(place_, Place::after) != Place::after) listener_.end_window(metadata);
  return reach_;
}

}  // namespace hayward::tools::history
