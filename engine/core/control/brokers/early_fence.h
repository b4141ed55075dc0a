// Decides whether a broker that seems to have crashed may be fenced before its lease ends. The evidence can be wrong,
// and an unclean election loses records for good. So the broker keeps its place in the ISRs wherever an outdated
// replica could be elected without it. Because the decision is made before the fence, it also holds for the periodic
// unclean election and for the next active controller. The lease also decides if a replicated partition would be left
// without a leader: that helps no client after a real crash, and is an outage after a mistake (invariant L12).
//
// If the network has failed and not the broker, its partitions would only move to another broker that cannot be
// reached. So each of them needs a witness: another in-sync replica that has been heard since the evidence began.
// Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "engine/core/control/brokers/broker_watch.h"
#include "engine/core/control/request/context.h"
#include "engine/core/image/walk_budget.h"

namespace hayward::core {

class Eligibility;
class Partition;

struct EarlyFence {
  std::string obstacle{};      // why only the lease may fence the broker; empty: fence it now
  bool lacks_witness = false;  // the obstacle ends when other brokers are heard
  bool replaceable = false;    // a new process with the same log directories need not wait for the lease
};

// The evidence against one broker, and the progress of the decision, which reads all replicas of the broker.
class CrashSuspect {
 public:
  using IsWitness = std::function<bool(NodeId broker)>;

  explicit CrashSuspect(const CrashEvidence& evidence) : evidence_(evidence) {}

  const CrashEvidence& evidence() const { return evidence_; }
  // Continues the decision. Returns nullopt if the budget was too small to finish it.
  std::optional<EarlyFence> decide(const HandlerContext& context, bool was_fenced_by_mistake,
                                   const IsWitness& is_witness, WalkBudget& budget);

 private:
  // Returns why the broker must stay in the ISR of this replicated partition, without the partition's name.
  std::optional<EarlyFence> obstacle_in(const Partition& partition, bool unclean, const Eligibility& eligibility,
                                        const IsWitness& is_witness);
  bool has_witnesses(const Cluster& cluster, const IsWitness& is_witness, WalkBudget& budget) const;

  CrashEvidence evidence_;
  std::optional<std::uint64_t> begun_at_;  // Cluster::broker_changes() when the walk began
  std::uint32_t next_slot_ = 0;
  bool allows_unclean_elections_ = false;  // in one of the partitions so far
  std::map<NodeId, bool> witnesses_;       // the answers of IsWitness so far
};

}  // namespace hayward::core
