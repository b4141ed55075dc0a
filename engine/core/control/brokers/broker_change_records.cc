// See broker_change_records.h.
#include "engine/core/control/brokers/broker_change_records.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/image/emptied_replicas.h"
#include "engine/core/image/image.h"
#include "engine/core/marks.h"
#include "schemas/records/broker_registration_change_record.h"
#include "schemas/records/config_record.h"
#include "schemas/records/unregister_broker_record.h"

namespace hayward::core {
namespace {

constexpr std::int8_t fence_value = 1;
constexpr std::int8_t unfence_value = -1;
constexpr std::int8_t in_controlled_shutdown_value = 1;

// The versions of BrokerRegistrationChangeRecord that introduced these fields. Like Kafka, we write each record in the
// lowest version that has the changed field.
constexpr std::int16_t version_with_fenced = 0;
constexpr std::int16_t version_with_controlled_shutdown = 1;
constexpr std::int16_t version_with_log_dirs = 2;

records::BrokerRegistrationChangeRecord change_of(BrokerIncarnation broker) {
  records::BrokerRegistrationChangeRecord change;
  change.broker_id = broker.id;
  change.broker_epoch = broker.epoch;
  return change;
}

// A lowered limit for batches can split these records, and a failover can then lose the later ones. In this order, the
// repeated request still finds the registration, and the mark that proves whose cordon it is.
void remove_marks(const Configs& configs, NodeId broker, RecordList& records) {
  const auto value_of = [&](std::string_view node, std::string_view key) {
    return configs.value(ConfigResourceType::broker, node, key);
  };
  const auto remove = [&](std::string_view node, std::string_view key) {
    records::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ConfigResourceType::broker);
    record.resource_name = node;
    record.name = key;
    record.value = std::nullopt;
    if (value_of(node, key) != nullptr) records.add(record);
  };
  constexpr std::string_view cordon_key = "cordoned.log.dirs";
  const std::string id = std::to_string(broker.value), drain = mark_name(drain_mark, broker);
  const std::string* cordon = value_of(id, cordon_key);
  if (value_of("", drain) != nullptr && cordon != nullptr && *cordon == "*") remove(id, cordon_key);
  remove("", drain);
  remove("", mark_name(demote_mark, broker));
}

}  // namespace

void remove_from_isrs(const HandlerContext& context, std::span<const NodeId> brokers, RecordList& records) {
  PartitionChanges changes(context, records);
  changes.change_each_partition_once();
  std::vector<NodeId> ascending(brokers.begin(), brokers.end());
  std::ranges::sort(ascending);
  generate_leader_and_isr_updates({.to_remove = ascending}, changes);
}

void fence(const HandlerContext& context, std::span<const BrokerIncarnation> brokers, RecordList& records) {
  std::vector<NodeId> ids;
  for (const BrokerIncarnation& broker : brokers) ids.push_back(broker.id);
  remove_from_isrs(context, ids, records);
  for (const BrokerIncarnation& broker : brokers) add_fence_record(broker, records);
}

void add_fence_record(BrokerIncarnation broker, RecordList& records) {
  auto change = change_of(broker);
  change.fenced = fence_value;
  records.add(change, version_with_fenced);
}

void add_unfence_record(BrokerIncarnation broker, RecordList& records) {
  auto change = change_of(broker);
  change.fenced = unfence_value;
  records.add(change, version_with_fenced);
}

void unfence(const HandlerContext& context, BrokerIncarnation broker, std::span<const DirectoryId> offline_dirs,
             RecordList& records) {
  add_unfence_record(broker, records);
  PartitionChanges changes(context, records);
  changes.change_each_partition_once();
  const BrokerRegistration* registration = context.image.cluster().broker(broker.id);
  for (const Partition& partition : context.image.topics().leaderless_of(broker.id)) {
    const DirectoryId* dir = partition.directory_of(broker.id);
    if (dir != nullptr && std::ranges::count(offline_dirs, reported_directory(registration, *dir)) > 0) continue;
    update_leader_and_isr(partition, {.to_add = {&broker.id, 1}}, changes);
  }
  // Other offline partitions may allow an unclean election by now, which Kafka holds whenever it unfences a broker. If
  // they are too many for one step, the periodic scan finds them.
  const Topics& topics = context.image.topics();
  if (!fits_one_slice(context, topics.leaderless().size())) return;
  for (const Partition& partition : topics.leaderless()) {
    if (partition.is_replica(broker.id)) continue;
    if (changes.election_of(topics.topic_of(partition)) == Election::unclean)
      update_leader_and_isr(partition, {}, changes);
  }
}

void add_controlled_shutdown_record(const BrokerRegistration& broker, RecordList& records) {
  if (broker.in_controlled_shutdown) return;
  auto change = change_of({broker.id, broker.epoch});
  change.in_controlled_shutdown = in_controlled_shutdown_value;
  records.add(change, version_with_controlled_shutdown);
}

void remove_from_isrs(const HandlerContext& context, NodeId broker, std::span<const DirectoryId> dirs,
                      RecordList& records) {
  PartitionChanges changes(context, records);
  generate_offline_directory_updates(broker, dirs, 0, SIZE_MAX, changes);
}

void add_offline_dirs_record(const HandlerContext& context, const BrokerRegistration& broker,
                             std::span<const DirectoryId> dirs, RecordList& records) {
  auto change = change_of({broker.id, broker.epoch});
  for (const DirectoryId dir : broker.log_dirs) {
    if (!std::ranges::binary_search(dirs, dir)) change.log_dirs.push_back(context.arena, dir);
  }
  records.add(change, version_with_log_dirs);
}

void add_unregister_records(const HandlerContext& context, BrokerIncarnation broker, RecordList& records) {
  const Image& image = context.image;
  const bool is_in_use = image.cluster().is_active(broker.id) && !image.topics().replica_of(broker.id).empty();
  if (!is_in_use) remove_marks(image.configs(), broker.id, records);
  records::UnregisterBrokerRecord record;
  record.broker_id = broker.id;
  record.broker_epoch = broker.epoch;
  records.add(record);
}

BrokerChangeKind remove_old_incarnation(const HandlerContext& context, NodeId broker, bool clean_shutdown,
                                        RecordList& records) {
  PartitionChanges changes(context, records);
  changes.change_each_partition_once();
  const std::span<const NodeId> brokers{&broker, 1};
  const Topics& topics = context.image.topics();
  const bool unclean = records.elr_enabled() && !clean_shutdown;
  const bool fits =
      fits_one_slice(context, topics.in_isr_of(broker).size() + (unclean ? topics.in_elr_of(broker).size() : 0));
  if (unclean) {
    if (!fits) return BrokerChangeKind::unclean_restart;
    generate_leader_and_isr_updates({.unclean_shutdown = brokers}, changes);
    return BrokerChangeKind::none;
  }
  const BrokerRegistration* old = context.image.cluster().broker(broker);
  const bool left_isrs = old == nullptr || old->fenced;
  if (fits) generate_leader_and_isr_updates({.to_remove = brokers}, changes);
  // A fenced broker was already removed from all ISRs, except those where it is the last member. The last member must
  // stay (invariant C3), so no partition has to change, however many partitions the broker has.
  return fits || left_isrs ? BrokerChangeKind::none : BrokerChangeKind::fence;
}

}  // namespace hayward::core
