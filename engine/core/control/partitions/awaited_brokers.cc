// See awaited_brokers.h.
#include "engine/core/control/partitions/awaited_brokers.h"

#include <algorithm>
#include <span>

#include "engine/core/control/partitions/reassignment.h"

namespace hayward::core {
namespace {

// One partition is enough to end the wait, so a sample does for a broker with thousands of them.
constexpr std::size_t most_waiting_partitions = 64;

}  // namespace

// The callers inline all that they call, but come here only shortly after a failover.
[[gnu::noinline]] bool AwaitedBrokers::has(NodeId broker) const { return brokers_.contains(broker); }

[[gnu::noinline]] bool AwaitedBrokers::is_overdue(NodeId broker) const {
  const auto found = brokers_.find(broker);
  return found != brokers_.end() && found->second.is_overdue;
}

[[gnu::noinline]] void AwaitedBrokers::note_change(const Partition& before,
                                                   const records::PartitionChangeRecord& change, std::size_t min_isr) {
  const std::span<const NodeId> isr =
      change.isr.is_null() ? before.isr() : std::span<const NodeId>(change.isr.begin(), change.isr.size());
  const bool has_new_leader_epoch = change.leader >= NodeId{0};
  for (const NodeId& member : isr) {
    const auto found = brokers_.find(member);
    if (found == brokers_.end() || found->second.waiting.size() == most_waiting_partitions) continue;
    // A leader that does not know its role serves nobody. In the other cases, only writes with acks=all wait. A fence
    // helps them when enough replicas are left, or have come back.
    if (member == change.leader && member != before.leader)
      found->second.waiting.emplace(1, without(isr, {&member, 1}));
    else if (has_new_leader_epoch || (member == before.leader && isr.size() < before.isr().size()))
      found->second.waiting.emplace(min_isr, without(before.replicas(), {&member, 1}));
  }
}

bool AwaitedBrokers::holds_up_partition(NodeId broker, const std::function<bool(NodeId)>& can_serve) const {
  return std::ranges::any_of(brokers_.at(broker).waiting, [&](const Substitutes& substitutes) {
    return std::cmp_greater_equal(std::ranges::count_if(substitutes.second, can_serve), substitutes.first);
  });
}

}  // namespace hayward::core
