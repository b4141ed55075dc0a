// Decides whether a broker that seems to have crashed may be fenced before its lease ends. The evidence can be wrong,
// and an unclean election loses records for good. So the broker keeps its place in the ISRs wherever an outdated
// replica could be elected without it. Because the decision is made before the fence, it also holds for the periodic
// unclean election and for the next active controller. The lease also decides if a replicated partition would be left
// without a leader: that helps no client after a real crash, and is an outage after a mistake (invariant L12).
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "engine/core/control/brokers/broker_states.h"
#include "engine/core/control/request/context.h"
#include "engine/core/image/walk_budget.h"

namespace hayward::core {

struct EarlyFence {
  std::string obstacle{};    // why only the lease may fence the broker; empty: fence it now
  bool replaceable = false;  // a new process with the same log directories need not wait for the lease
};

// The evidence against one broker, and the progress of the decision, which reads all replicas of the broker.
class CrashSuspect {
 public:
  explicit CrashSuspect(const BrokerCrashed& evidence) : evidence_(evidence) {}

  const BrokerCrashed& evidence() const { return evidence_; }
  // Whether the broker has sent a heartbeat since, has been replaced, or has been fenced already.
  bool is_outdated(const Cluster& cluster, const BrokerState& state) const;
  // Continues the decision. Returns nullopt if the budget was too small to finish it.
  std::optional<EarlyFence> decide(const HandlerContext& context, const BrokerState& state, WalkBudget& budget);

 private:
  BrokerCrashed evidence_;
  std::optional<std::uint64_t> begun_at_;  // Cluster::broker_changes() when the walk began
  std::uint32_t next_slot_ = 0;
  bool allows_unclean_elections_ = false;  // in one of the partitions so far
};

}  // namespace hayward::core
