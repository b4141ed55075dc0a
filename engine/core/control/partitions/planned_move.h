// A planned move takes leaderships from brokers that still serve them, so it need not hurry.
//
// By default, its leaderships move at once, as in Kafka, because consumers of some versions of librdkafka stall if the
// leaders change again and again. But a broker syncs a file for each new leadership, and applies nothing else
// meanwhile. So with hayward.leader.moves.per.step, a large move goes in steps, which give each broker only a few.
// The clock alone sets the pace, so no broker can hold a move up. The steps are larger if the deadline needs that.
// After a failover, the partitions of an awaited broker (awaited_brokers.h) wait for it, until it is overdue or the
// last step has come. The others go on meanwhile.
// Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/image/walk_budget.h"
#include "engine/core/start.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class Eligibility;
class Partition;
class PartitionChanges;
class PartitionRange;
class RecordList;

// Whether a move of so many leaderships is large.
bool needs_steps(const NodeConfig& config, std::size_t leaderships);
std::int64_t pause_between_steps_ns();
bool has_later_step(MonoTime now, MonoTime deadline);

class PlannedMove {
 public:
  enum class Kind : std::uint8_t { shutdown, requested_election, automatic_election, demotion };
  enum class Progress : std::uint8_t { out_of_budget, end_of_step, done };

  static PlannedMove shutdown(BrokerIncarnation broker, MonoTime now);
  // Repeats the preferred elections of `decided`, whose records are never appended.
  static PlannedMove requested_election(const RecordList& decided, MonoTime deadline);
  static MonoTime deadline_of_request(MonoTime arrival, std::int32_t timeout_ms);
  static PlannedMove automatic_election(MonoTime now);
  static PlannedMove demotion(MonoTime now);

  // A move begins with a trial, which finds the partitions and their next leaders. Its records are never appended.
  bool is_planned() const { return !next_slot_; }
  void plan(WalkBudget& budget, PartitionChanges& trial);
  // Continues the present step. Each partition is decided by its state at that time. The caller must replay the new
  // records before the next call.
  Progress advance(MonoTime now, WalkBudget& budget, PartitionChanges& changes);

  Kind kind() const { return kind_; }
  BrokerIncarnation stopping_broker() const { return broker_; }
  bool has_awaited_leader(const Eligibility& eligibility) const;
  // Whether a requested election had become impossible when its turn came.
  bool has_missed() const { return has_missed_; }

 private:
  struct Listed {
    TopicId topic;
    PartitionIndex index;
  };
  // What the present step takes from one list.
  struct Share {
    std::size_t due = 0;    // how many more partitions the deadline needs
    std::size_t moved = 0;  // leaderships
  };
  using Lists = std::map<NodeId, std::deque<Listed>>;  // by the leader after the trial; no list is empty

  PlannedMove(Kind kind, MonoTime deadline) : kind_(kind), deadline_(deadline) {}
  std::vector<PartitionRange> ranges(const PartitionChanges& changes) const;
  void begin_step(MonoTime now, const Eligibility& eligibility);
  Share share_of(std::size_t partitions, MonoTime now, const NodeConfig& config) const;
  bool change(const Partition& partition, PartitionChanges& changes) const;
  void carry_out(Listed listed, PartitionChanges& changes);

  Kind kind_;
  MonoTime deadline_;  // no step comes later
  BrokerIncarnation broker_{};
  std::optional<std::uint32_t> next_slot_ = 0;  // of the image, during the trial
  Lists present_;                               // the lists that the present step has yet to serve
  Lists later_;                                 // the lists that wait for the next step
  std::optional<Share> share_;                  // of the first list in present_
  std::size_t leaderships_ = 0;                 // that decide whether the move is large
  std::map<NodeId, std::size_t> inherited_;     // in the trial of a shutdown
  bool has_missed_ = false;
};

}  // namespace hayward::core
