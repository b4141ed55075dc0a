// Admin: all that `hayward replicas` asks of a cluster. KafkaAdmin sends these requests to real brokers, and the tests
// have a model of a cluster.
//
// A call throws Unavailable if a later attempt may succeed, and Stop if it cannot. A change that ends with
// Unavailable may have been made or not.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "schemas/runtime/error_code.h"
#include "tools/commands/replicas/plan/cluster.h"
#include "tools/commands/replicas/plan/election.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::replicas {

struct Unavailable : std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline constexpr const char* follower_rate = "follower.replication.throttled.rate";
inline constexpr const char* leader_rate = "leader.replication.throttled.rate";
inline constexpr const char* follower_list = "follower.replication.throttled.replicas";
inline constexpr const char* leader_list = "leader.replication.throttled.replicas";
inline constexpr const char* cordon = "cordoned.log.dirs";

// An operator cordons single directories, for example one with a failing disk. No command replaces or removes that.
inline bool has_partial_cordon(const Broker& broker) {
  const auto found = broker.configs.find(cordon);
  return found != broker.configs.end() && found->second != "*" && !broker.is_cordoned();
}

// A broker can have the config and yet be open, so this also keeps a drain from writing it again and again.
inline bool needs_cordon(const Broker& broker) {
  return broker.is_up() && broker.can_cordon && !broker.is_cordoned() && !broker.configs.contains(cordon);
}

struct ConfigChange {
  enum class Operation : std::int8_t { set = 0, remove = 1, append = 2, subtract = 3 };  // as in Kafka's protocol

  Operation operation = Operation::set;
  std::string key;
  std::string value{};
};
using ConfigChanges = std::vector<ConfigChange>;

struct TopicChange {
  std::string topic;
  ConfigChanges changes;
};

struct Placement : PartitionRef {
  std::string directory;
};

struct Reassignment : PartitionRef {
  std::optional<Nodes> target{};  // nullopt cancels the move
};

struct Refusal {
  std::string partition;
  ErrorCode code = ErrorCode::none;
  std::string text;
};

enum class LogPlace : std::uint8_t {
  start,         // the first offset, and its epoch
  end,           // the offset after the last record, and the present epoch of the partition
  end_of_epoch,  // the log's last epoch up to the given one, and its end; not_in_log if all its epochs are older
  transactions,  // no offset, but the transactions that have no marker in the log
};

struct LogQuestion : PartitionRef {
  NodeId broker;
  LeaderEpoch epoch{-1};  // only for end_of_epoch
};

// Reading the configs of all topics and brokers takes long in a large cluster. A quick reading repeats the earlier
// values, except for topics that are new, have a move or a throttle, or were changed through this Admin.
// Listing all logs costs the brokers much work, too. A quick reading has fresh sizes for the partitions that move, or
// whose replicas, ISR or leader have changed since the last reading, and fresh directories for their brokers. Other
// sizes can be 30 s old. The directories and the silence of other brokers can be 1 s old, and that a broker is
// unregistered 10 s.
enum class Reading : std::uint8_t { quick, full };

// A broker responds to a change of its own configs before it has applied it, so the next command could find the old
// cordon. A drain waits for the broker, but only this long, because one that is stuck must still be drained.
inline constexpr double longest_wait_for_cordon_s = 3;

class Admin {
 public:
  virtual ~Admin() = default;

  // The result contains every change that was complete before the call.
  virtual Cluster read(Reading reading) = 0;
  // Throws Stop unless the user may change the cluster's configs, the configs of these topics, and, if there is any
  // such topic, the replicas of partitions. Changes nothing.
  virtual void check_rights(const std::vector<std::string>& topics) = 0;

  // The changes of one resource are made together or not at all.
  virtual void change_cluster(const ConfigChanges& changes) = 0;
  virtual void change_broker(NodeId broker, const ConfigChanges& changes) = 0;
  virtual void change_topics(const std::vector<TopicChange>& changes) = 0;

  // No broker tells or changes the configs of another one. So for a broker that is not up, these two connect to the
  // active controller, and throw Stop if they cannot.
  virtual bool has_full_cordon_at_controller(NodeId broker) = 0;
  virtual void change_broker_at_controller(NodeId broker, const ConfigChanges& changes) = 0;

  // Tells a broker where to create the logs of replicas that it does not have yet.
  virtual std::vector<Refusal> place(NodeId broker, const std::vector<Placement>& placements) = 0;
  virtual std::vector<Refusal> reassign(const std::vector<Reassignment>& reassignments, bool may_change_factor) = 0;
  virtual std::vector<Refusal> elect_preferred(const std::vector<PartitionRef>& partitions) = 0;

  // Returns one answer for each question. A broker that does not answer causes no exception.
  virtual std::vector<LogPosition> find_in_logs(LogPlace place, const std::vector<LogQuestion>& questions) = 0;
  // Throws Stop unless the user may reassign partitions and elect leaders.
  virtual void check_right_to_elect() = 0;
  // A partition that has a leader is refused. With `only_first`, Hayward elects the first replica or none. Java
  // ignores it.
  virtual std::vector<Refusal> elect_unclean(const std::vector<PartitionRef>& partitions, bool only_first) = 0;
  // Whether the active controller says that it obeys `only_first`. Changes nothing.
  virtual bool can_choose_leaders() = 0;
  // For each partition, the replicas that a controller prefers to the first one: the ISR, or else the eligible leader
  // replicas, or else the last leader.
  virtual std::vector<Nodes> find_successors(const std::vector<PartitionRef>& partitions) = 0;
};

}  // namespace hayward::tools::replicas
