// Decides whether a broker that seems to have crashed may be fenced before its lease ends. The evidence can be wrong,
// and an unclean election loses records for good. So the broker keeps its place in the ISRs wherever an outdated
// replica could be elected without it. Because the decision is made before the fence, it also holds for the periodic
// unclean election and for the next active controller.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <string>

#include "engine/core/control/brokers/broker_states.h"
#include "engine/core/control/request/context.h"

namespace hayward::core {

struct EarlyFence {
  std::string obstacle{};    // why only the lease may fence the broker; empty: fence it now
  bool replaceable = false;  // a new process with the same log directories need not wait for the lease
};

EarlyFence decide_early_fence(const HandlerContext& context, const BrokerState& state, const BrokerCrashed& crashed);

}  // namespace hayward::core
