// See health.h.
#include "tools/server/monitor/health.h"

#include <fmt/format.h>

#include <future>
#include <vector>

#include "engine/base/counted.h"
#include "tools/server/security/channel.h"

namespace hayward::tools {
namespace {

constexpr std::int64_t second_ns = ms_to_ns(1000);
constexpr std::int64_t dead_after_ns = 10 * second_ns;
constexpr int connect_ms = 300;

HttpResponse yes(const std::string& text) { return {.status = 200, .body = text + "\n"}; }
HttpResponse no(const std::string& text) { return {.status = 503, .body = text + "\n"}; }

std::string why_not_ready(const Status& status) {
  const core::Report& report = *status.report;
  const std::int64_t silent_ns = status.now_ns - report.at.mono.ns;
  if (silent_ns > stuck_after_ns) return fmt::format("the controller has not answered for {} s", silent_ns / second_ns);
  const auto unwritten_since_ns = static_cast<std::int64_t>(std::uint64_t{status.controller.unwritten_since_ns});
  if (unwritten_since_ns != 0 && status.now_ns - unwritten_since_ns > stuck_after_ns) {
    return fmt::format("a write to the metadata log has taken {} s so far",
                       (status.now_ns - unwritten_since_ns) / second_ns);
  }
  if (report.state == "leader") return report.is_active ? "" : "this leader cannot commit yet";
  if (report.known_leader == no_node || !report.has_recent_leader) return "no leader of the quorum answers";
  const ReplicaView* self = status.quorum ? status.quorum->find(report.node_id) : nullptr;
  if (self != nullptr && self->state != ReplicaState::current) {
    return counted(self->lag, "record of the leader's log is", "records of the leader's log are") + " missing";
  }
  if (!report.has_caught_up) return "this node has not caught up with the leader since its start";
  if (report.applied < report.high_watermark || report.unapplied_records > 0)
    return "committed records are still being applied";
  if (report.awaits_leader_call)
    return "the leader has not reached this node yet; a name server may still give out its old address";
  return "";
}

// Says whether the quorum can commit while this node, `self`, is stopped. `view` must contain this node.
HttpResponse may_stop_if_others_answer(QuorumView view, NodeId self) {
  std::vector<std::pair<ReplicaView*, std::future<bool>>> attempts;
  for (ReplicaView& voter : view.voters) {
    if (voter.id == self || voter.address.empty()) continue;
    attempts.emplace_back(&voter, std::async(std::launch::async, [address = voter.address] {
      return Channel::connect(address, connect_ms, nullptr).has_value();
    }));
  }
  for (auto& [voter, connects] : attempts) voter->answers = connects.get();
  const Verdict verdict = may_stop(view, self);
  const std::string text = verdict.reason + (verdict.advice.empty() ? "" : "; " + verdict.advice);
  return verdict.allowed ? yes("yes: " + text) : no("no: " + text);
}

}  // namespace

HttpResponse livez(const Status& status) {
  const std::int64_t silent_ns = status.now_ns - status.report->at.mono.ns;
  if (silent_ns <= dead_after_ns) return yes("alive");
  return no(fmt::format("the controller has not answered for {} s", silent_ns / second_ns));
}

HttpResponse readyz(const Status& status) {
  const std::string reason = why_not_ready(status);
  return reason.empty() ? yes("ready") : no(reason);
}

HttpResponse may_stop_page(const Status& status) {
  if (!status.quorum || status.now_ns - status.report->at.mono.ns > stuck_after_ns) {
    return no("no: no leader of the quorum answers");
  }
  const NodeId self = status.report->node_id;
  if (status.quorum->find(self) == nullptr) return yes("yes: the leader does not know this node");
  return {.later = [view = *status.quorum, self] { return may_stop_if_others_answer(view, self); }};
}

}  // namespace hayward::tools
