// See fence_crashed.h.
#include "engine/core/node/fence_crashed.h"

#include <string>

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/control/brokers/early_fence.h"
#include "engine/core/node/append.h"
#include "engine/core/node/replay.h"

namespace hayward::core {
namespace {

std::string evidence_of(const BrokerCrashed& crashed, MonoTime now) {
  const std::string closed = "its connections from " + to_host_text(crashed.address) + " were closed " +
                             std::to_string((now - crashed.closed_at) / ms_to_ns(1)) + " ms ago, and ";
  if (crashed.refusing_port == 0) return closed + "it has not connected again";
  return closed + "its port " + std::to_string(crashed.refusing_port) + " has refused twice";
}

}  // namespace

void fence_crashed(NodeState& node, const BrokerCrashed& crashed, const Time& now, Effects& out) {
  if (!node.active || crashed.controller_epoch != node.raft.quorum.epoch()) return;
  const BrokerRegistration* broker = node.image.cluster().broker(crashed.broker.id);
  if (broker == nullptr || broker->epoch != crashed.broker.epoch || broker->fenced) return;
  const BrokerState state = node.brokers.states.of(crashed.broker);
  if (!state.leased || state.fenced_early() || state.last_contact > crashed.closed_at) return;

  RequestContext request;
  request.now = now;
  const EarlyFence decision = image_is_ready(node) ? decide_early_fence(handler_context(node, request), state, crashed)
                                                   : EarlyFence{.obstacle = "a large change is being applied"};
  const std::string finding = "broker " + std::to_string(broker->id.value) + " (epoch " +
                              std::to_string(broker->epoch.value) +
                              ") seems to have crashed: " + evidence_of(crashed, now.mono);
  if (!decision.obstacle.empty()) {
    out.push_back(LogLine{LogLevel::warn, finding + "; waiting for its lease to end, because " + decision.obstacle});
    return;
  }
  out.push_back(LogLine{LogLevel::warn, finding + "; fencing it now"});
  node.brokers.states.note_early_fence(crashed.broker.id, now.mono, decision.replaceable);
  node.brokers.work.add_crashed(crashed.broker);
}

}  // namespace hayward::core
