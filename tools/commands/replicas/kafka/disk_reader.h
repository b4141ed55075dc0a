// Asks each broker about itself: its directories, the sizes of its logs, and its own configs.
//
// Listing all logs costs a large broker much work, so a quick reading repeats most sizes. It asks at once for the
// partitions that move, or whose replicas, ISR or leader have changed, which includes new ones. A broker creates and
// deletes logs a little later, so these stay under watch for some seconds. A broker that has none of them is asked
// once a second for its free space and the logs under watch. Each broker lists all logs every 30 s, and when it is new,
// has been away, or has other directories.
// Runs on the main thread, and starts threads that end with the call.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/kafka/connections.h"

namespace hayward::tools::replicas {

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

}  // namespace hayward::tools::replicas
