// See procedure_world.h. This file follows the logs, and has the rules.
#include <algorithm>

#include "engine/core/node/report.h"
#include "tests/sim/cluster/procedures/procedure_world.h"

namespace hayward::sim {
namespace {

// The longest faults end after 11 s, and an alarm about a stopped broker after 10 s.
constexpr std::int64_t longest_wait_ms = 60'000;
constexpr std::int64_t poll_interval_ms = 250;

}  // namespace

void ProcedureWorld::report(const std::string& violation) {
  if (violation_) return;
  story_.tell("VIOLATION: " + violation);
  violation_ = violation;
}

void ProcedureWorld::recovered(Machine& machine, const core::LogState& /*state*/, const std::vector<Buffer>& batches) {
  auto& log = logs_[static_cast<Host>(machine.id())];
  log.clear();
  for (const Buffer& batch : batches) log[mark_of(batch).end] = mark_of(batch);
}

void ProcedureWorld::after(Machine& machine, const core::Event* /*event*/, const core::Effects& effects) {
  auto& log = logs_[static_cast<Host>(machine.id())];
  for (const core::Effect& effect : effects) {
    if (const auto* cut = std::get_if<core::Truncate>(&effect)) log.erase(log.upper_bound(cut->end), log.end());
    if (const auto* append = std::get_if<core::Append>(&effect))
      log[mark_of(append->batch->bytes).end] = mark_of(append->batch->bytes);
  }
  const core::NodeView view = machine.node().view();
  if (!log.empty() && log.rbegin()->first != view.log_end) log.clear();  // a snapshot has replaced the log
  if (view.leader.value != machine.id() || view.high_watermark <= committed_end()) return;
  if (!committed_.empty() && !continues(static_cast<Host>(machine.id()), committed_))
    return report("G5: " + text(machine.id()) + " leads without a committed record");
  for (auto at = log.upper_bound(committed_end()); at != log.end() && at->first <= view.high_watermark; ++at)
    committed_.push_back(at->second);
}

void ProcedureWorld::line(Machine& machine, core::LogLevel /*level*/, const std::string& said) {
  if (story_.is_told) story_.tell(text(machine.id()) + ": " + said);
  const bool is_alarm = said.starts_with("lost metadata") || said.starts_with("broker ahead");
  if ((is_alarm && !brokers_are_foreign_) || said.starts_with("two histories"))
    report("G4: " + text(machine.id()) + " raises a false alarm: " + said);
}

// Below the batches that are known of a log, it has a snapshot of committed records.
bool ProcedureWorld::continues(Host controller, const History& copy) const {
  if (copy.empty()) return true;
  const auto& log = logs_.at(controller);
  const auto there = log.find(copy.back().end);
  if (there != log.end()) return there->second == copy.back();
  const bool is_in_snapshot = log.empty() || copy.back().end < log.begin()->first;
  return is_in_snapshot && std::ranges::find(committed_, copy.back()) != committed_.end();
}

History ProcedureWorld::uncommitted_tail(Host controller, const History& copy) {
  const Machine& leader = *machines_.at(controller - 1);
  if (!leader.is_java || !leader.serves() || leader.node().view().leader.value != leader.id()) return {};
  const auto& log = logs_.at(controller);
  if (copy.empty() || !log.contains(copy.back().end) || !continues(controller, copy)) return {};
  History tail;
  for (auto at = log.upper_bound(copy.back().end); at != log.end(); ++at) tail.push_back(at->second);
  if (!tail.empty() && tail.back().end > committed_end()) story_.count("uncommitted records for a broker");
  return tail;
}

core::Report ProcedureWorld::report_of(const Machine& controller) const {
  return controller.node().report({{clock_.now_ns()}, clock_.wall_ms()});
}

std::string ProcedureWorld::what_is_amiss(Offset end) const {
  if (active_controller() == nullptr) return "there is no leader";
  if (committed_end() < end) return "the log does not grow";
  for (const auto& controller : machines_) {
    if (!controller->exists()) continue;
    if (!controller->serves() || controller->node().view().high_watermark < end)
      return text(controller->id()) + " does not catch up";
    const core::Report status = report_of(*controller);
    if (status.brokers_ahead > 0 || !status.history_conflict.empty()) return text(controller->id()) + " has an alarm";
  }
  for (const auto& broker : observers_) {
    const History& copy = broker->copy();
    const bool is_current = !copy.empty() && copy.back().end >= end && copy.size() <= committed_.size() &&
                            std::equal(copy.begin(), copy.end(), committed_.begin());
    if (broker->runs() && !is_current) return "broker " + std::to_string(broker->id().value) + " does not catch up";
  }
  return "";
}

void ProcedureWorld::await(const std::function<std::string()>& obstacle) {
  std::string last = obstacle();
  for (std::int64_t waited_ms = 0; !last.empty() && !violation_; waited_ms += poll_interval_ms) {
    if (waited_ms > longest_wait_ms) return report("G4: " + last);
    run_for(poll_interval_ms);
    last = obstacle();
  }
}

void ProcedureWorld::settle() {
  while (!plan_.empty()) run_plan_now();
  run_for(6000);  // a pause cannot be ended
  const Offset end{committed_end().value + 1};
  await([&] { return what_is_amiss(end); });
}

std::uint64_t procedures_in(const Tally& tally) {
  std::uint64_t times = 0;
  for (const auto& procedure : ProcedureWorld::procedures()) {
    if (const auto at = tally.find(procedure.name); at != tally.end()) times += at->second;
  }
  return times;
}

std::vector<std::string> procedures_that_never_occurred(const Tally& tally) {
  std::vector<std::string> cases{"wrong port", "uncommitted records for a broker"};
  for (const auto& procedure : ProcedureWorld::procedures()) cases.emplace_back(procedure.name);
  std::erase_if(cases, [&](const std::string& each) { return tally.contains(each); });
  return cases;
}

}  // namespace hayward::sim
