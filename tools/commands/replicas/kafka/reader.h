// Reads the state of a cluster from its brokers.
//
// The controller lists the moves, but a broker describes the partitions, and a broker is always a little behind. Read
// naively, a move that has just ended looks like a partition with one replica too many. So the reader asks for the end
// of the metadata log, and waits until the broker has applied it.
// Runs on the main thread, and starts threads that end with the call.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/kafka/connections.h"
#include "tools/commands/replicas/kafka/requests.h"

namespace hayward::tools::replicas {

using Moves = std::map<std::pair<std::string, PartitionIndex>, Partition>;

// Reads the partitions of all topics, and their moves (topic_reader.cc).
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

// Finds out whether a broker that DescribeCluster leaves out is registered (unlisted_brokers.cc).
class UnlistedBrokers {
 public:
  explicit UnlistedBrokers(Connections& connections) : connections_(connections) {}

  // Gives each unregistered broker the state no_listener, unless it is proved to be unregistered. A full reading also
  // adds the `observers` that are registered. Returns whether a broker has this state that did not have it last time.
  bool identify(Cluster& cluster, const Nodes& observers, bool may_alter, Reading reading);
  // Kafka 3.9 also leaves out the fenced brokers. Call this after identify(): a registered broker counts as fenced if
  // it is in sync nowhere, and is not `fetching` the metadata.
  void find_fenced(Cluster& cluster, const Nodes& fetching) const;

 private:
  enum class Registration : std::uint8_t { unknown, exists, none };

  void ask_controller(const Topic& topic, const std::set<NodeId>& brokers);

  Connections& connections_;
  std::map<NodeId, Registration> answers_;
  std::chrono::steady_clock::time_point answers_expire_;
  std::set<NodeId> without_listener_;
};

// Asks each broker about its directories, the sizes of its logs, and its own configs (disk_reader.cc).
class DiskReader {
 public:
  explicit DiskReader(Connections& connections) : connections_(connections) {}

  // Adds the directories, configs and copies of the brokers that are up, or finds them silent. Returns the topics that
  // have logs of partitions which `cluster` lacks.
  std::set<std::string> read(Cluster& cluster, Reading reading);
  // The next reading asks this broker.
  void forget(NodeId broker);

 private:
  using Time = std::chrono::steady_clock::time_point;

  struct KnownLog {
    Copy copy;               // its broker is in brokers_
    bool is_future = false;  // a second copy, on its way to another directory of this broker
  };
  struct KnownPartition {
    std::uint64_t fingerprint = 0;
    Time watched_until{};
    std::vector<KnownLog> logs;
  };
  struct KnownTopic {
    std::string name;
    TopicId id{};
    std::vector<KnownPartition> partitions{};
  };
  struct KnownBroker {
    std::vector<Directory> directories;
    bool can_cordon = false;
    Time next_visit{}, next_listing{};
  };
  struct Visit;

  void align_topics(const Cluster& cluster);
  std::vector<Visit> plan_visits(Cluster& cluster, Reading reading);
  void ask(Visit& visit, Reading reading) const;
  void drop_outdated_brokers(const Cluster& cluster, const std::vector<Visit>& visits);
  void note_answer(const Cluster& cluster, Visit& visit, std::set<std::string>& unknown);
  void fill_in(Cluster& cluster);
  KnownPartition& known_of(const Cluster& cluster, const PartitionRef& partition);
  void count(const KnownLog& log, int sign);

  Connections& connections_;
  std::vector<KnownTopic> topics_;  // with the same positions as the topics and partitions of the last reading
  std::map<NodeId, KnownBroker> brokers_;
  std::map<NodeId, Configs> configs_;
};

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
  const std::string& cluster_id() const { return cluster_id_; }
  // The addresses of the voters, with commas between them, also by the last reading.
  const std::string& controllers() const { return controllers_; }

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
  std::string cluster_id_, controllers_;
  bool may_alter_ = false;
  std::map<std::string, TopicConfigs> topic_configs_;
};

// See Admin::find_successors() and topic_reader.cc.
std::vector<Nodes> ask_for_successors(Connection& broker, const std::vector<PartitionRef>& partitions);

// See Admin::find_in_logs() and log_reader.cc.
std::vector<LogPosition> ask_about_logs(Connections& connections, LogPlace place,
                                        const std::vector<LogQuestion>& questions);

}  // namespace hayward::tools::replicas
