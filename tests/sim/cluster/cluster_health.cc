// Checks whether a ClusterWorld is healthy after the faults have ended (invariants V1 to V9).
// Owner: ClusterWorld.
#include <algorithm>
#include <memory>

#include "engine/core/image/image.h"
#include "engine/core/node/report.h"
#include "tests/sim/cluster/cluster_world.h"

namespace hayward::sim {

// Begins a period of some minutes without faults. In this time, the cluster must become healthy by itself, and stay
// healthy. Returns the length of the period in ms.
std::int64_t ClusterWorld::begin_time_without_faults() {
  constexpr std::int64_t minute_ms = 60'000;
  constexpr std::int64_t last_repair_ms = 20'000;
  constexpr std::int64_t last_check_ms = 5000;
  const std::int64_t length_ms = pick(2 * minute_ms, 30 * minute_ms);
  if (story_.is_told) story_.tell("no faults for " + std::to_string(length_ms / 1000) + " s");
  client_->rest_until(clock_.now_ns() + length_ms * ms);
  plan(last_repair_ms, [this] {
    end_io_uring_faults();
    expect_health(clock_.now_ns() + max_healing_ms * ms);
  });
  plan(length_ms - last_check_ms, [this] { expect_health(clock_.now_ns() + last_check_ms * ms / 2); });
  return length_ms;
}

// Repeats the check until the cluster is healthy. Reports an error if it is still not healthy at `until_ns`.
void ClusterWorld::expect_health(std::int64_t until_ns) {
  if (healing_) return;
  const auto why = why_not_healthy();
  if (why && clock_.now_ns() >= until_ns) return judge_.report(*why);
  if (why) return plan(100, [this, until_ns] { expect_health(until_ns); });
  count_health_checks();
}

// Counts only the rules that this cluster could have broken.
void ClusterWorld::count_health_checks() {
  story_.count("V1");
  story_.count("V3");
  if (machines_.size() > 1) story_.count("V4");
  if (!judge_.committed().partitions().empty()) story_.count("V5");
}

// Call this when the controller has allowed a broker to stop. The broker must not lead a partition any more, and the
// other active brokers must know this (invariant C19).
void ClusterWorld::check_shutdown(const ModelBroker& stopped) {
  const auto leads = [&](const BrokerView& view) {
    return std::ranges::any_of(view.partitions(),
                               [&](const auto& entry) { return entry.second.leader == stopped.id(); });
  };
  const BrokerView::Broker* known = judge_.committed().broker(stopped.id());
  if (known == nullptr || known->epoch != stopped.epoch()) return;
  story_.count("C19");
  const std::string who = "broker " + std::to_string(stopped.id().value);
  if (leads(judge_.committed())) judge_.report("C19: " + who + " has shut down, but leads a partition");
  // In two cases, the controller lets a broker stop without waiting for the other brokers, as in Kafka. First, if the
  // broker is fenced. Second, if there was a failover during its shutdown, because the new controller does not know up
  // to which offset the other brokers must read.
  if (!known->shutting_down || judge_.has_expired({stopped.id(), stopped.epoch()})) return;
  if (judge_.activated_ns() > shutdowns_[stopped.id()]) return;
  for (const auto& host : brokers_) {
    const ModelBroker& other = host->broker();
    const BrokerView::Broker* registered = judge_.committed().broker(other.id());
    const bool is_active = host->runs() && registered != nullptr && registered->may_join() &&
                           registered->epoch == other.epoch() && other.options().misbehaviour.offset_beyond == 0;
    const bool may_be_overdue = judge_.has_expired({other.id(), other.epoch()});  // Java would have fenced it (L13)
    if (is_active && !may_be_overdue && leads(other.view()))
      judge_.report("C19: " + who + " has shut down, but broker " + std::to_string(other.id().value) +
                    " still regards it as a leader");
  }
}

// Runs the healthy cluster for some more seconds without faults. It must stay healthy.
std::optional<std::string> ClusterWorld::check_that_cluster_stays_healthy() {
  const std::int64_t begun_ns = clock_.now_ns();
  const std::int64_t end_ns = begun_ns + 3000 * ms;
  const std::uint64_t acknowledged = client_->acknowledged();
  std::optional<std::string> untidy = find_leaked_resource();
  while (clock_.now_ns() < end_ns) {
    run_for(50);
    if (has_failed()) return judge_.violation();
    if (untidy) untidy = find_leaked_resource();
  }
  if (untidy) return untidy;
  if (judge_.vote_requested_ns() > begun_ns)
    return "V9: a controller starts an election, although the cluster is healthy";
  for (const auto& machine : machines_) {
    if (!machine->serves()) return "V1: " + text(machine->id()) + " ends, although the cluster is healthy";
    if (machine->node().report({{clock_.now_ns()}, clock_.wall_ms()}).voter_change_pending)
      return "V6: a change of the voters does not end";
  }
  if (client_->last_unanswered_ns() >= begun_ns || (workload_ && workload_->last_unanswered_ns() >= begun_ns))
    return "V2: a request got no response, although the cluster was healthy";
  count_health_checks();
  if (client_->acknowledged() > acknowledged) story_.count("V2");
  if (judge_.voters_have_changed()) story_.count("V6");
  if (network_.late_messages > 0) story_.count("V8");
  if (setting_.voters > 1) story_.count("V9");
  return std::nullopt;
}

// L14: whatever the faults were, they must not have left the detection of crashes blind. CrashWorld checks whether the
// decision is the right one.
std::optional<std::string> ClusterWorld::check_that_a_crash_is_noticed() {
  if (options_.combined_nodes) return std::nullopt;  // their brokers do not crash alone; CrashWorld kills whole nodes
  if (machines_.front()->config().crash_detection == core::CrashDetection::off) return std::nullopt;
  const auto is_watching = [this] {
    const Machine* leader = active_controller();
    return leader != nullptr && leader->node().report({{clock_.now_ns()}, clock_.wall_ms()}).unwatched_brokers.empty();
  };
  for (const std::int64_t end_ns = clock_.now_ns() + max_healing_ms * ms; !is_watching(); run_for(100)) {
    if (has_failed()) return judge_.violation();
    if (clock_.now_ns() >= end_ns) return "L14: the active controller has no watch connection to a broker";
  }
  BrokerHost& victim = *brokers_[brokers_.front().get() == dead_ ? 1 : 0];
  const BrokerView::Broker* known = judge_.committed().broker(victim.broker().id());
  if (!victim.runs() || known == nullptr || !known->may_join()) return std::nullopt;  // an administrator has removed it
  if (story_.is_told) story_.tell("broker " + std::to_string(victim.broker().id().value) + " is killed");
  const auto has_decided = std::make_shared<bool>(false);
  judge_.decides = [has_decided, id = victim.broker().id()](const core::BrokerIncarnation& broker, Judge::Verdict) {
    if (broker.id == id) *has_decided = true;
  };
  victim.kill();
  for (const std::int64_t end_ns = clock_.now_ns() + 1000 * ms; !*has_decided; run_for(10)) {
    if (has_failed()) return judge_.violation();
    if (clock_.now_ns() >= end_ns) return "L14: after the faults, a crash is not noticed within a second";
  }
  story_.count("L14");
  return std::nullopt;
}

// Describes a resource that a controller should have released. Returns nullopt if there is none. The resource may still
// be in use at this moment, so the caller must repeat the check.
std::optional<std::string> ClusterWorld::find_leaked_resource() const {
  for (const auto& machine : machines_) {
    if (network_.count_half_closed(static_cast<Host>(machine->id())) > 0)
      return "V8: " + text(machine->id()) + " does not close a connection that its client has closed";
    for (SimPort* port : machine->ports()) {
      if (port->buffers_in_use() > 0) return "V8: " + text(machine->id()) + " keeps a receive buffer";
    }
    if (machine->unhandled_request_bytes() > 0)
      return "V8: " + text(machine->id()) + " keeps the input of closed connections";
  }
  return std::nullopt;
}

std::optional<std::string> ClusterWorld::why_not_healthy() const {
  const Machine* leader = nullptr;
  if (auto why = why_controllers_differ(leader)) return why;
  if (auto why = why_brokers_are_not_served()) return why;
  const std::uint64_t hash = leader->node().image().hash();
  for (const auto& machine : machines_) {
    if (machine->node().image().hash() != hash)
      return "C13: the metadata of " + text(machine->id()) + " differ from those of " + text(leader->id());
  }
  return std::nullopt;
}

std::optional<std::string> ClusterWorld::why_controllers_differ(const Machine*& leader) const {
  for (const auto& machine : machines_) {
    if (!machine->serves()) return "V1: " + text(machine->id()) + " does not run";
    if (machine->node().view().active) leader = machine.get();
  }
  if (leader == nullptr) return "V1: there is no active controller";
  const core::NodeView known = leader->node().view();
  if (known.high_watermark != known.log_end) return "V4: the log of the leader is not committed";
  for (const auto& machine : machines_) {
    const core::NodeView view = machine->node().view();
    if (view.leader != known.leader || view.epoch != known.epoch)
      return "V1: " + text(machine->id()) + " does not follow " + text(leader->id());
    if (view.image_has_work || machine->node().image().last_offset() != leader->node().image().last_offset())
      return "V4: " + text(machine->id()) + " lags behind the leader";
    // A slow sync can outlast its fault, and can then still make a leader hand over.
    constexpr std::int64_t slow_write_ms = 90;
    if (machine->node().report({{clock_.now_ns()}, clock_.wall_ms()}).open_write_ms > slow_write_ms)
      return "V4: a write of " + text(machine->id()) + " does not end";
  }
  return std::nullopt;
}

std::optional<std::string> ClusterWorld::why_brokers_are_not_served() const {
  const BrokerView& committed = judge_.committed();
  for (const auto& host : brokers_) {
    const ModelBroker& broker = host->broker();
    const std::string who = "broker " + std::to_string(broker.id().value);
    const BrokerView::Broker* known = committed.broker(broker.id());
    if (host.get() == dead_) {
      if (known != nullptr && !known->fenced) return "L2: " + who + " is dead, but not fenced";
      continue;
    }
    const bool served = broker.state() == ModelBroker::State::running && broker.reported_unfenced();
    if (!served || known == nullptr || known->fenced || known->epoch != broker.epoch())
      return "V3: " + who + " is alive, but fenced";
  }
  if (committed.has_needlessly_offline_partition()) return "V5: a partition with a live ISR member has no leader";
  return std::nullopt;
}

}  // namespace hayward::sim
