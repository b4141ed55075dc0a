// The command `elect`, which makes the most complete replica of each offline partition its leader.
//
// It puts that replica first, asks for an unclean election, and restores the order. The cluster can change between
// these steps, and the user may think for minutes. So directly before each election, the command checks that the
// confirmed plan still holds. If the chosen broker fails after that, Hayward elects nobody. Java's controller takes
// the next replica, so the command also checks afterwards who leads.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

// An empty list means all.
struct Selection {
  std::vector<std::string> topics{};
  std::vector<std::int32_t> partitions{};
};

// Throws Stop if a partition stays offline, gets a worse leader than planned, or keeps a changed order.
void elect(Session& session, const Selection& selection);

// These ask the brokers what their replicas contain (compare_logs.cc).

// One election for each partition, with only the states and the ends of its logs.
std::vector<Election> read_log_ends(Admin& admin, const Cluster& cluster, const std::vector<PartitionRef>& partitions);

std::vector<Election> plan_elections(Admin& admin, const Cluster& cluster, const std::vector<PartitionRef>& partitions);

// These put the plan into words and into JSON (describe_elections.cc).

void show_elections(Session& session, const Cluster& cluster, const std::vector<Election>& elections);
void add_elections(Json& json, const std::vector<Election>& elections, bool force);
// An open transaction in the log of the new leader, with the commands that examine and end it.
void show_transaction(Session& session, const Election& election, std::int64_t producer, std::int64_t start);

// For an election that may not run: the reason, and what the user can do.
std::string why_left_out(const Election& election);

}  // namespace hayward::tools::replicas
