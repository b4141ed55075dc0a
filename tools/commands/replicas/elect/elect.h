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

#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

// An empty list means all.
struct Selection {
  std::vector<std::string> topics{};
  std::vector<std::int32_t> partitions{};
};

// Throws Stop if a partition stays offline, gets a worse leader than planned, or keeps a changed order.
void elect(Session& session, const Selection& selection);

}  // namespace hayward::tools::replicas
