// The state of a cluster as its brokers report it: brokers, disks, partitions, moves, marks and throttles.
// `hayward replicas` stores nothing itself, so every decision follows from this state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/runtime/ids.h"

namespace hayward::tools::replicas {

using Nodes = std::vector<NodeId>;
// The value is empty if the broker hides it.
using Configs = std::map<std::string, std::string, std::less<>>;

struct Directory {
  std::string path;
  std::int64_t total_bytes = -1, free_bytes = -1;  // of its volume; negative if the broker does not know them
  std::int64_t log_bytes = 0, logs = 0;
  bool online = true, cordoned = false;
};

struct Broker {
  // A silent broker is not fenced, but has not answered. An unregistered one still has replicas or marks.
  // One with no listener is registered, but not for the command's listener, so its rack and its disks are unknown.
  enum class State : std::uint8_t { up, silent, fenced, unregistered, no_listener };

  NodeId id;
  State state = State::unregistered;
  std::string rack{};
  bool draining = false, demoted = false;  // the marks
  bool can_cordon = false;
  std::vector<Directory> directories{};  // empty unless the broker is up
  Configs configs{};                     // its own rates and its own cordon
  std::string error{};                   // why it is silent
  bool is_hidden = false;  // it is fenced, and Kafka 3.9 does not list such a broker, so its rack is unknown

  bool has_unknown_rack() const { return is_hidden || state == State::no_listener; }
  bool is_up() const { return state == State::up; }
  bool is_cordoned() const;
  // The first directory that is on the same volume as `directory`.
  std::size_t volume_of(std::size_t directory) const;
};

// The log of a partition on a broker that is up.
struct Copy {
  NodeId broker;
  std::size_t directory = 0;
  std::int64_t bytes = 0;
};

struct Partition {
  PartitionIndex index;
  NodeId leader = no_node;
  Nodes replicas{};  // during a move, the old and the new ones
  Nodes isr{}, adding{}, removing{};
  std::vector<Copy> copies{};
  Nodes offline{};  // only without a leader: the replicas whose broker or directory the metadata lists as offline

  bool is_moving() const { return !adding.empty() || !removing.empty(); }
  // The replicas after the move that is under way, and before it.
  Nodes target() const;
  Nodes origin() const;
  // False if only the new replicas are in sync, so that cancelling the move would lose records.
  bool can_cancel() const;
  const Copy* copy_on(NodeId broker) const;
  // What a new replica must copy.
  std::int64_t bytes() const;
  std::int64_t bytes_left(NodeId new_replica) const;
};

struct TopicConfigs {
  int min_insync_replicas = 1;
  std::vector<std::string> throttled_followers{}, throttled_leaders{};  // the entries of the two lists
  bool elects_uncleanly = false;
};

struct Topic {
  std::string name;
  TopicId id{};
  TopicConfigs configs{};
  std::vector<Partition> partitions{};  // in the order of their indexes

  const Partition* find(PartitionIndex index) const;
};

struct Cluster {
  std::string id;
  Configs configs{};              // the cluster-wide configs of brokers
  std::vector<Broker> brokers{};  // in the order of their ids; every replica has its broker here
  std::vector<Topic> topics{};    // in the order of their names
  bool has_kafka_3 = false;       // the broker that has listed the others

  const Broker* find(NodeId broker) const;
  const Topic* find(std::string_view topic) const;
  bool is_registered(NodeId broker) const;
};

// Points into a Cluster.
struct PartitionRef {
  const Topic* topic = nullptr;
  const Partition* partition = nullptr;

  std::string name() const;
};

std::vector<PartitionRef> moving_partitions(const Cluster& cluster);

std::set<NodeId> brokers_with_replicas(const Cluster& cluster);
// A broker that was retired without being unregistered stays fenced for ever, so no plan waits for it.
bool is_left_over(const Broker& broker, const std::set<NodeId>& with_replicas);
// The broker is marked for draining, but is unregistered and has no replica.
bool is_mark_outdated(const Cluster& cluster, const Broker& broker);

bool contains(const Nodes& nodes, NodeId node);

}  // namespace hayward::tools::replicas
