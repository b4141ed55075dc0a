// Asks which replicas a controller would elect before it looks at their order. Metadata has only the ISR, so this needs
// DescribeTopicPartitions.
#pragma once

#include <vector>

#include "tools/commands/replicas/kafka/connections.h"

namespace hayward::tools::replicas {

// See Admin::find_successors().
std::vector<Nodes> ask_for_successors(Connection& broker, const std::vector<PartitionRef>& partitions);

}  // namespace hayward::tools::replicas
