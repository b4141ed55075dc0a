// Chooses the most complete replica of a partition without a leader.
//
// The log whose last record has the newest leader epoch wins, and among those the longest. Length alone would mislead:
// a former leader can have a long tail that nobody has copied, and lack all that its successors have acknowledged.
//
// No request names the new leader. An unclean election takes the first living replica, so the plan also says how the
// order of the replicas must change for the time of the election.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "tools/commands/replicas/plan/cluster.h"

namespace hayward::tools::replicas {

// What a broker answers about a place in its log.
struct LogPosition {
  enum class Result : std::uint8_t { no_answer, found, not_in_log, no_log };

  Result result = Result::no_answer;
  std::int64_t offset = -1;
  LeaderEpoch epoch{-1};
  std::map<std::int64_t, std::int64_t> transactions{};  // the producer id of each open one, by its first offset

  bool is_found() const { return result == Result::found; }
  friend bool operator==(const LogPosition&, const LogPosition&) = default;
};

// No request tells the epoch of a follower's last record. But a follower tells where a given epoch ends in its log, so
// a binary search finds the first epoch that reaches the end of the log.
class EpochSearch {
 public:
  EpochSearch(std::int64_t log_end, LeaderEpoch newest) : log_end_(log_end), high_(newest.value) {}

  bool is_done() const { return low_ > high_; }
  LeaderEpoch question() const;
  void take(const LogPosition& end_of_epoch);
  std::optional<LeaderEpoch> result() const { return found_; }

 private:
  std::int64_t log_end_, low_ = 0, high_;
  std::optional<LeaderEpoch> found_;
};

struct ReplicaLog {
  // A broker whose log is unreadable may be running, so the controller could elect it.
  enum class State : std::uint8_t { readable, unreadable, fenced, unregistered, no_disk };

  NodeId broker;
  State state = State::unreadable;
  LogPosition end{};                        // with the epoch of the partition, which changes with each leader
  std::optional<LeaderEpoch> last_epoch{};  // of the last record
  bool is_expired = false;                  // all its records have been deleted
  std::int64_t discarded = 0;               // at least so many offsets are not in the log of the chosen replica

  bool is_readable() const { return state == State::readable; }
  bool is_missing() const { return state != State::readable && state != State::unreadable; }
};

struct Election : PartitionRef {
  enum class Problem : std::uint8_t {
    no_replica,
    worse_successor,  // the controller would elect one of `rivals`
    // The user can accept the others.
    unreadable_log,
    unknown_epoch,
    offline_directory,  // Java's controller would pass over the chosen replica
    drops_replica,      // a new order cannot name an unregistered broker
  };

  std::vector<ReplicaLog> logs{};  // in the order of the replicas
  NodeId leader = no_node;
  // The targets of the reassignments before and after the election. Both are empty if the order can stay.
  Nodes order_before{}, order_after{};
  std::vector<Problem> problems{};
  // The running replicas that are worse than the chosen one, but that Java's controller prefers in any order. Usually
  // this is the last leader, with a new disk.
  Nodes rivals{};

  const ReplicaLog* log_on(NodeId broker) const;
  Nodes missing() const;
  // Whether this broker is known to have the same log as the chosen one.
  bool is_as_good(NodeId broker) const;
  bool may_run(bool force) const;
};

// Fills in the rest of an election that has its logs.
void choose_leader(const Cluster& cluster, Election& election);

// Whether an unclean election that may take any replica would now choose `leader`.
bool is_next_leader(const Cluster& cluster, const Election& now, NodeId leader);

}  // namespace hayward::tools::replicas
