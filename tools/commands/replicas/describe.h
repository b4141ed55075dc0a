// Puts plans, obstacles, sizes and durations into words, and plans into JSON.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/base/json.h"
#include "tools/commands/replicas/plan/planner.h"
#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

// "96.0 MB" and "4 min 10 s".
std::string bytes_text(std::int64_t bytes);
std::string duration_text(double seconds);
// "1,2,3", and "broker 1" or "brokers 1, 2".
std::string ids_text(const Nodes& nodes);
std::string brokers_text(const Nodes& nodes);
// The first few, and how many more there are.
std::string some_of(const std::vector<std::string>& items);

// A mark outlasts the command, so the plan that sets one says this.
inline constexpr const char* old_tools_note =
    "Note: while a mark exists, kafka-configs 3.9 and older cannot change other cluster-wide configs (\"All sensitive "
    "broker config entries must be specified\"). Version 4.0 can.";

std::vector<std::string> plan_lines(const Cluster& cluster, const Goal& goal, const Plan& plan, std::int64_t rate,
                                    const Options& options);
// Empty if there is no obstacle.
std::string obstacles_text(const std::vector<Obstacle>& obstacles, const Goal& goal);

// The registered brokers of a drain that have no cordon in force, each with the reason. Java's controller ignores their
// marks, so it can give them new partitions.
using OpenBrokers = std::map<NodeId, std::string>;
OpenBrokers open_brokers(const Cluster& cluster, const Goal& goal);
std::vector<std::string> reached_lines(const Goal& goal, const OpenBrokers& open);

// Adds the keys "topic" and "partition".
void add_name(Json& json, const PartitionRef& partition);
void add_plan(Json& json, const Cluster& cluster, const Plan& plan, std::int64_t rate, int places);

}  // namespace hayward::tools::replicas
