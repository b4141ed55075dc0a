// A planned move takes leaderships from brokers that still serve them, so it need not hurry.
//
// A broker syncs a file for each new leadership, and applies nothing else meanwhile. Followers and clients that come
// too early back off for up to a second. So a large move goes in steps, and each gives a broker only a few leaderships.
// The clock alone sets the pace, so no broker can hold a move up. The steps are larger if the deadline needs that.
// Owner: PlannedMoves (node/planned_moves.h). Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/image/walk_budget.h"
#include "engine/core/start.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class Partition;
class PartitionChanges;
class PartitionRange;
class RecordList;
class SlotUnion;

// Whether a move of so many leaderships is large.
bool needs_steps(const NodeConfig& config, std::size_t leaderships);
std::int64_t pause_between_steps_ns();

// How many leaderships each broker has got in the present step. All moves share it.
using Gains = std::map<NodeId, std::size_t>;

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

  // Continues this move's part of a step. Each partition is decided by its state at that time. The caller must replay
  // the new records before the next call.
  Progress advance(MonoTime now, Gains& gains, WalkBudget& budget, PartitionChanges& changes);

  Kind kind() const { return kind_; }
  BrokerIncarnation stopping_broker() const { return broker_; }
  // Whether a requested election had become impossible when its turn came.
  bool has_missed() const { return has_missed_; }

 private:
  struct Listed {
    TopicId topic;
    PartitionIndex index;
  };

  PlannedMove(Kind kind, MonoTime deadline) : kind_(kind), deadline_(deadline) {}
  std::vector<PartitionRange> ranges(const PartitionChanges& changes) const;
  void count_partitions(const PartitionChanges& changes);
  const Partition* next_partition(SlotUnion& slots, const PartitionChanges& changes);
  void change(const Partition& partition, PartitionChanges& changes);

  Kind kind_;
  MonoTime deadline_;  // no step comes later
  BrokerIncarnation broker_{};
  std::vector<Listed> listed_;
  std::uint32_t next_ = 0;  // an index of listed_, or else a slot of the image
  std::optional<std::size_t> total_;
  std::size_t visited_ = 0;
  std::optional<std::size_t> due_;  // what visited_ must reach in this step to meet the deadline
  bool has_missed_ = false;
};

}  // namespace hayward::core
