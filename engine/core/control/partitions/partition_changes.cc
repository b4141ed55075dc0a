#include "engine/core/control/partitions/partition_changes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "engine/core/image/replay.h"

namespace hayward::core {
namespace {

// merge() refuses a change only if an epoch is at its maximum, so other partitions need no trial.
bool has_room_in_epochs(const Partition& partition) {
  return partition.partition_epoch.value < INT32_MAX && partition.leader_epoch.value < INT32_MAX;
}

}  // namespace

PartitionChanges::PartitionChanges(const HandlerContext& context, RecordList& records)
    : context_(context),
      records_(records),
      configs_(broker_layers(context)),
      min_isr_in_file_(static_min_insync_replicas({nullptr, nullptr, &context.config.static_configs})),
      demoted_(context.image.configs(), demote_mark) {}

const Partition& PartitionChanges::now(const Partition& partition) const {
  const auto at = changed_.find({partition.topic, partition.index});
  return at == changed_.end() ? partition : at->second;
}

// Otherwise update_leader_and_isr() would inline the parsing of configs, and g++ 12 would give a false warning.
[[gnu::noinline]] const PartitionChanges::TopicSettings& PartitionChanges::settings_of(const Topic& topic) const {
  if (cached_topic_ == topic.ordinal) return cached_;
  const ConfigMap& configs = context_.image.configs().of(ConfigResourceType::topic, topic.name);
  const Partition* first = topics().partition(topic, PartitionIndex{0});
  const std::size_t replicas = first == nullptr ? 1 : first->replicas().size();
  // Like Java's controller, this takes its own settings for those of the leader. With ELR, neither has any effect.
  const std::int32_t minimum = topics().min_isr().stored(topic, context_.config.node_id).value_or(min_isr_in_file_);
  cached_.min_isr = std::min(static_cast<std::size_t>(minimum), replicas);
  cached_.unclean_election = configs_.unclean_election_enabled(&configs);
  cached_topic_ = topic.ordinal;
  return cached_;
}

PartitionChangeBuilder::Rules PartitionChanges::rules_of(const Topic& topic) const {
  return {records_.metadata_version(), records_.elr_enabled(), settings_of(topic).min_isr, demoted_};
}

Election PartitionChanges::election_of(const Topic& topic) const {
  return settings_of(topic).unclean_election ? Election::unclean : Election::online;
}

std::int64_t PartitionChanges::leaderships(NodeId broker) const {
  const auto gained = gained_leaderships_.find(broker);
  return static_cast<std::int64_t>(topics().led_by(broker).size()) +
         (gained == gained_leaderships_.end() ? 0 : gained->second);
}

bool PartitionChanges::add(const Partition& partition, PartitionChangeBuilder& builder) {
  const bool merges = keeps_changes_ || context_.config.spread_leaders || !has_room_in_epochs(partition);
  return add(partition, builder, merges) != nullptr;
}

const Partition& PartitionChanges::add_and_get(const Partition& partition, PartitionChangeBuilder& builder) {
  const Partition* after = add(partition, builder, /*merges=*/true);
  return after != nullptr ? *after : now(partition);
}

const Partition* PartitionChanges::add(const Partition& partition, PartitionChangeBuilder& builder, bool merges) {
  const records::PartitionChangeRecord* record = builder.build();
  if (record == nullptr) return nullptr;
  if (!merges) {
    records_.add(*record);
    return &partition;
  }
  const Partition& before = now(partition);
  auto after = merge(before, *record);
  if (!after) return nullptr;  // an epoch of the partition has reached its maximum: no change is possible any more
  records_.add(*record);
  if (context_.config.spread_leaders) {
    --gained_leaderships_[before.leader];
    ++gained_leaderships_[after->leader];
  }
  Partition& kept = keeps_changes_ ? changed_[{partition.topic, partition.index}] : last_changed_;
  kept = std::move(*after);
  return &kept;
}

}  // namespace hayward::core
