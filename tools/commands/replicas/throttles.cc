// See throttles.h.
#include "tools/commands/replicas/throttles.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "engine/base/parse_number.h"
#include "engine/core/marks.h"

namespace hayward::tools::replicas {
namespace {

using Operation = ConfigChange::Operation;

bool lists(const Topic& topic, std::string_view entry) {
  return std::ranges::find(topic.configs.throttled_followers, entry) != topic.configs.throttled_followers.end();
}

std::string stand_in(const PartitionRef& move, NodeId broker) {
  return fmt::format("{}.{}.to.{}", core::moving_mark, move.name(), broker.value);
}

bool is_stand_in(std::string_view key) {
  return key.starts_with(std::string(core::moving_mark) + ".") && key.contains(".to.");
}

}  // namespace

std::string own_entry(PartitionIndex partition, NodeId broker) {
  return fmt::format("0{}:{}", partition.value, broker.value);
}

bool is_own_entry(std::string_view entry) { return entry.starts_with('0') && !entry.starts_with("0:"); }

bool is_own_move(const Cluster& cluster, const PartitionRef& move) {
  return std::ranges::any_of(move.partition->adding, [&](NodeId broker) {
    return lists(*move.topic, own_entry(move.partition->index, broker)) ||
           cluster.configs.contains(stand_in(move, broker));
  });
}

bool is_forgotten(const Topic& topic, std::string_view entry) {
  if (entry == "*") return std::ranges::none_of(topic.partitions, &Partition::is_moving);
  const auto index = parse_number<std::int32_t>(entry.substr(0, entry.find(':')));
  const Partition* partition = index ? topic.find(PartitionIndex{*index}) : nullptr;
  return partition == nullptr || !partition->is_moving();
}

bool has_moving_mark(const Cluster& cluster) { return cluster.configs.contains(core::moving_mark); }

bool has_foreign_rate(const Cluster& cluster) {
  return cluster.configs.contains(follower_rate) &&
         (!has_moving_mark(cluster) || cluster.configs.contains(foreign_rate_mark));
}

std::optional<std::int64_t> rate_of(const Cluster& cluster) {
  const auto rate = cluster.configs.find(follower_rate);
  return rate == cluster.configs.end() ? std::nullopt : parse_integer(rate->second, 1);
}

std::vector<PartitionRef> strangers_on_own_rate(const Cluster& cluster) {
  if (!has_moving_mark(cluster) || has_foreign_rate(cluster)) return {};
  std::vector<PartitionRef> moves = moving_partitions(cluster);
  std::erase_if(moves, [&](const PartitionRef& move) {
    return move.partition->adding.empty() || !lists(*move.topic, "*") || is_own_move(cluster, move);
  });
  return moves;
}

std::vector<std::string> foreign_throttles(const Cluster& cluster) {
  std::vector<std::string> found;
  if (has_foreign_rate(cluster)) found.push_back(fmt::format("the cluster has {}", follower_rate));
  if (cluster.configs.contains(leader_rate)) found.push_back(fmt::format("the cluster has {}", leader_rate));
  for (const Broker& broker : cluster.brokers) {
    for (const char* key : {follower_rate, leader_rate}) {
      if (broker.configs.contains(key)) found.push_back(fmt::format("broker {} has its own {}", broker.id.value, key));
    }
  }
  for (const Topic& topic : cluster.topics) {
    if (!std::ranges::all_of(topic.configs.throttled_followers, is_own_entry))
      found.push_back(fmt::format("the topic {} has {}", topic.name, follower_list));
    if (!topic.configs.throttled_leaders.empty())
      found.push_back(fmt::format("the topic {} has {}", topic.name, leader_list));
  }
  return found;
}

void add_entries(const PartitionRef& move, Entries& entries) {
  for (const NodeId broker : move.partition->adding)
    entries[move.topic->name].insert(own_entry(move.partition->index, broker));
}

std::vector<TopicChange> entry_removals(const Cluster& cluster, const Entries& wanted) {
  std::vector<TopicChange> removals;
  for (const Topic& topic : cluster.topics) {
    const auto kept = wanted.find(topic.name);
    std::vector<std::string> gone = topic.configs.throttled_followers;
    std::erase_if(gone, [&](const std::string& entry) {
      return !is_own_entry(entry) || (kept != wanted.end() && kept->second.contains(entry));
    });
    if (gone.empty()) continue;
    // Subtracting the last entry would leave an empty config behind.
    const bool is_all = gone.size() == topic.configs.throttled_followers.size();
    removals.push_back(
        {topic.name,
         {{is_all ? Operation::remove : Operation::subtract, follower_list, fmt::format("{}", fmt::join(gone, ","))}}});
  }
  return removals;
}

std::vector<TopicChange> entry_additions(const Cluster& cluster, const Entries& wanted) {
  std::vector<TopicChange> additions;
  for (const auto& [name, entries] : wanted) {
    const Topic& topic = *cluster.find(name);
    std::vector<std::string> missing(entries.begin(), entries.end());
    std::erase_if(missing, [&](const std::string& entry) { return lists(topic, entry) || lists(topic, "*"); });
    if (!missing.empty())
      additions.push_back({name, {{Operation::append, follower_list, fmt::format("{}", fmt::join(missing, ","))}}});
  }
  return additions;
}

ConfigChanges stand_in_changes(const Cluster& cluster, const std::vector<PartitionRef>& own,
                               const std::vector<Move>& next) {
  ConfigChanges changes;
  std::set<std::string> wanted;
  const auto want = [&](const PartitionRef& move, NodeId broker) {
    const std::string& key = *wanted.insert(stand_in(move, broker)).first;
    if (lists(*move.topic, "*") && !cluster.configs.contains(key)) changes.push_back({Operation::set, key, "true"});
  };
  for (const PartitionRef& move : own) {
    for (const NodeId broker : move.partition->adding) want(move, broker);
  }
  for (const Move& move : next) {
    for (const NewReplica& to : move.added) want(move, to.broker);
  }
  for (const auto& [key, value] : cluster.configs) {
    if (is_stand_in(key) && !wanted.contains(key)) changes.push_back({Operation::remove, key});
  }
  return changes;
}

ConfigChanges begin_throttling(const Cluster& cluster, std::optional<std::int64_t> rate) {
  ConfigChanges changes;
  const bool is_foreign = has_foreign_rate(cluster);
  if (!has_moving_mark(cluster)) {
    changes.push_back({Operation::set, std::string(core::moving_mark), "true"});
    if (is_foreign) changes.push_back({Operation::set, foreign_rate_mark, "true"});
  }
  if (!is_foreign && (!cluster.configs.contains(follower_rate) || (rate && rate != rate_of(cluster)))) {
    changes.push_back({Operation::set, follower_rate, std::to_string(rate.value_or(default_rate))});
    if (cluster.configs.contains(foreign_rate_mark)) changes.push_back({Operation::remove, foreign_rate_mark});
  }
  return changes;
}

ConfigChanges end_throttling(const Cluster& cluster) {
  ConfigChanges changes = stand_in_changes(cluster, {}, {});
  if (!has_moving_mark(cluster)) return changes;
  changes.push_back({Operation::remove, std::string(core::moving_mark)});
  changes.push_back({Operation::remove, has_foreign_rate(cluster) ? foreign_rate_mark : follower_rate});
  return changes;
}

}  // namespace hayward::tools::replicas
