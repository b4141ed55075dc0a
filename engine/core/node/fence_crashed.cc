// See fence_crashed.h.
#include "engine/core/node/fence_crashed.h"

#include <optional>
#include <string>
#include <vector>

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/control/brokers/early_fence.h"
#include "engine/core/node/append.h"
#include "engine/core/node/jobs.h"
#include "engine/core/node/replay.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

std::string evidence_of(const BrokerCrashed& crashed, MonoTime now) {
  const std::string closed = "its connections from " + to_host_text(crashed.address) + " were closed " +
                             std::to_string((now - crashed.closed_at) / ms_to_ns(1)) + " ms ago, and ";
  if (crashed.refusing_port == 0) return closed + "it has not connected again";
  return closed + "its port " + std::to_string(crashed.refusing_port) + " has refused twice";
}

}  // namespace

void note_crashed(NodeState& node, const BrokerCrashed& crashed, const Time& now, Effects& out) {
  if (!node.active || crashed.controller_epoch != node.raft.quorum.epoch()) return;
  std::vector<CrashSuspect>& suspects = node.brokers.suspects;
  std::erase_if(suspects, [&](const CrashSuspect& old) { return old.evidence().broker.id == crashed.broker.id; });
  suspects.emplace_back(crashed);
  start_job(Job::early_fences, node, now, out);
}

bool can_fence_crashed(const NodeState& node, const Time& /*now*/) {
  return !node.brokers.suspects.empty() && image_is_ready(node) && !node.brokers.work.is_removing_brokers();
}

void fence_crashed(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  HAYWARD_ASSERT(node.active, "only the active controller keeps evidence of crashes");
  std::vector<CrashSuspect>& suspects = node.brokers.suspects;
  const BrokerCrashed crashed = suspects.front().evidence();
  const BrokerState state = node.brokers.states.of(crashed.broker);
  if (suspects.front().is_outdated(node.image.cluster(), state)) {
    suspects.erase(suspects.begin());
    return;
  }
  RequestContext request;
  request.now = now;
  const std::optional<EarlyFence> decision = suspects.front().decide(handler_context(node, request), state, budget);
  if (!decision) return;
  suspects.erase(suspects.begin());

  const std::string finding = "broker " + std::to_string(crashed.broker.id.value) + " (epoch " +
                              std::to_string(crashed.broker.epoch.value) +
                              ") seems to have crashed: " + evidence_of(crashed, now.mono);
  if (!decision->obstacle.empty()) {
    out.push_back(LogLine{LogLevel::warn, finding + "; waiting for its lease to end, because " + decision->obstacle});
    return;
  }
  out.push_back(LogLine{LogLevel::warn, finding + "; fencing it now"});
  node.brokers.states.note_early_fence(crashed.broker.id, now.mono, decision->replaceable);
  node.brokers.work.add_crashed(crashed.broker);
}

}  // namespace hayward::core
