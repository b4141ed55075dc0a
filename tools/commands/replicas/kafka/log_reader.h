// Asks replicas about their logs, although their partitions have no leader.
//
// A follower answers ListOffsets for the replica id -2, which Kafka keeps for debugging. OffsetsForLeaderEpoch needs a
// leader, whatever the id. But a Fetch beyond the end of the log gets the same answer as its "diverging epoch", also
// from a follower, and transfers no records.
// Runs on the main thread, and starts threads that end with the call.
#pragma once

#include <vector>

#include "tools/commands/replicas/kafka/connections.h"

namespace hayward::tools::replicas {

// See Admin::find_in_logs().
std::vector<LogPosition> ask_about_logs(Connections& connections, LogPlace place,
                                        const std::vector<LogQuestion>& questions);

}  // namespace hayward::tools::replicas
