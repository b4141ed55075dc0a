// See harmless_judge.h.
#include "tests/sim/cluster/harmless/harmless_judge.h"

#include <algorithm>
#include <variant>

#include "engine/core/node/problems.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {

void HarmlessJudge::report(const std::string& violation) {
  if (violation_) return;
  violation_ = violation;
  story_.tell("VIOLATION: " + violation);
}

bool HarmlessJudge::is_voter(const Machine& machine) const {
  return std::ranges::find(voters_, machine.id()) != voters_.end();
}

void HarmlessJudge::before(Machine&, const core::Event&) { meter_.begin_step(); }

void HarmlessJudge::after(Machine& machine, const core::Event* event, const core::Effects& effects) {
  const std::int64_t work_ns = event != nullptr && has_begun_ ? meter_.end_step(effects) : 0;
  if (!is_voter(machine)) return;
  Seen& seen = seen_[machine.id()];
  if (work_ns > 0) take_time(machine, seen, work_ns);
  for (const core::Effect& effect : effects) {
    const auto* append = std::get_if<core::Append>(&effect);
    if (append == nullptr) continue;
    seen.batches.erase(seen.batches.lower_bound(append->batch->base), seen.batches.end());
    seen.batches[append->batch->base] = append->batch;
  }
  const core::NodeView view = machine.node().view();
  check_election(machine, view);
  if (view.active) follow_commits(seen, view.high_watermark);
}

void HarmlessJudge::take_time(Machine& machine, Seen& seen, std::int64_t work_ns) {
  seen.busy_until_ns = std::max(seen.busy_until_ns, clock_.now_ns()) + work_ns;
  machine.pause_shard(0, seen.busy_until_ns);
  story_.count("step of 10 ms or more");
  if (story_.is_told && work_ns >= 30 * ms)
    story_.tell("a step of " + text(machine.id()) + " takes " + std::to_string(work_ns / ms) + " ms");
}

// An election may need several epochs, so only the first one needs an excuse.
void HarmlessJudge::check_election(const Machine& machine, const core::NodeView& view) {
  const Id replaced = view.epoch > epoch_ ? std::exchange(leader_, 0) : 0;
  epoch_ = std::max(epoch_, view.epoch);
  if (view.active && view.epoch == epoch_) leader_ = machine.id();
  if (replaced == 0 || !has_begun_) return;
  excuses.has_elected = true;
  if (replaced == excuses.restarted_controller) {
    story_.count("excused: election after the orderly stop of the leader");
  } else if (machine.config().fast_failover && excuses.looks_dead(replaced, voters_)) {
    story_.count("excused: election as the price of fast failover");
  } else {
    report("H2: " + text(machine.id()) + " begins epoch " + std::to_string(epoch_.value) + ", although " +
           text(replaced) + " could go on leading" + (machine.config().fast_failover ? "" : " (no fast failover)"));
  }
}

void HarmlessJudge::follow_commits(const Seen& seen, Offset high_watermark) {
  for (auto at = seen.batches.upper_bound(committed_.offset());
       at != seen.batches.end() && at->second->last < high_watermark; ++at) {
    const std::uint64_t changes = committed_.changes();
    committed_.apply(at->second->bytes);
    if (committed_.changes() == changes) continue;
    check_partitions();
    check_fences();
  }
}

void HarmlessJudge::check_fences() {
  for (const auto& [id, broker] : committed_.brokers()) {
    if (!broker.fenced) unfenced_.insert(id);
    if (!broker.fenced || unfenced_.erase(id) == 0 || !has_begun_ || id == excuses.restarted_broker) continue;
    return report("H1: the living broker " + std::to_string(id.value) + " is fenced");
  }
}

void HarmlessJudge::check_partitions() {
  for (const auto& [key, partition] : committed_.partitions()) {
    if (partition.leader != no_node || partition.replicas.size() == 1) continue;
    std::string replicas;
    for (const NodeId replica : partition.replicas) replicas += " " + std::to_string(replica.value);
    return report("H3: a partition has no leader; its replicas are" + replicas);
  }
}

// A voter may say that it has no leader while it or the leader changes. Every other problem is a false alarm.
void HarmlessJudge::check_status(const Machine& machine) {
  core::Report status = machine.node().report({{clock_.now_ns()}, clock_.wall_ms()});
  const bool may_miss_leader =
      excuses.has_elected || leader_ == excuses.restarted_controller || machine.id() == excuses.restarted_controller;
  if (may_miss_leader) status.has_recent_leader = true;
  for (const std::string& problem : core::quorum_problems(status))
    check_alarm("the status of " + text(machine.id()), problem);
  if ((status.brokers_ahead > 0 && clock_.now_ns() > excuses.client_ahead_until_ns) || !status.history_conflict.empty())
    report("H4: the metrics of " + text(machine.id()) + " show lost metadata or two histories");
}

void HarmlessJudge::line(Machine& machine, core::LogLevel level, const std::string& line) {
  if (story_.is_told && has_begun_) story_.tell(text(machine.id()) + " says: " + line);
  if (line.contains("has not applied new metadata")) check_alarm("the log of " + text(machine.id()), line);
  if (level == core::LogLevel::error && is_voter(machine)) check_alarm("the log of " + text(machine.id()), line);
}

// A client that keeps fetching beyond the log's end looks exactly like a broker that is ahead. The controller may
// report it, but one such client is no reason for a recovery.
void HarmlessJudge::check_alarm(const std::string& where, const std::string& alarm) {
  if (clock_.now_ns() <= excuses.client_ahead_until_ns && alarm.starts_with("broker ahead:"))
    return story_.count("excused: status or log names a client that keeps fetching beyond the end");
  report("H4: " + where + " says: " + alarm);
}

}  // namespace hayward::sim
