// Replay of the records about topics and partitions.
// Owner: engine/core/image. Runs on shard 0.
#include <algorithm>
#include <limits>

#include "engine/base/counted.h"
#include "engine/core/image/election_counts.h"
#include "engine/core/image/invariants.h"
#include "engine/core/image/replay.h"
#include "schemas/records/clear_elr_record.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/records/partition_record.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"

namespace hayward::core {
namespace {

constexpr NodeId no_leader_change{-2};

std::string text(TopicId id, PartitionIndex index) {
  return "partition " + std::to_string(index.value) + " of topic id " + id.to_string();
}

std::expected<const Topic*, Mismatch> find_topic(const Topics& topics, TopicId id) {
  if (const Topic* topic = topics.find(id)) return topic;
  return mismatch("topic id " + id.to_string(), "no such topic");
}

bool is_recovery_state(std::int8_t value) { return value == 0 || value == 1; }

// Stores one directory for each replica. If no directory is known, stores MIGRATING for all replicas.
[[gnu::noinline]] std::expected<void, Mismatch> set_directories(std::span<SharedDirectory> places,
                                                                std::span<const DirectoryId> directories,
                                                                DirectoryPool* pool) {
  const bool migrating = std::ranges::all_of(directories, [](DirectoryId d) { return d == directory_migrating; });
  if (!migrating && directories.size() != places.size()) {
    return mismatch("one directory for each of " + counted(places.size(), "replica"),
                    counted(directories.size(), "directory", "directories"));
  }
  for (std::size_t i = 0; i < places.size(); ++i) {
    const DirectoryId id = migrating ? directory_migrating : directories[i];
    places[i] = pool != nullptr ? pool->share(id) : SharedDirectory(id);
  }
  return {};
}

// Returns a copy of the partition with the next partition epoch, and with the next leader epoch if `new_leader_epoch`
// is set. The copy has no lists yet.
std::expected<Partition, Mismatch> copy_with_next_epochs(const Partition& before, bool new_leader_epoch) {
  constexpr std::int32_t most = std::numeric_limits<std::int32_t>::max();
  if (before.partition_epoch.value == most || (new_leader_epoch && before.leader_epoch.value == most)) {
    return mismatch("epochs below 2147483647", "the highest epoch");
  }
  Partition next;
  next.topic = before.topic;
  next.index = before.index;
  next.leader = before.leader;
  next.leader_recovery_state = before.leader_recovery_state;
  next.leader_epoch = before.leader_epoch;
  next.partition_epoch = before.partition_epoch;
  ++next.partition_epoch.value;
  if (new_leader_epoch) ++next.leader_epoch.value;
  return next;
}

Applied check_rules(const ReplayContext& context, const Topic& topic, const Partition* before, const Partition& next) {
  if (context.checked == nullptr) return {};
  auto broken = check_change(*context.checked, topic, before, next);
  if (broken) return mismatch(std::string(valid_partition), std::move(*broken));
  return {};
}

void count_election(const Partition& before, const Partition& next, ElectionCounts& counts) {
  if (!next.has_leader() || next.leader == before.leader || before.in_isr(next.leader)) return;
  // The change that completes a reassignment can add a replica to the ISR and elect it.
  const bool has_caught_up = before.has_leader() && Partition::contains(before.adding_replicas(), next.leader);
  if (has_caught_up && next.leader_recovery_state == LeaderRecoveryState::recovered) return;
  ++(before.in_elr(next.leader) ? counts.from_elr : counts.unclean);
  counts.had_choice |= !before.in_elr(next.leader) && before.replicas().size() > 1;
}

}  // namespace

[[gnu::flatten]] std::expected<Partition, Mismatch> merge(const Partition& before,
                                                          const records::PartitionChangeRecord& record,
                                                          DirectoryPool* pool) {
  const bool new_leader = record.leader != no_leader_change;
  auto next = copy_with_next_epochs(before, new_leader);
  if (!next) return next;
  if (new_leader) next->leader = record.leader;
  if (record.leader_recovery_state != -1) {
    next->leader_recovery_state = static_cast<LeaderRecoveryState>(record.leader_recovery_state);
  }
  Partition::Lists lists = before.lists();
  if (!record.isr.is_null()) lists[Partition::isr_list] = record.isr;
  if (!record.replicas.is_null()) lists[Partition::replica_list] = record.replicas;
  if (!record.removing_replicas.is_null()) lists[Partition::removing_list] = record.removing_replicas;
  if (!record.adding_replicas.is_null()) lists[Partition::adding_list] = record.adding_replicas;
  if (!record.eligible_leader_replicas.is_null()) lists[Partition::elr_list] = record.eligible_leader_replicas;
  if (!record.last_known_elr.is_null()) lists[Partition::last_known_list] = record.last_known_elr;
  const std::span<SharedDirectory> places = next->set_lists(lists);
  if (record.directories.is_null() && record.replicas.is_null()) {
    std::ranges::copy(before.shared_directories(), places.begin());
    return next;
  }
  const auto set = record.directories.is_null() ? set_directories(places, before.directories(), pool)
                                                : set_directories(places, record.directories, pool);
  if (!set) next = std::unexpected(set.error());
  return next;
}

Applied apply(ReplayContext& context, const records::TopicRecord& record) {
  const Topics& topics = context.parts.topics;
  const auto expected = [&] {
    return "new topic " + std::string(record.name) + " with id " + record.topic_id.to_string();
  };
  if (const Topic* other = topics.find(record.name))
    return mismatch(expected(), "a topic with this name and id " + other->id.to_string());
  if (const Topic* other = topics.find(record.topic_id)) return mismatch(expected(), "this id at topic " + other->name);
  if (topics.next_ordinal() == std::numeric_limits<TopicOrdinal>::max()) {
    return mismatch("fewer than 2^32 topics created since startup", "2^32");
  }
  auto topic = std::make_unique<DetachedTopic>();
  topic->id = record.topic_id;
  topic->name = std::string(record.name);
  context.apply_change(TopicChange{topics.next_ordinal(), std::move(topic)});
  return {};
}

Applied apply(ReplayContext& context, const records::PartitionRecord& record) {
  const auto topic = find_topic(context.parts.topics, record.topic_id);
  if (!topic) return std::unexpected(topic.error());
  if (!is_recovery_state(record.leader_recovery_state)) {
    return mismatch("LeaderRecoveryState of 0 or 1", std::to_string(record.leader_recovery_state));
  }
  Partition partition;
  partition.topic = (*topic)->ordinal;
  partition.index = record.partition_id;
  partition.leader = record.leader;
  partition.leader_epoch = record.leader_epoch;
  partition.partition_epoch = record.partition_epoch;
  partition.leader_recovery_state = static_cast<LeaderRecoveryState>(record.leader_recovery_state);
  const std::span<SharedDirectory> places =
      partition.set_lists({record.replicas, record.isr, record.eligible_leader_replicas, record.last_known_elr,
                           record.removing_replicas, record.adding_replicas});
  if (!record.directories.empty() && record.directories.size() != record.replicas.size()) {
    return mismatch("one directory for each of " + counted(record.replicas.size(), "replica"),
                    counted(record.directories.size(), "directory", "directories"));
  }
  if (auto set = set_directories(places, record.directories, &context.parts.directories); !set) return set;
  if (Applied valid = check_rules(context, **topic, nullptr, partition); !valid) return valid;
  context.parts.role_changes.note(nullptr, partition, context.offset);
  context.apply_change(PartitionChange{(*topic)->ordinal, record.partition_id, std::move(partition)});
  return {};
}

Applied apply(ReplayContext& context, const records::PartitionChangeRecord& record) {
  const auto topic = find_topic(context.parts.topics, record.topic_id);
  if (!topic) return std::unexpected(topic.error());
  const Partition* before = context.parts.topics.partition(**topic, record.partition_id);
  if (!before) return mismatch(text(record.topic_id, record.partition_id), "no such partition");
  if (record.leader_recovery_state != -1 && !is_recovery_state(record.leader_recovery_state)) {
    return mismatch("LeaderRecoveryState of -1, 0 or 1", std::to_string(record.leader_recovery_state));
  }
  if (!record.replicas.is_null() && !record.directories.empty() &&
      record.directories.size() != record.replicas.size()) {
    return mismatch("one directory for each of " + counted(record.replicas.size(), "replica"),
                    counted(record.directories.size(), "directory", "directories"));
  }
  auto next = merge(*before, record, &context.parts.directories);
  if (!next) return std::unexpected(std::move(next.error()));
  if (Applied valid = check_rules(context, **topic, before, *next); !valid) return valid;
  if (context.elections != nullptr) count_election(*before, *next, *context.elections);
  context.parts.role_changes.note(before, *next, context.offset);
  context.apply_change(PartitionChange{(*topic)->ordinal, record.partition_id, std::move(*next)});
  return {};
}

Applied apply(ReplayContext& context, const records::RemoveTopicRecord& record) {
  const auto topic = find_topic(context.parts.topics, record.topic_id);
  if (!topic) return std::unexpected(topic.error());
  const TopicOrdinal ordinal = (*topic)->ordinal;
  // The last partition goes first: this moves no entries in the topic's list, and few in the indexes.
  constexpr std::size_t partitions_per_group = 256;
  const std::vector<std::uint32_t>& slots = (*topic)->slots;
  while (!slots.empty() && !context.budget.spent()) {
    const std::size_t count = std::min({slots.size(), context.budget.left(), partitions_per_group});
    PartitionGroupChange group;
    group.changes.reserve(count);
    for (std::size_t i = 1; i <= count; ++i) {
      group.changes.push_back({ordinal, context.parts.topics.at_slot(slots[slots.size() - i]).index, std::nullopt});
    }
    context.apply_change(std::move(group));
    context.budget.charge(count);
  }
  context.complete = slots.empty();
  if (!context.complete) return {};
  const ConfigResource resource{ConfigResourceType::topic, (*topic)->name};
  const ConfigMap configs = context.parts.configs.of(resource.type, resource.name);
  for (const auto& [key, value] : configs) context.apply_change(ConfigChange{resource, key, std::nullopt});
  context.budget.charge(configs.size());
  context.apply_change(TopicChange{ordinal, nullptr});
  return {};
}

namespace {

// Finds the partitions of `topic` that have ELR members, from position `at` on and as far as the budget allows. Appends
// a copy of each of them, with empty ELR lists, to `cleared`.
Applied append_copies_with_empty_elr(ReplayContext& context, const Topic& topic, std::size_t& at,
                                     PartitionGroupChange& cleared) {
  for (; at < topic.slots.size() && !context.budget.spent(); ++at) {
    context.budget.charge(1);
    const Partition& before = context.parts.topics.at_slot(topic.slots[at]);
    if (before.elr().empty() && before.last_known_elr().empty()) continue;
    records::PartitionChangeRecord change;
    change.eligible_leader_replicas = change.last_known_elr = Array<NodeId>();
    auto next = merge(before, change);
    if (!next) return std::unexpected(std::move(next.error()));
    cleared.changes.push_back({before.topic, before.index, std::move(*next)});
  }
  return {};
}

}  // namespace

Applied apply(ReplayContext& context, const records::ClearElrRecord& record) {
  const Topics& topics = context.parts.topics;
  const ReplayCursor from = std::exchange(context.cursor, {});
  auto topic = topics.all().lower_bound(from.topic);
  auto end = topics.all().end();
  if (!record.topic_name.empty()) {
    const Topic* named = topics.find(record.topic_name);
    if (!named) return mismatch("topic " + std::string(record.topic_name), "no such topic");
    topic = topics.all().find(named->ordinal);
    end = std::next(topic);
  }
  PartitionGroupChange cleared;
  for (std::size_t at = from.partition; topic != end; ++topic, at = 0) {
    if (Applied added = append_copies_with_empty_elr(context, topic->second, at, cleared); !added) return added;
    if (at == topic->second.slots.size()) continue;
    context.cursor = {topic->first, at};
    context.complete = false;
    break;
  }
  if (!cleared.changes.empty()) context.apply_change(std::move(cleared));
  return {};
}

}  // namespace hayward::core
