// See pending_broker_changes.h.
#include "engine/core/control/brokers/pending_broker_changes.h"

#include "engine/core/control/brokers/broker_change_records.h"
#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

std::vector<NodeId> first_group(const HandlerContext& context, const std::set<NodeId>& brokers) {
  const std::size_t count = std::min(brokers.size(), context.config.brokers_per_slice);
  return {brokers.begin(), std::next(brokers.begin(), static_cast<std::ptrdiff_t>(count))};
}

}  // namespace

void PendingBrokerChanges::add(BrokerChangeKind kind, BrokerIncarnation broker) {
  if (kind == BrokerChangeKind::none) return;
  checked_at_.reset();
  if (kind == BrokerChangeKind::elect_leaders) {
    unfenced_.insert(broker.id);
    next_election_slot_ = 0;
    return;
  }
  const auto [at, is_new] = leaving_.try_emplace(broker.id, Leaving{broker.epoch, kind});
  if (!is_new && at->second.epoch == broker.epoch && at->second.kind >= kind) return;
  at->second = {broker.epoch, kind};
  // Begin again with the first partition, because this broker can still be in the ISRs of partitions that earlier
  // slices have handled.
  next_leaving_slot_ = 0;
  unvisited_.insert(broker.id);
  if (is_new) add_to_lists(broker.id, kind);
  else update_lists();
}

void PendingBrokerChanges::add_crashed(BrokerIncarnation broker) {
  add(BrokerChangeKind::fence, broker);
  next_led_slot_ = 0;
}

void PendingBrokerChanges::add_offline_directories(BrokerIncarnation broker, std::span<const DirectoryId> directories) {
  if (directories.empty()) return;
  checked_at_.reset();
  OfflineDirectories& offline = offline_[broker.id];
  if (offline.epoch != broker.epoch) offline = {broker.epoch, {}, 0};
  offline.directories.insert(offline.directories.end(), directories.begin(), directories.end());
  std::ranges::sort(offline.directories);
  const auto repeated = std::ranges::unique(offline.directories);
  offline.directories.erase(repeated.begin(), repeated.end());
  offline.next_slot = 0;
  update_lists();
}

void PendingBrokerChanges::clear() { *this = {}; }

void PendingBrokerChanges::add_to_lists(NodeId id, BrokerChangeKind kind) {
  const auto add_to = [id](std::vector<NodeId>& list) { list.insert(std::ranges::upper_bound(list, id), id); };
  add_to(kind == BrokerChangeKind::unclean_restart ? unclean_ : clean_);
  if (kind != BrokerChangeKind::remove_from_isrs) add_to(ineligible_);
  if (kind == BrokerChangeKind::unregister) add_to(unregistering_);
}

void PendingBrokerChanges::update_lists() {
  for (auto* list : {&clean_, &unclean_, &ineligible_, &unregistering_}) list->clear();
  for (const auto& [id, leaving] : leaving_) add_to_lists(id, leaving.kind);
  lost_directories_.clear();
  for (const auto& [id, offline] : offline_) {
    for (const DirectoryId directory : offline.directories) lost_directories_.push_back({id, directory});
  }
}

void PendingBrokerChanges::drop_outdated(const Cluster& cluster) {
  if (idle() || std::exchange(checked_at_, cluster.broker_changes()) == cluster.broker_changes()) return;
  const auto epoch_of = [&](NodeId id) {
    const BrokerRegistration* broker = cluster.broker(id);
    return broker == nullptr ? no_broker_epoch : broker->epoch;
  };
  std::size_t dropped = std::erase_if(leaving_, [&](const auto& entry) {
    const auto& [id, leaving] = entry;
    if (epoch_of(id) != leaving.epoch) return true;
    return leaving.kind == BrokerChangeKind::remove_from_isrs && !cluster.broker(id)->fenced;
  });
  dropped += std::erase_if(offline_, [&](const auto& entry) { return epoch_of(entry.first) != entry.second.epoch; });
  // If a broker is dropped from a group, another one may take its place. So the group begins again.
  if (std::erase_if(unfenced_, [&](NodeId id) { return !cluster.is_active(id) || leaving_.contains(id); }) > 0)
    next_election_slot_ = 0;
  if (dropped == 0) return;
  if (std::erase_if(unvisited_, [&](NodeId id) { return !leaving_.contains(id); }) > 0) next_leaving_slot_ = 0;
  update_lists();
}

// A leader still waits for a follower that has left its ISR, unless that follower is fenced. When the fence comes
// later, the leader does not look again until the partition gets another record, so a producer can wait for its
// timeout. A controlled shutdown is one batch as in Kafka, so that clients see its leaders change only once.
bool PendingBrokerChanges::can_leave_in_one_batch(const HandlerContext& context) const {
  if (next_leaving_slot_ > 0 || leaving_.size() > context.config.brokers_per_slice) return false;
  const Topics& topics = context.image.topics();
  bool is_wanted = false;
  std::size_t records = 0;
  for (const auto& [id, leaving] : leaving_) {
    is_wanted |= leaving.kind == BrokerChangeKind::fence || leaving.kind == BrokerChangeKind::controlled_shutdown;
    records += topics.in_isr_of(id).size() + topics.in_elr_of(id).size() + 1;
  }
  return is_wanted && records <= context.config.records_per_whole_fence;
}

PendingBrokerChanges::SliceResult PendingBrokerChanges::slice(const HandlerContext& context, std::size_t max_partitions,
                                                              RecordList& records) {
  drop_outdated(context.image.cluster());
  if (!leaving_.empty())
    return remove_leaving_brokers(context, can_leave_in_one_batch(context) ? SIZE_MAX : max_partitions, records);
  if (!offline_.empty()) return remove_offline_directories(context, max_partitions, records);
  if (!unfenced_.empty()) elect_leaders(context, max_partitions, records);
  else if (reassigning_) finish_reassignments(context, max_partitions, records);
  return {};
}

PendingBrokerChanges::SliceResult PendingBrokerChanges::remove_leaving_brokers(const HandlerContext& context,
                                                                               std::size_t max_partitions,
                                                                               RecordList& records) {
  std::vector<NodeId> ids, unclean;
  const std::vector<NodeId> members = first_group(context, unvisited_);
  for (const NodeId id : members) (contains_sorted<NodeId>(unclean_, id) ? unclean : ids).push_back(id);
  PartitionChanges changes(context, records);
  changes.change_each_partition_once();
  const ChangedBrokers group{.to_remove = ids, .unclean_shutdown = unclean};
  const ChangedBrokers brokers{.to_remove = clean_, .unclean_shutdown = unclean_};
  if (next_led_slot_) {
    std::size_t partitions = 0;
    for (const NodeId id : ids) partitions += changes.topics().in_isr_of(id).size();
    if (partitions > max_partitions) {
      next_led_slot_ = replace_leaders(group, brokers, *next_led_slot_, max_partitions, changes);
      return {};
    }
    next_led_slot_.reset();  // the rest fits into this slice
  }
  if (const auto next = update_partitions_of(group, brokers, next_leaving_slot_, max_partitions, changes)) {
    next_leaving_slot_ = *next;
    return {};
  }
  next_leaving_slot_ = 0;
  for (const NodeId id : members) unvisited_.erase(id);
  if (!unvisited_.empty()) return {};
  SliceResult result;
  for (const auto& [id, leaving] : leaving_) {
    const BrokerIncarnation broker{id, leaving.epoch};
    if (leaving.kind == BrokerChangeKind::fence) add_fence_record(broker, records);
    if (leaving.kind == BrokerChangeKind::controlled_shutdown) result.drained.push_back(broker);
    if (leaving.kind != BrokerChangeKind::unregister) continue;
    add_unregister_records(context, broker, records);
    result.unregistered.push_back(broker);
  }
  result.registrations = true;
  leaving_.clear();
  update_lists();
  return result;
}

PendingBrokerChanges::SliceResult PendingBrokerChanges::remove_offline_directories(const HandlerContext& context,
                                                                                   std::size_t max_partitions,
                                                                                   RecordList& records) {
  const auto at = offline_.begin();
  auto& [id, offline] = *at;
  PartitionChanges changes(context, records);
  const auto next =
      generate_offline_directory_updates(id, offline.directories, offline.next_slot, max_partitions, changes);
  if (next) {
    offline.next_slot = *next;
    return {};
  }
  add_offline_dirs_record(context, *context.image.cluster().broker(id), offline.directories, records);
  offline_.erase(at);
  update_lists();
  SliceResult result;
  result.registrations = true;
  return result;
}

void PendingBrokerChanges::elect_leaders(const HandlerContext& context, std::size_t max_partitions,
                                         RecordList& records) {
  const std::vector<NodeId> ids = first_group(context, unfenced_);
  PartitionChanges changes(context, records);
  changes.change_each_partition_once();
  const auto next = generate_leader_and_isr_updates({.to_add = ids}, next_election_slot_, max_partitions, changes);
  next_election_slot_ = next.value_or(0);
  if (!next) unfenced_.erase(unfenced_.begin(), unfenced_.upper_bound(ids.back()));
}

void PendingBrokerChanges::finish_reassignments(const HandlerContext& context, std::size_t max_partitions,
                                                RecordList& records) {
  PartitionChanges changes(context, records);
  const auto next = core::finish_reassignments(next_reassignment_slot_, max_partitions, changes);
  reassigning_ = next.has_value();
  next_reassignment_slot_ = next.value_or(0);
}

}  // namespace hayward::core
