// Asks the brokers what their replicas of offline partitions contain. Each step asks about all partitions at once.
#pragma once

#include <vector>

#include "tools/commands/replicas/admin.h"

namespace hayward::tools::replicas {

// One election for each partition, with only the states and the ends of its logs.
std::vector<Election> read_log_ends(Admin& admin, const Cluster& cluster, const std::vector<PartitionRef>& partitions);

std::vector<Election> plan_elections(Admin& admin, const Cluster& cluster, const std::vector<PartitionRef>& partitions);

}  // namespace hayward::tools::replicas
