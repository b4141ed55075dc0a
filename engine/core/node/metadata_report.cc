// The part of a report that follows from the metadata alone. The report is made in one step, so all its lists and
// searches are limited.
#include <algorithm>
#include <concepts>
#include <map>
#include <set>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "engine/core/authorizer/access_rules.h"
#include "engine/core/image/image.h"
#include "engine/core/image/min_isr_effects.h"
#include "engine/core/image/walk_budget.h"
#include "engine/core/marks.h"
#include "engine/core/metadata_version.h"
#include "engine/core/node/report.h"

namespace hayward::core {
namespace {

// The length of each list of examples. Only troubled_partitions can be twice as long, and begins with the offline ones.
constexpr std::size_t max_listed = 20;
constexpr std::size_t max_searched = 2000;
constexpr std::size_t max_marks_of_a_kind = 2000;
constexpr std::size_t max_throttle_entries = 4000;
// Finding a topic and its configs takes about as long as reading this many entries of a list.
constexpr std::size_t entries_per_throttled_topic = 10;

std::int32_t count_of(std::integral auto number) { return static_cast<std::int32_t>(number); }

void add_broker(const Topics& topics, const BrokerRegistration& broker, Report& report) {
  Arena& arena = *report.arena;
  Report::Broker& row =
      report.brokers.push_back(arena, {broker.id, broker.epoch, broker.fenced, broker.in_controlled_shutdown});
  if (!broker.endpoints.empty()) {
    row.host = arena.copy(broker.endpoints.front().host);
    row.port = broker.endpoints.front().port;
  }
  if (broker.rack) row.rack = arena.copy(*broker.rack);
  row.leader_count = count_of(topics.led_by(broker.id).size());
  row.replica_count = count_of(topics.replica_of(broker.id).size());
  row.in_sync_count = count_of(topics.in_isr_of(broker.id).size());
  row.offline_count = count_of(topics.leaderless_of(broker.id).size());
  // These replicas are not in sync only because a move is still copying them.
  row.copying_count = broker.active() ? count_of(topics.indexes().broker(broker.id).copying.size()) : 0;
  row.directory_count = count_of(broker.log_dirs.size());
  if (broker.cordoned_log_dirs) row.cordoned_count = count_of(broker.cordoned_log_dirs->size());
}

void add_partition_with_problem(const Topics& topics, const Partition& partition, Report& report) {
  Arena& arena = *report.arena;
  const std::string& topic = topics.topic_of(partition).name;
  report.troubled_partitions.push_back(
      arena, {arena.copy(topic), partition.index, partition.leader, count_of(partition.isr().size()),
              count_of(partition.replicas().size())});
  if (!partition.has_leader())
    report.offline_partitions.push_back(arena, arena.copy(topic + "-" + std::to_string(partition.index.value)));
}

// Whether `id` is the lowest id among the replicas that are not in sync. The search finds a partition again for each of
// these replicas, but the report must list the partition only once.
bool is_first_missing(const Cluster& cluster, const Partition& partition, NodeId id) {
  const auto is_before = [&](NodeId other) { return other < id && lags(cluster, partition, other); };
  return lags(cluster, partition, id) && std::ranges::none_of(partition.replicas(), is_before);
}

// Counts the replicas that are not in sync, and lists some of their partitions. Searches at most max_searched
// partitions for the list.
void add_missing_replicas(const Cluster& cluster, const Topics& topics, Report& report) {
  report.missing_replica_count = report.lagging_replica_count = 0;
  std::size_t searched = 0;
  for (const auto& [id, broker] : topics.indexes().brokers()) {
    const std::size_t missing = broker.replica.size() - broker.in_isr.size();
    report.missing_replica_count += count_of(missing);
    const std::size_t lagging = missing - std::min(missing, cluster.is_active(id) ? broker.copying.size() : 0);
    report.lagging_replica_count += count_of(lagging);
    if (lagging > 0) report.lagging_brokers.push_back(*report.arena, id);
    if (lagging == 0 || searched >= max_searched) continue;
    for (const Partition& partition : topics.replica_of(id)) {
      if (++searched > max_searched || report.troubled_partitions.size() >= 2 * max_listed) break;
      if (partition.has_leader() && is_first_missing(cluster, partition, id))
        add_partition_with_problem(topics, partition, report);
    }
  }
  std::ranges::sort(report.lagging_brokers);
}

void add_missing_brokers(const Cluster& cluster, const Topics& topics, Report& report) {
  std::set<NodeId> missing, without_disk;
  std::size_t searched = 0;
  for (const Partition& partition : topics.leaderless()) {
    if (++searched > max_searched) break;
    for (const NodeId id : partition.replicas()) {
      if (!partition.in_isr(id) && !partition.in_elr(id) && !Partition::contains(partition.last_known_elr(), id))
        continue;
      if (!cluster.is_active(id)) missing.insert(id);
      else if (!cluster.broker(id)->has_online_dir(*partition.directory_of(id))) without_disk.insert(id);
    }
  }
  for (const NodeId id : missing) report.missing_brokers.push_back(*report.arena, id);
  for (const NodeId id : without_disk) report.brokers_without_disk.push_back(*report.arena, id);
}

bool is_below_min_isr(const Topics& topics, const Topic* topic) {
  if (topic == nullptr || !topic->short_isrs) return false;
  return std::ranges::any_of(*topic->short_isrs, [&](const ShortIsrs& each) {
    return each.shape.in_sync < topics.min_isr().stored(*topic, each.shape.leader).value_or(1);
  });
}

Array<std::string_view> some_topics(const Topics& topics, IsrLevel level, Arena& arena) {
  Array<std::string_view> names;
  // An internal topic also stops the clients of other topics, so it always gets a place in the list.
  for (const InternalTopic& topic : internal_topics) {
    if (level == IsrLevel::below_minimum && is_below_min_isr(topics, topics.find(topic.name)))
      names.push_back(arena, topic.name);
  }
  for (const TopicOrdinal topic : topics.min_isr().some_topics(level, max_listed)) {
    const std::string& name = topics.all().at(topic).name;
    if (names.size() < max_listed && std::ranges::count(names, name) == 0) names.push_back(arena, arena.copy(name));
  }
  std::ranges::sort(names);
  return names;
}

void add_partitions(const Cluster& cluster, const Topics& topics, Report& report) {
  report.topic_count = count_of(topics.all().size());
  report.partition_count = count_of(topics.partition_count());
  report.offline_count = count_of(topics.leaderless().size());
  report.imbalanced = topics.imbalanced().size();
  for (const Partition& partition : topics.leaderless()) {
    if (report.troubled_partitions.size() == max_listed) break;
    add_partition_with_problem(topics, partition, report);
  }
  add_missing_brokers(cluster, topics, report);
  add_missing_replicas(cluster, topics, report);
  const MinIsrCounts min_isr = topics.min_isr().counts();
  report.below_min_isr_count = count_of(min_isr.below);
  report.at_min_isr_count = count_of(min_isr.at);
  report.assumed_min_isr_count = count_of(min_isr.assumed);
  if (min_isr.below > 0) report.topics_below_min_isr = some_topics(topics, IsrLevel::below_minimum, *report.arena);
  if (min_isr.at > 0) report.topics_at_min_isr = some_topics(topics, IsrLevel::at_minimum, *report.arena);
}

void add_moves(const Topics& topics, Report& report) {
  Arena& arena = *report.arena;
  report.moving_count = count_of(topics.reassigning().size());
  for (const Partition& partition : topics.reassigning()) {
    if (report.moves.size() == max_listed) break;
    report.moves.push_back(arena, {arena.copy(topics.topic_of(partition).name), partition.index,
                                   Array<NodeId>::copy(arena, partition.adding_replicas()),
                                   Array<NodeId>::copy(arena, partition.removing_replicas())});
  }
}

void add_marks(const Image& image, Report& report) {
  const ConfigMap& configs = image.configs().of(ConfigResourceType::broker, "");
  report.has_moving_mark = configs.contains(moving_mark);
  std::map<NodeId, Report::MarkedBroker> marked;
  for (const std::string_view mark : {drain_mark, demote_mark}) {
    auto at = configs.lower_bound(mark);
    for (std::size_t i = 0; i < max_marks_of_a_kind && at != configs.end() && at->first.starts_with(mark); ++i, ++at) {
      const auto id = marked_broker(mark, at->first);
      if (id) (mark == drain_mark ? marked[*id].draining : marked[*id].demoted) = true;
    }
  }
  for (auto& [id, broker] : marked) {
    broker.id = id;
    broker.registered = image.cluster().broker(id) != nullptr;  // a mark outlives its broker
    broker.replica_count = count_of(image.topics().replica_of(id).size());
    broker.leader_count = count_of(image.topics().led_by(id).size());
    report.marked_brokers.push_back(*report.arena, broker);
  }
}

// `list` has the form "partition:broker,partition:broker", or is "*".
bool throttles_only_moves(const Topics& topics, const Topic& topic, std::string_view list, WalkBudget& budget) {
  while (!list.empty()) {
    budget.charge(1);
    const std::size_t end = std::min(list.find(','), list.size());
    const std::string_view entry = trim(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
    if (entry.empty()) continue;
    const auto index = parse_number<std::int32_t>(entry.substr(0, entry.find(':')));
    const Partition* partition = index ? topics.partition(topic, PartitionIndex{*index}) : nullptr;
    if (partition == nullptr || !partition->is_reassigning()) return false;
  }
  return true;
}

bool has_forgotten_throttle(const Image& image, const std::string& name, WalkBudget& budget) {
  budget.charge(entries_per_throttled_topic);
  const Topic* topic = image.topics().find(name);
  return topic == nullptr || std::ranges::any_of(throttle_list_keys, [&](std::string_view key) {
           const std::string* list = image.configs().value(ConfigResourceType::topic, name, key);
           return list != nullptr && !throttles_only_moves(image.topics(), *topic, *list, budget);
         });
}

void add_forgotten_throttles(const Image& image, Report& report) {
  const auto& throttled = image.configs().throttled_topics();
  WalkBudget budget(max_throttle_entries);
  std::int32_t unread = count_of(throttled.size()), forgotten = 0;
  for (auto name = throttled.begin(); name != throttled.end() && !budget.spent(); ++name, --unread) {
    if (!has_forgotten_throttle(image, *name, budget)) continue;
    ++forgotten;
    if (report.throttled_topics.size() < max_listed)
      report.throttled_topics.push_back(*report.arena, report.arena->copy(*name));
  }
  // Each move can explain the throttle of only one topic. So without moves, the count is exact.
  report.forgotten_throttle_count = forgotten + unread - std::min(unread, report.moving_count);
}

void add_rule(const ShownTopicRule& rule, Report& report) {
  Arena& arena = *report.arena;
  Report::TopicRule& row =
      report.topic_rules.push_back(arena, {arena.copy(rule.name), arena.copy(rule.value), arena.copy(rule.source),
                                           arena.copy(rule.problem), rule.matches.has_value(), rule.is_obeyed});
  if (!rule.matches) return;
  row.matched_topics = count_of(rule.matches->matched);
  row.checked_topics = count_of(rule.matches->checked);
}

void add_own_cluster_configs(const Configs& configs, Report& report) {
  constexpr std::string_view prefix = "hayward.";
  const ConfigMap& cluster = configs.of(ConfigResourceType::broker, "");
  for (auto at = cluster.lower_bound(prefix); at != cluster.end() && at->first.starts_with(prefix); ++at) {
    if (report.own_cluster_configs.size() == max_listed) break;
    report.own_cluster_configs.push_back(*report.arena, report.arena->copy(shortened_rule(at->first)));
  }
}

}  // namespace

bool lags(const Cluster& cluster, const Partition& partition, NodeId replica) {
  return !partition.in_isr(replica) && !(partition.is_copying(replica) && cluster.is_active(replica));
}

void add_metadata(const Image& image, TopicRules& rules, const FileSettings& file, Report& report) {
  report.knows_metadata = true;
  report.metadata_version = image.features().level(metadata_version_feature);
  report.features.assign(image.features().all().begin(), image.features().all().end());
  report.brokers.reserve(*report.arena, image.cluster().brokers().size());
  for (const auto& [id, broker] : image.cluster().brokers()) add_broker(image.topics(), broker, report);
  add_partitions(image.cluster(), image.topics(), report);
  add_moves(image.topics(), report);
  add_marks(image, report);
  add_forgotten_throttles(image, report);
  for (const ShownTopicRule& rule : rules.show(file, image.configs())) add_rule(rule, report);
  add_own_cluster_configs(image.configs(), report);
}

void keep_topics(Report& report, const std::function<bool(std::string_view)>& is_visible) {
  const auto keep = [&](auto& items, auto topic_of) {
    for (const auto& item : std::exchange(items, {})) {
      if (is_visible(std::invoke(topic_of, item))) items.push_back(*report.arena, item);
    }
  };
  keep(report.offline_partitions, [](std::string_view name) { return name.substr(0, name.rfind('-')); });
  keep(report.troubled_partitions, &Report::TroubledPartition::topic);
  keep(report.moves, &Report::Move::topic);
  keep(report.throttled_topics, std::identity());
  keep(report.topics_below_min_isr, std::identity());
  keep(report.topics_at_min_isr, std::identity());
}

}  // namespace hayward::core
