// See fence_crashed.h.
#include "engine/core/node/fence_crashed.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/control/brokers/early_fence.h"
#include "engine/core/node/append.h"
#include "engine/core/node/brokers/broker_fetches.h"
#include "engine/core/node/jobs.h"
#include "engine/core/node/replay.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

// Usually the witnesses are only a moment late, which is not worth a line in the log.
constexpr std::int64_t witnesses_overdue_ns = ms_to_ns(1000);

std::string finding_of(const CrashEvidence& evidence, MonoTime now) {
  const std::string port = "its port " + std::to_string(evidence.port) + " at " + to_host_text(evidence.address);
  const std::string ago = std::to_string((now - evidence.since) / ms_to_ns(1)) + " ms ago, and ";
  const std::string text = "broker " + std::to_string(evidence.broker.id.value) + " (epoch " +
                           std::to_string(evidence.broker.epoch.value) + ") seems to have crashed: ";
  if (evidence.kind == CrashEvidence::Kind::silent) return text + port + " timed out " + ago + "still does not answer";
  return text + port + " closed the connection " + ago + "accepts no new one";
}

bool was_heard_after(const NodeState& node, NodeId id, MonoTime time) {
  const BrokerRegistration* broker = node.image.cluster().broker(id);
  if (broker == nullptr) return false;
  const BrokerState state = node.brokers.states.of({id, broker->epoch});
  if (state.leased && !node.brokers.states.awaited().has(id) && state.last_contact > time) return true;
  return last_fetch_by_process_of(node, id).value_or(time) > time;
}

// Whether the broker has been heard since, has been replaced, or has been fenced already.
bool is_outdated(const NodeState& node, const CrashEvidence& evidence, const BrokerState& state) {
  const BrokerRegistration* broker = node.image.cluster().broker(evidence.broker.id);
  if (broker == nullptr || broker->epoch != evidence.broker.epoch || broker->fenced) return true;
  return !state.leased || state.fenced_early() || !node.brokers.watch.still_holds(evidence) ||
         was_heard_after(node, evidence.broker.id, evidence.quiet_from);
}

// A decision that is under way goes on, or a broker with very many partitions would never get one.
void suspect(NodeState& node, const CrashEvidence& evidence) {
  const auto is_same = [&](const CrashSuspect& old) { return old.evidence().broker.id == evidence.broker.id; };
  if (std::ranges::none_of(node.brokers.suspects, is_same)) node.brokers.suspects.emplace_back(evidence);
}

void act_on(NodeState& node, const CrashEvidence& evidence, const EarlyFence& decision, MonoTime now, Effects& out) {
  BrokerWatch& watch = node.brokers.watch;
  const auto tell = [&](const std::string& action) {
    out.push_back(LogLine{LogLevel::warn, finding_of(evidence, now) + "; " + action});
  };
  if (decision.lacks_witness) {
    if (now - evidence.since >= witnesses_overdue_ns && watch.take_first_doubt(evidence.broker.id))
      tell("waiting, because " + decision.obstacle);
    return;
  }
  watch.settle(evidence.broker.id);
  if (!decision.obstacle.empty()) return tell("waiting for its lease to end, because " + decision.obstacle);
  const bool is_silent = evidence.kind == CrashEvidence::Kind::silent;
  if (watch.mode() == CrashDetection::observe) {
    tell(std::string("the mode ") + (is_silent ? "silent" : "refused") + " would fence it now");
    return node.brokers.observed.add(evidence, now);
  }
  tell("fencing it now");
  node.brokers.states.note_early_fence(evidence.broker.id, now, decision.replaceable, is_silent);
  node.brokers.work.add_crashed(evidence.broker);
}

}  // namespace

void note_watch_news(NodeState& node, const WatchNews& news, const Time& now, Effects& out) {
  if (!node.brokers.watch.note(news, now.mono) || !node.active) return;
  // A commit answers all waiting fetches, so the living brokers fetch again at once, and are witnesses.
  if (news.failures == 1 && (news.state == WatchNews::State::closed || node.brokers.watch.counts_silence()))
    node.jobs.due.set(Job::no_op);
  const bool is_awaited = node.brokers.states.awaited().has(news.broker.id);
  if (const auto evidence = node.brokers.watch.evidence_of_watch(news.broker.id, is_awaited, now.mono)) {
    suspect(node, *evidence);
    start_job(Job::early_fences, node, now, out);
  }
}

bool can_fence_crashed(const NodeState& node, const Time& /*now*/) {
  return !node.brokers.suspects.empty() && image_is_ready(node) && !node.brokers.work.is_removing_brokers();
}

void fence_crashed(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  HAYWARD_ASSERT(node.active, "only the active controller keeps evidence of crashes");
  std::vector<CrashSuspect>& suspects = node.brokers.suspects;
  const CrashEvidence evidence = suspects.front().evidence();
  const BrokerState state = node.brokers.states.of(evidence.broker);
  if (is_outdated(node, evidence, state)) {
    suspects.erase(suspects.begin());
    return;
  }
  // If a proxy has come back for the witness, it would also have accepted the attempt at the suspect's port.
  const auto is_witness = [&](NodeId id) {
    return node.brokers.watch.was_spared(id, evidence) && was_heard_after(node, id, evidence.since);
  };
  RequestContext request;
  request.now = now;
  const std::optional<EarlyFence> decision =
      suspects.front().decide(handler_context(node, request), state, is_witness, budget);
  if (!decision) return;
  suspects.erase(suspects.begin());
  act_on(node, evidence, *decision, now.mono, out);
}

}  // namespace hayward::core
