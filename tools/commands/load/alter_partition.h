// AlterPartition requests as partition leaders send them: the first request removes the followers from the in-sync
// replicas (ISR), the next request adds them again.
// Owner: `hayward load`. Only one thread may use it.
#pragma once

#include <cstdint>
#include <vector>

#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"
#include "tools/commands/load/phase.h"

namespace hayward::tools {

struct InSyncReplica {
  NodeId id;
  BrokerEpoch epoch;
};

// A partition, with all that its leader must know to change the ISR.
struct LedPartition {
  TopicId topic;
  PartitionIndex index;
  LeaderEpoch leader_epoch;
  PartitionEpoch partition_epoch;
  std::vector<InSyncReplica> isr;  // at least two replicas, the leader first
};

// Sends `count` requests in total. Each connection changes its own partitions, so two requests never change the same
// partition at the same time.
class AlterPartitionWork final : public Work {
 public:
  AlterPartitionWork(std::vector<LedPartition> partitions, std::size_t slots, std::uint64_t count);
  bool has_next(std::size_t slot) override { return begun_ < count_ && !slots_[slot].partitions.empty(); }
  Bytes request(std::size_t slot) override;
  std::optional<ErrorCode> handle_response(std::size_t slot, Bytes body) override;
  bool finished() const override { return begun_ == count_ || partitions_ == 0; }

 private:
  struct PartitionState {
    LedPartition partition;
    bool shrunk = false;
  };
  struct Slot {
    std::vector<PartitionState> partitions;
    std::size_t next = 0;
  };
  std::vector<Slot> slots_;
  std::size_t partitions_;
  std::uint64_t count_;
  std::uint64_t begun_ = 0;
  Buffer frame_;
  Arena arena_;
};

}  // namespace hayward::tools
