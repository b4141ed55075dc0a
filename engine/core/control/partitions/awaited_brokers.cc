// See awaited_brokers.h.
#include "engine/core/control/partitions/awaited_brokers.h"

namespace hayward::core {

// The callers inline all that they call, but come here only shortly after a failover.
[[gnu::noinline]] bool AwaitedBrokers::has(NodeId broker) const { return brokers_.contains(broker); }

[[gnu::noinline]] bool AwaitedBrokers::is_overdue(NodeId broker) const {
  const auto found = brokers_.find(broker);
  return found != brokers_.end() && found->second.is_overdue;
}

}  // namespace hayward::core
