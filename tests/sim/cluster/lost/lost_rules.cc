// See lost_world.h. This file has the rules, and the cases in which no controller can know better.
#include <algorithm>
#include <array>

#include "engine/core/node/report.h"
#include "tests/sim/cluster/lost/lost_world.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

// An election, and the 10 s in which a new leader waits for all brokers.
constexpr std::int64_t alarm_limit_ms = 18'000;
// Before it first hears of a broker, a new leader writes its first batch, the registrations and a few no-ops.
constexpr std::int64_t first_records_of_a_leader = 12;

constexpr std::array<std::string_view, 6> lost_cases = {
    "empty disk", "old disk", "one recovered voter", "alarm of a leader", "alarm of an empty voter", "no alarm needed"};

std::string broker_name(const JavaObserver& broker) { return "broker " + std::to_string(broker.id().value); }

}  // namespace

void LostWorld::report(const std::string& violation) {
  if (violation_) return;
  story_.tell("VIOLATION: " + violation);
  violation_ = violation;
}

void LostWorld::recovered(Machine& machine, const core::LogState& /*state*/, const std::vector<Buffer>& batches) {
  History& log = logs_[static_cast<Host>(machine.id())];
  log.clear();
  for (const Buffer& batch : batches) log.push_back(mark_of(batch));
}

void LostWorld::after(Machine& machine, const core::Event* /*event*/, const core::Effects& effects) {
  History& log = logs_[static_cast<Host>(machine.id())];
  for (const core::Effect& effect : effects) {
    const auto* append = std::get_if<core::Append>(&effect);
    if (append == nullptr) continue;
    while (!log.empty() && log.back().end > append->batch->base) log.pop_back();
    log.push_back(mark_of(append->batch->bytes));
  }
}

void LostWorld::line(Machine& machine, core::LogLevel /*level*/, const std::string& said) {
  if (story_.is_told) story_.tell(text(machine.id()) + ": " + said);
  if (!has_lost_disks_ && (said.starts_with("lost metadata") || said.starts_with("broker ahead")))
    report("G3: " + text(machine.id()) + " raises a false alarm: " + said);
}

bool LostWorld::continues(Host controller, const History& copy) const {
  const History& log = logs_.at(controller);
  return copy.size() <= log.size() && std::equal(copy.begin(), copy.end(), log.begin());
}

// A fetch has only the epoch and the offset of the broker's last record, and the epoch that the broker knows.
std::optional<std::string> LostWorld::why_nobody_can_know(const JavaObserver& broker, Host controller,
                                                          JavaObserver::Harm harm) const {
  const History& log = logs_.at(controller);
  if (!has_lost_disks_) return std::nullopt;
  if (harm == JavaObserver::Harm::cut) {
    const bool may_be_uncommitted = !broker.shows_high_watermark() && broker.copy().back().epoch < broker.epoch();
    if (may_be_uncommitted) return "a broker sends no high watermark, and its records are of an earlier epoch";
    return std::nullopt;
  }
  if (continues(controller, broker.copy())) return "a broker knows the leader of an epoch, but none of its records";
  const BatchMark last = broker.copy().back();
  const auto there = std::ranges::lower_bound(log, last.end, {}, &BatchMark::end);
  if (there == log.end() || there->epoch != last.epoch) return std::nullopt;
  const auto first = std::ranges::find(log, last.epoch, &BatchMark::epoch);
  if (last.end.value - first->end.value <= first_records_of_a_leader)
    return "a leader reuses an epoch, and passes a broker's offset with its first records";
  if (were_stopped_.contains(broker.id())) return "a leader reuses an epoch, and passes the offset of a stopped broker";
  const auto agrees = [&](const auto& other) { return continues(controller, other->copy()); };
  if (std::ranges::any_of(observers_, agrees)) return "a leader reuses an epoch, and serves other brokers";
  return std::nullopt;
}

void LostWorld::judge_harm(const JavaObserver& broker, Host controller, JavaObserver::Harm harm) {
  const std::string what = broker.describe(harm, controller);
  const auto excuse = why_nobody_can_know(broker, controller, harm);
  if (!excuse) return report("G1: " + what);
  story_.tell(what + ": " + *excuse);
  story_.count("not guarded: " + *excuse);
  alarm_may_last_until_ns_ = clock_.now_ns() + 10'000 * ms;
}

void LostWorld::check_alarm() {
  for (const auto& broker : observers_) broker->start();
  run_for(alarm_limit_ms);
  std::string_view seen = "no alarm needed";
  for (int poll = 0; poll < 50 && !violation_; ++poll) {
    const Machine* leader = active_controller();
    bool has_alarm = false, has_conflict = false;
    for (const auto& voter : machines_) {
      const core::Report status = voter->node().report({{clock_.now_ns()}, clock_.wall_ms()});
      has_alarm = has_alarm || status.brokers_ahead > 0;
      has_conflict = has_conflict || !status.history_conflict.empty();
    }
    const auto is_ahead = [&](const auto& broker) {
      return broker->runs() && (leader == nullptr || !continues(static_cast<Host>(leader->id()), broker->copy()));
    };
    const bool has_cause = std::ranges::any_of(observers_, is_ahead);
    if (has_cause && !has_alarm && !(has_conflict && leader == nullptr))
      report("G2: a broker has records that no leader has, and there is no alarm");
    if (!has_cause && has_alarm && clock_.now_ns() > alarm_may_last_until_ns_)
      report("G3: there is an alarm, but no running broker is ahead");
    if (has_alarm) seen = leader != nullptr ? "alarm of a leader" : "alarm of an empty voter";
    run_for(200);
  }
  story_.count(seen);
}

void LostWorld::check_that_brokers_follow() {
  run_for(alarm_limit_ms);
  const Machine* leader = active_controller();
  if (leader == nullptr) return report("G3: a voter has all records, but there is no leader");
  const auto host = static_cast<Host>(leader->id());
  for (const auto& broker : observers_) {
    if (broker->runs() && (!continues(host, broker->copy()) || broker->copy().size() + 2 < logs_.at(host).size()))
      report("G3: " + broker_name(*broker) + " does not follow the leader");
  }
  for (const auto& voter : machines_) {
    const core::Report status = voter->node().report({{clock_.now_ns()}, clock_.wall_ms()});
    if (status.brokers_ahead > 0 || !status.history_conflict.empty())
      report("G3: " + text(voter->id()) + " has an alarm, although nothing is lost");
  }
}

std::string lost_disks_table(const Tally& tally) {
  std::string table = "| case | times |\n|---|--:|\n";
  for (const auto& [what, times] : tally) table += "| " + what + " | " + std::to_string(times) + " |\n";
  return table;
}

std::uint64_t lost_disks_in(const Tally& tally) {
  std::uint64_t disks = 0;
  for (const auto& [what, times] : tally) disks += what.ends_with(" disk") ? times : 0;
  return disks;
}

std::vector<std::string> cases_that_never_occurred(const Tally& tally) {
  std::vector<std::string> missing;
  for (const std::string_view what : lost_cases) {
    if (!tally.contains(what)) missing.emplace_back(what);
  }
  return missing;
}

}  // namespace hayward::sim
