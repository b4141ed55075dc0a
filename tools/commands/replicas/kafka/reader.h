// Reads the state of a cluster from its brokers.
//
// The controller lists the moves, but a broker describes the partitions, and a broker is always a little behind. Read
// naively, a move that has just ended looks like a partition with one replica too many. So the reader asks for the end
// of the metadata log, and waits until the broker has applied it.
// Runs on the main thread, and starts threads that end with the call.
#pragma once

#include <map>
#include <string>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/kafka/connections.h"
#include "tools/commands/replicas/kafka/disk_reader.h"
#include "tools/commands/replicas/kafka/requests.h"
#include "tools/commands/replicas/kafka/topic_reader.h"
#include "tools/commands/replicas/kafka/unlisted_brokers.h"

namespace hayward::tools::replicas {

class ClusterReader {
 public:
  explicit ClusterReader(Connections& connections)
      : connections_(connections), topics_(connections), unlisted_(connections), disks_(connections) {}

  Cluster read(Reading reading);
  // The next reading asks for the configs of this topic.
  void forget(const std::string& topic) { topic_configs_.erase(topic); }
  // The next reading asks this broker, also if it is idle.
  void forget(NodeId broker) { disks_.forget(broker); }
  // By the last reading. The controller checks this right only when it is too late to refuse the whole plan.
  bool may_alter_cluster() const { return may_alter_; }

 private:
  struct Observers {
    Nodes all, fetching;
  };

  void read_brokers(Cluster& cluster);
  void find_late_brokers(Cluster& cluster);
  // Returns the observers of the quorum.
  Observers wait_until_current();
  void read_cluster_configs(Cluster& cluster);
  void read_topic_configs(Cluster& cluster);

  Connections& connections_;
  TopicReader topics_;
  UnlistedBrokers unlisted_;
  DiskReader disks_;
  std::string cluster_id_;
  bool may_alter_ = false;
  bool lists_fenced_ = true;  // false if the list of brokers comes from Kafka 3.9
  std::map<std::string, TopicConfigs> topic_configs_;
};

}  // namespace hayward::tools::replicas
