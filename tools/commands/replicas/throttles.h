// The throttles of `hayward replicas`, and how it tells them from those of other tools.
//
// The command throttles only the new replicas, as followers. A leader's throttle would also count the followers that
// are in sync, and can starve the new one. The command stores nothing, so the throttles say themselves whose they are:
// - Its entries in a topic's list have a leading zero, which brokers ignore: "03:7" is partition 3 on broker 7.
// - The list "*" throttles every replica, and can have no further entry. There, a cluster-wide config stands in for the
//   entry: hayward.moving.orders-3.to.7.
// - It sets the cluster's rate together with the mark hayward.moving, and removes both together. If another tool had
//   set that rate before, a second mark says so, and the rate stays as it is.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {

inline constexpr const char* foreign_rate_mark = "hayward.moving.foreign.rate";
inline constexpr std::int64_t default_rate = 25'000'000;

std::string own_entry(PartitionIndex partition, NodeId broker);
bool is_own_entry(std::string_view entry);
bool is_own_move(const Cluster& cluster, const PartitionRef& move);
// True if the entry names no partition that is moving.
bool is_forgotten(const Topic& topic, std::string_view entry);

bool has_moving_mark(const Cluster& cluster);
bool has_foreign_rate(const Cluster& cluster);
// nullopt if the cluster has no rate, or if the broker hides its value.
std::optional<std::int64_t> rate_of(const Cluster& cluster);

// The moves that are not known as this command's, but that its rate throttles, because their topic's list is "*". They
// can be its own all the same, if that list has replaced their entries. So the rate stays until they have ended.
std::vector<PartitionRef> strangers_on_own_rate(const Cluster& cluster);

// One line for each throttle that is not this command's.
std::vector<std::string> foreign_throttles(const Cluster& cluster);

using Entries = std::map<std::string, std::set<std::string>>;  // by topic

// The entries that a move under way needs.
void add_entries(const PartitionRef& move, Entries& entries);
// The changes that remove all own entries but the `wanted` ones, and those that add the missing ones.
std::vector<TopicChange> entry_removals(const Cluster& cluster, const Entries& wanted);
std::vector<TopicChange> entry_additions(const Cluster& cluster, const Entries& wanted);

// Sets the configs that stand in for entries of the `own` and the `next` moves, and removes those of ended moves.
ConfigChanges stand_in_changes(const Cluster& cluster, const std::vector<PartitionRef>& own,
                               const std::vector<Move>& next);

// Sets the mark and the rate, as far as they are missing. A `rate` also replaces the value of an earlier run.
ConfigChanges begin_throttling(const Cluster& cluster, std::optional<std::int64_t> rate);
ConfigChanges end_throttling(const Cluster& cluster);

}  // namespace hayward::tools::replicas
