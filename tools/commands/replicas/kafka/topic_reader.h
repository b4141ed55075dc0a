// Reads the partitions of all topics, and their moves.
//
// One response for everything is the fastest way, but a response may have at most 64 MiB, and must come in time. If it
// fails, the reader lists the names of the topics, which needs Kafka 4.1, and asks for them in parts. Each topic then
// comes whole from one response, so one that changes meanwhile is never a mix of two states. DescribeTopicPartitions
// would be slower: a broker sorts all names for every 2,000 partitions.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/kafka/connections.h"

namespace hayward::tools::replicas {

using Moves = std::map<std::pair<std::string, PartitionIndex>, Partition>;

class TopicReader {
 public:
  explicit TopicReader(Connections& connections) : connections_(connections) {}

  // In the order of their names, without configs and moves. `listed` has the brokers that have the command's listener.
  std::vector<Topic> read_topics(const Nodes& listed);
  // Adds the moves under way, or replaces them.
  void read_moves(Moves& moves);
  // Metadata silently leaves out the topics that the user may not see. A drain would then end with replicas left
  // behind.
  void check_for_hidden_topics(const std::set<std::string>& unknown);

 private:
  Connections& connections_;
  std::size_t metadata_bytes_ = 0;  // of all topics in the last reading
};

}  // namespace hayward::tools::replicas
