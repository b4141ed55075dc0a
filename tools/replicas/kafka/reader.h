// Reads the state of a cluster from its brokers.
//
// The controller lists the moves, but a broker describes the partitions, and a broker is always a little behind. Read
// naively, a move that has just ended looks like a partition with one replica too many. So the reader asks for the end
// of the metadata log, and waits until the broker has applied it.
// Owner: KafkaAdmin. Runs on the main thread, and starts threads that end with the call.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tools/replicas/admin.h"
#include "tools/replicas/kafka/connections.h"

namespace hayward::tools::replicas {

inline constexpr std::int8_t topic_resource = 2, broker_resource = 4;
// The time that the controller gets for a request.
inline constexpr std::int32_t request_ms = 10000;

class ClusterReader {
 public:
  explicit ClusterReader(Connections& connections) : connections_(connections) {}

  Cluster read(Reading reading);
  // The next reading asks for the configs of this topic.
  void forget(const std::string& topic) { topic_configs_.erase(topic); }
  // By the last reading. The controller checks this right only when it is too late to refuse the whole plan.
  bool may_alter_cluster() const { return may_alter_; }

 private:
  using Moves = std::map<std::pair<std::string, PartitionIndex>, Partition>;

  void read_brokers(Cluster& cluster);
  void read_moves(Moves& moves);
  void wait_until_current();
  void read_topics(Cluster& cluster);
  void read_cluster_configs(Cluster& cluster);
  void read_topic_configs(Cluster& cluster);
  void ask_each_broker(Cluster& cluster, Reading reading);
  void check_for_hidden_topics(const std::set<std::string>& unknown);

  Connections& connections_;
  std::string cluster_id_;
  bool may_alter_ = false;
  std::map<std::string, TopicConfigs> topic_configs_;
  std::map<NodeId, Configs> broker_configs_;
};

}  // namespace hayward::tools::replicas
