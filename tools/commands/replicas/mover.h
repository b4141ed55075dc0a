// Carries out a goal in rounds. Each round reads the cluster, plans again, and makes the next few changes.
//
// The order of the changes lets the command die after any of them: first the marks, then the throttle of a move, then
// its directory, and then the move. The throttle goes after the move has ended, and the mark hayward.moving last. What
// the mover remembers between rounds only serves to notice what others have changed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/plan/pace.h"
#include "tools/commands/replicas/plan/planner.h"
#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

// Notices a reading in which a move has only half ended.
//
// Java's controller leaves a move out of its list as soon as it has decided on the end, without waiting for the commit.
// Until then, the brokers describe the partition with its old and its new replicas. A plan would take them all for the
// replication factor, and the mover would take them for the work of another command.
class EndingMoves {
 public:
  // Call this before the request, because a small move can end before any reading has listed it.
  void expect(const Move& move);
  // Call this for each reading. If it returns true, the reading must not be used.
  bool is_half_ended(const Cluster& cluster, double now_s);

 private:
  struct Known {
    Nodes replicas;  // the old and the new ones
    std::optional<double> unlisted_since_s{};
  };

  std::map<std::pair<std::string, PartitionIndex>, Known> moves_;
};

// Notices moves that do not get closer to their end, and says why. It changes nothing, because only the user knows how
// much traffic the cluster can bear.
class Stalls {
 public:
  // Call this in each round. Returns one line for each broker that has held up a move for a minute, once in a minute.
  std::vector<std::string> check(const Cluster& cluster, const std::vector<PartitionRef>& moves, std::int64_t rate,
                                 double now_s);
  // The partitions whose move, of whichever tool, has not gained on its leader in the last minute.
  const StalledMoves& partitions() const { return partitions_; }

 private:
  struct Watch {
    double since_s = 0;
    std::int64_t lag = 0;          // at that time
    std::int64_t copied = 0;       // also at that time
    std::int64_t size = 0;         // of the leader's log, in the last round
    std::int64_t written = 0;      // to the leader's log since then; retention is not subtracted
    std::optional<Stall> stall{};  // in the minute before that time
  };

  std::map<std::pair<NodeId, std::string>, Watch> watches_;
  std::map<NodeId, double> told_s_;
  StalledMoves partitions_;
};

class Mover {
 public:
  // `first` is the plan that the user has confirmed.
  Mover(Session& session, const Goal& goal, const Plan& first);

  // Returns when no own move is under way and no own throttle is left. The result says why the goal was not reached,
  // and is empty if it was.
  std::string run();

  // After run(): see open_brokers().
  const OpenBrokers& left_open() const { return left_open_; }
  std::int64_t moved_partitions() const { return moved_partitions_; }
  std::int64_t copied_bytes() const { return copied_bytes_; }

 private:
  struct Started {
    std::string topic;
    TopicId topic_id;
    PartitionIndex index;
    Nodes target;
    std::map<NodeId, std::string> directories{};  // those that were named, and are not checked yet
    std::int64_t copies = 0;
    bool is_cancelled = false;  // by this mover
  };

  bool round();
  bool step(const Cluster& cluster, Reading reading);
  void notice_ended_moves(const Cluster& cluster);
  Nodes registered_and_drained(const Cluster& cluster) const;
  bool check_marks(const Cluster& cluster);
  std::vector<PartitionRef> own_moves(const Cluster& cluster);
  bool cancel_harmful_moves(const Cluster& cluster, const std::vector<PartitionRef>& own);
  void set_marks(const Cluster& cluster, const std::vector<PartitionRef>& own, const std::vector<Move>& next);
  bool set_cordons(const Cluster& cluster);
  void set_throttles(const Cluster& cluster, const std::vector<PartitionRef>& own, const std::vector<Move>& next);
  void start(const Cluster& cluster, std::vector<Move> next);
  bool elect(const Plan& plan);
  bool waits_for(const Plan& plan);
  bool waits_for_strangers(const Cluster& cluster);
  void remove_marks(const Cluster& cluster);
  bool is_reached(const Cluster& cluster) const;
  Pace pace() const { return {rate_, session_.options.places}; }
  void show_progress(const Plan& plan);
  void count_setback(const std::string& partition, const std::string& reason);
  void give_up(const std::string& reason);

  Session& session_;
  Goal goal_;
  const Nodes drained_;
  std::optional<std::int64_t> rate_to_set_;
  std::int64_t rate_;
  std::set<std::string> first_obstacles_;
  std::map<std::string, Started> started_;  // by the name of the partition
  std::map<std::string, int> setbacks_;
  std::map<std::string, std::string> left_out_;  // partitions with too many setbacks, and the last one
  std::map<std::string, int> elections_;         // how many each partition has had
  std::map<std::string, double> marks_due_s_;    // from this time on, each mark must be there
  std::set<std::string> missed_marks_;
  std::set<NodeId> seen_cordons_;
  std::map<NodeId, double> cordons_due_s_;  // each cordon that was written, and until when the command waits for it
  OpenBrokers left_open_;
  EndingMoves ending_;
  Stalls stalls_;
  Reading reading_ = Reading::quick;
  std::string given_up_;       // why no further move starts
  bool is_forbidden_ = false;  // by a rule, so another run would fail too
  bool shows_only_own_moves_ = false, has_named_strangers_ = false;
  std::string result_;
  std::optional<double> blocked_since_;
  double begun_s_, next_warning_s_ = 0;
  std::int64_t total_bytes_ = 0, done_bytes_ = 0, moved_partitions_ = 0, copied_bytes_ = 0;
};

}  // namespace hayward::tools::replicas
