// See fence_crashed.h.
#include "engine/core/node/fence_crashed.h"

#include <optional>
#include <string>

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
  if (node.image.cluster().broker(id) == nullptr) return false;
  const BrokerLife& life = node.brokers.lives.of(id);
  if (life.stage == Stage::heard && life.last_contact > time) return true;
  return last_fetch_by_process_of(node, id).value_or(time) > time;
}

// Whether the broker has been heard since, has been replaced, or has been fenced already.
bool is_outdated(const NodeState& node, const CrashEvidence& evidence, const BrokerLife& life) {
  const BrokerRegistration* broker = node.image.cluster().broker(evidence.broker.id);
  if (broker == nullptr || broker->epoch != evidence.broker.epoch || broker->fenced) return true;
  return !life.has_session() || !node.brokers.watch.still_holds(evidence) ||
         was_heard_after(node, evidence.broker.id, evidence.quiet_from);
}

// Logs the decision, and returns whether it is a fence, also one that is only observed.
bool conclude(BrokerWatch& watch, const CrashEvidence& evidence, const EarlyFence& decision, MonoTime now,
              Effects& out) {
  const auto tell = [&](const std::string& action) {
    out.push_back(LogLine{LogLevel::warn, finding_of(evidence, now) + "; " + action});
  };
  if (decision.lacks_witness) {
    if (now - evidence.since >= witnesses_overdue_ns && watch.take_first_doubt(evidence.broker.id))
      tell("waiting, because " + decision.obstacle);
    return false;
  }
  watch.settle(evidence.broker.id);
  if (!decision.obstacle.empty()) tell("waiting for its lease to end, because " + decision.obstacle);
  else if (watch.mode() != CrashDetection::observe) tell("fencing it now");
  else if (evidence.kind == CrashEvidence::Kind::silent) tell("the mode silent would fence it now");
  else tell("the mode refused would fence it now");
  return decision.obstacle.empty();
}

}  // namespace

void note_watch_news(NodeState& node, const WatchNews& news, const Time& now, Effects& out) {
  if (!node.brokers.watch.note(news, now.mono) || !node.active) return;
  // A commit answers all waiting fetches, so the living brokers fetch again at once, and are witnesses.
  if (news.failures == 1 && (news.state == WatchNews::State::closed || node.brokers.watch.counts_silence()))
    node.jobs.due.set(Job::no_op);
  const bool is_awaited = node.brokers.lives.of(news.broker.id).is_late();
  if (const auto evidence = node.brokers.watch.evidence_of_watch(news.broker.id, is_awaited, now.mono)) {
    node.brokers.lives.suspect(*evidence);
    start_job(Job::early_fences, node, now, out);
  }
}

bool can_fence_crashed(const NodeState& node, const Time& /*now*/) {
  return node.brokers.lives.has_suspects() && image_is_ready(node) && !node.brokers.work.is_removing_brokers();
}

void fence_crashed(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  HAYWARD_ASSERT(node.active, "only the active controller keeps evidence of crashes");
  BrokerLives& lives = node.brokers.lives;
  BrokerLife& life = lives.first_suspect();
  const CrashEvidence evidence = life.suspect->evidence();
  if (is_outdated(node, evidence, life)) return lives.decide(std::nullopt);
  // If a proxy has come back for the witness, it would also have accepted the attempt at the suspect's port.
  const auto is_witness = [&](NodeId id) {
    return node.brokers.watch.was_spared(id, evidence) && was_heard_after(node, id, evidence.since);
  };
  RequestContext request;
  request.now = now;
  const std::optional<EarlyFence> decision =
      life.suspect->decide(handler_context(node, request), life.fenced_by_mistake, is_witness, budget);
  if (!decision) return;
  if (!conclude(node.brokers.watch, evidence, *decision, now.mono, out)) return lives.decide(std::nullopt);
  const bool only_observes = node.brokers.watch.mode() == CrashDetection::observe;
  lives.decide(BrokerLife::Crash{evidence.kind, now.mono, decision->replaceable}, only_observes);
  if (!only_observes) node.brokers.work.add_crashed(evidence.broker);
}

}  // namespace hayward::core
