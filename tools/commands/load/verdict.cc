// See verdict.h.
#include "tools/commands/load/verdict.h"

#include <fmt/format.h>

#include <cmath>
#include <utility>

#include "engine/base/counted.h"

namespace hayward::tools {
namespace {

std::uint64_t count_of(const PhaseResult& r, const std::string& detail) {
  return static_cast<std::uint64_t>(r.detail(detail));
}

// Warns if the load generator itself was the bottleneck. Then the figures do not describe the controller.
void warn_about_generator(const PhaseResult& r, std::vector<std::string>& warnings) {
  if (r.generator_was_busy())
    warnings.push_back(
        fmt::format("{}: the load generator was busy {:.0f} % of the time", r.name, 100 * r.cpu_share()));
  if (r.generator_was_late()) {
    warnings.push_back(fmt::format("{}: the load generator sent requests late, by {} (p99); the latencies are its own",
                                   r.name, load_duration_text(r.late.percentile_ns(99))));
  }
}

// `r` is the first rate after the highest one.
std::string why_no_higher_rate(const PhaseResult& r) {
  if (r.ok < r.sent) return "requests failed";
  if (r.generator_was_limit()) return "the load generator was the limit";
  if (r.rate_per_s() < 0.99 * r.offered_per_s) return fmt::format("only {:.0f}/s were answered", r.rate_per_s());
  if (!r.has_sustained_rate()) return "the brokers fell behind their schedule";
  return "it was " + load_duration_text(r.latency.percentile_ns(99));
}

void judge_sweep(const LoadOutcome& outcome, LoadVerdict& verdict) {
  const PhaseResult* next = nullptr;
  for (double earlier_per_s = 0; const PhaseResult& r : outcome.phases) {
    if (!r.is_of_sweep()) continue;
    if (r.rate_per_s() < std::exchange(earlier_per_s, r.rate_per_s()) / 2)
      verdict.warnings.push_back(r.name + ": far fewer heartbeats were answered than before, so something has stalled");
    if (r.is_flawless() && r.has_sustained_rate() && r.latency.percentile_ns(99) < outcome.p99_limit_ns) {
      if (next != nullptr) verdict.warnings.push_back(next->name + ": it missed the limit, unlike a higher rate");
      verdict.highest_rate = std::llround(r.offered_per_s);
      next = nullptr;
    } else if (next == nullptr) {
      next = &r;
    }
  }
  if (!verdict.highest_rate && next == nullptr) return;
  verdict.sweep =
      fmt::format("Highest rate with a p99 below {}: {}. {}", load_duration_text(outcome.p99_limit_ns),
                  verdict.highest_rate ? fmt::format("{}/s", *verdict.highest_rate) : "none",
                  next == nullptr ? "No higher rate was tried"
                                  : fmt::format("At {:.0f}/s, {}", next->offered_per_s, why_no_higher_rate(*next)));
}

std::string why_not_fenced_early(const PhaseResult& r) {
  const std::uint64_t crashed = count_of(r, "crashed");
  if (count_of(r, "probed") < crashed)
    return "it has not connected to the port; a firewall or NAT is in the way, or hayward.broker.crash.detection is "
           "off";
  return "its log says why, for example that no broker is left that could lead a partition";
}

std::string without_leader(std::uint64_t partitions) {
  return counted(partitions, "partition was", "partitions were") + " left without a leader";
}

void warn_about_kill(const PhaseResult& r, const ControllerIdentity& controller, std::vector<std::string>& warnings) {
  if (const std::uint64_t leaderless = count_of(r, "leaderless"); leaderless > 0) {
    warnings.push_back(
        fmt::format("{}: {}, because no living replica was in sync; the outage of such a partition "
                    "lasts until a broker returns",
                    r.name, without_leader(leaderless)));
  }
  const std::uint64_t crashed = count_of(r, "crashed"), early = count_of(r, "fenced_early");
  if (controller.implementation == "hayward" && early < crashed) {
    warnings.push_back(fmt::format("{}: Hayward waited for the session of {}: {}", r.name,
                                   counted(crashed - early, "crashed broker"), why_not_fenced_early(r)));
  }
}

std::string outage_sentence(const PhaseResult& r) {
  const bool ended = r.unanswered == 0 && !r.errors.contains("NOT_FENCED");
  return fmt::format("Outage: {}{} after {} {}. Of {} that lost the leader, {} got a new one",
                     ended ? "" : "more than ", load_duration_text(r.outage_ns()),
                     counted(count_of(r, "killed"), "broker"), count_of(r, "crashed") > 0 ? "crashed" : "fell silent",
                     counted(count_of(r, "led"), "partition"), count_of(r, "moved"));
}

std::string remains_sentence(const LoadOutcome& outcome) {
  const auto both = [](std::uint64_t brokers, std::uint64_t topics) {
    return counted(brokers, "model broker") + " and " + counted(topics, "topic");
  };
  if (outcome.removed) return "Removed " + both(outcome.removed->brokers, outcome.removed->topics);
  if (outcome.footprint.brokers.empty()) return {};
  return both(outcome.footprint.brokers.size(), outcome.footprint.created_topics()) + " stay in the cluster";
}

}  // namespace

LoadVerdict judge(const LoadOutcome& outcome) {
  LoadVerdict verdict{"warning", {}, outcome.cautions, {}, remains_sentence(outcome)};
  std::uint64_t leaderless = 0;
  for (const PhaseResult& r : outcome.phases) {
    if (!r.is_of_sweep()) warn_about_generator(r, verdict.warnings);
    if (!r.since_kill) continue;
    warn_about_kill(r, outcome.controller, verdict.warnings);
    verdict.outages.push_back(outage_sentence(r));
    leaderless = std::max(leaderless, count_of(r, "leaderless"));
  }
  if (outcome.problem.empty()) judge_sweep(outcome, verdict);
  const std::uint64_t fences = outcome.false_fences.value_or(0);
  const std::string fenced = "fenced a living broker " + (fences == 1 ? "once" : counted(fences, "time"));
  if (fences > 0) {
    verdict.warnings.push_back(
        "the controller " + fenced +
        ". Heartbeats came too late, or waited too long in the controller. Its session timeout must be well above the "
        "time between a broker's heartbeats (--heartbeat-interval, --rate)");
  }
  const std::string and_leaderless = leaderless > 0 ? ", and " + without_leader(leaderless) : "";
  if (!outcome.problem.empty() || !outcome.missed.empty()) {
    verdict.level = "failed";
    verdict.headline = "The test failed";
  } else if (failures(outcome) > 0) {
    verdict.headline = "Some requests failed" + (fences > 0 ? ", and the controller " + fenced : "") + and_leaderless;
  } else if (fences > 0) {
    verdict.headline = "The controller " + fenced + and_leaderless;
  } else if (leaderless > 0) {
    verdict.headline = without_leader(leaderless);
  } else if (!verdict.warnings.empty()) {
    verdict.headline = "Every request succeeded, but with " + counted(verdict.warnings.size(), "warning");
  } else {
    verdict.level = "good";
    verdict.headline = "Every request succeeded";
  }
  return verdict;
}

}  // namespace hayward::tools
