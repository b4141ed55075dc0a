// See crash_world.h. This file disturbs the cluster, crashes brokers, and says what the controller must then do.
#include <algorithm>
#include <array>
#include <string_view>

#include "tests/sim/cluster/crashes/crash_world.h"

namespace hayward::sim {
namespace {

constexpr std::string_view rolled = "controllers are rolled, and get new addresses";
constexpr std::string_view rolled_blindly = "controllers are rolled while the ports of the brokers are closed";
constexpr std::string_view leader_lost = "the machine of the active controller dies";
constexpr std::string_view beside_late = "a broker ends while another one has not found the new leader";
constexpr std::string_view topic_beside_late = "a topic is created while a broker has not found the new leader";
constexpr std::string_view second_failover = "the leader changes again after a late broker has missed a change";
constexpr std::string_view late_holds_up = "a changed partition waits for the late broker";
constexpr std::string_view late_is_harmless = "no changed partition waits for the late broker";
constexpr std::string_view frozen = "a broker freezes near a failover";
constexpr std::string_view killed_behind_proxy = "a broker is killed behind a proxy near a failover";
constexpr std::string_view dead_keeps_lease = "L16: a dead or frozen broker keeps its lease for more than a session";
constexpr std::string_view rebooted = "a broker's machine reboots, and leaves its connections open";
constexpr std::string_view firewalled = "a firewall resets the links of a broker";
constexpr std::string_view unplugged_briefly = "a broker is unplugged for a second";
constexpr std::string_view sidecar_restarts = "the sidecar proxy of a broker restarts";
constexpr std::string_view port_proxy_restarts = "a proxy before the port of a broker restarts";
constexpr std::string_view late_proxy_restarts = "a proxy restarts while its broker has not found the new leader";
constexpr std::string_view switched = "the mode changes";
// In the order of CrashWorld::Death.
constexpr std::array<std::string_view, 4> deaths = {
    "brokers are killed", "brokers are killed, and their addresses vanish",
    "brokers are killed with the active controller", "the machines of brokers die"};
constexpr std::string_view combined_follower = "a combined node is killed";
constexpr std::string_view combined_leader = "a combined node is killed while it leads";
constexpr std::string_view vanishes_before_election = "the addresses of killed brokers vanish before the election";
constexpr std::string_view fenced_early = "early fence";
constexpr std::string_view only_observed = "observed fence";
constexpr std::string_view last_in_sync = "obstacle: the last replica in sync";
constexpr std::string_view unclean_election = "obstacle: unclean elections and a replica out of sync";
constexpr std::string_view without_witness = "obstacle: no witness";
constexpr std::string_view harmless_unclean = "no obstacle: unclean elections, but all replicas in sync";
constexpr std::string_view harmless_lag = "no obstacle: a replica out of sync, but no unclean elections";

// A JVM keeps an address for 30 s, and a connection that began in this time hangs longer.
constexpr std::int64_t longest_stale_address_ms = 40'000;

}  // namespace

// --- what must fence no living broker

void CrashWorld::disturb() {
  using enum core::CrashDetection;
  switch (prng_.below(10)) {
    case 0: return roll_without_watch_connections();
    case 1: wait_until_probes_count(); return roll_controllers();
    case 2: return lose_machine_of_leader();
    case 3: return reboot_broker();
    case 4: {
      happens(firewalled);
      const BrokerHost& host = any_living_broker();
      reset_and_refuse(host, pick(1, 5000));
      return run_for(session_ms);
    }
    case 5: {
      happens(unplugged_briefly);
      const Host host = any_living_broker().host();
      set_plugged(host, false);
      run_for(pick(1, 1000));
      set_plugged(host, true);
      return run_for(3000);
    }
    case 6: return change_beside_late_broker();
    case 7: return end_broker_near_failover();
    case 8: return restart_proxy();
    default:
      happens(switched);
      switch_to(off);
      run_until(1000, [this] { return why_not_whole(); });
      switch_to(std::array{refused, silent, silent, observe}[prng_.below(4)]);
  }
}

// The episode before this one has changed partitions. The standbys learn within a heartbeat and a second that all know
// it.
void CrashWorld::wait_until_probes_count() { run_for(3500); }

// A failover begins a new session. After a silent leader, the fetch timeout does not count in it.
void CrashWorld::expect_fence(NodeId broker, std::int64_t by_ns, std::string_view violation) {
  constexpr std::int64_t margin_ms = 700;  // a waiting fetch ends within 500 ms
  for (; unfenced_.contains(broker) && !has_failed(); run_for(100)) {
    const std::int64_t due_ns = std::max(by_ns, failover_ns_ + (session_ms + core::default_fetch_timeout_ms) * ms);
    if (clock_.now_ns() > due_ns + margin_ms * ms) judge_.report(std::string(violation));
  }
}

void CrashWorld::give_new_address(const Machine& controller) {
  for (const auto& broker : brokers_) {
    if (prng_.chance(1, 3)) continue;
    const std::int64_t length_ms = pick(1000, longest_stale_address_ms);
    keep_stale_address(*broker, controller, length_ms);
    calm_ns_ = std::max(calm_ns_, clock_.now_ns() + length_ms * ms);
  }
}

// Like a StatefulSet: the highest id first, and the next one a moment after the last one is ready.
void CrashWorld::roll_controllers() {
  happens(rolled);
  for (auto voter = machines_.rbegin(); voter != machines_.rend() && !has_failed(); ++voter) {
    Machine& machine = **voter;
    machine.stop();
    run_until(6000,
              [&] { return machine.exists() ? std::optional<std::string>("a voter does not stop") : std::nullopt; });
    if (has_failed()) return;
    give_new_address(machine);
    run_for(pick(500, 2000));
    machine.start({});
    run_for(pick(1500, 3000));
  }
}

// A broker that dies meanwhile looks like one with a stale address, but the wait for it must end.
void CrashWorld::roll_without_watch_connections() {
  happens(rolled_blindly);
  const auto set_firewall = [this](void (SimNetwork::*rule)(Host, Host)) {
    for (const Host voter : controller_hosts()) {
      for (const auto& broker : brokers_) (network_.*rule)(voter, broker->host());
    }
  };
  set_firewall(&SimNetwork::refuse);
  // No probe gets through, so a late broker is fenced as under Java.
  for (const auto& broker : brokers_) may_be_fenced_.insert(broker->broker().id());
  roll_controllers();
  BrokerHost& victim = any_living_broker();
  victim.kill();
  expect_fence(victim.broker().id(), clock_.now_ns() + session_ms * ms, dead_keeps_lease);
  set_firewall(&SimNetwork::admit);
  victim.start();
}

void CrashWorld::lose_machine_of_leader() {
  wait_until_probes_count();
  happens(leader_lost);
  Machine& leader = *active_controller();
  const auto host = static_cast<Host>(leader.id());
  set_plugged(host, false);
  network_.forget_connections(host);
  leader.end(Machine::Loss::power);
  run_for(pick(5000, 25'000));
  set_plugged(host, true);
  leader.start({});
}

void CrashWorld::keep_from_controllers(const BrokerHost& broker) {
  calm_ns_ = clock_.now_ns() + longest_stale_address_ms * ms;
  for (const auto& voter : machines_) keep_stale_address(broker, *voter, longest_stale_address_ms);
  for (const Host voter : controller_hosts()) network_.reset(broker.host(), voter);
  run_for(1000);  // the watch connections are open again
}

void CrashWorld::restart_leader() {
  Machine* leader = active_controller();
  if (leader == nullptr) return;
  leader->end(Machine::Loss::process);
  plan(1000, [leader] { leader->start({}); });
}

// Java's controller fences the late broker in any case. This one must do so when a partition waits for it (L15).
void CrashWorld::change_beside_late_broker() {
  BrokerHost& late = any_living_broker();
  BrokerHost& victim = any_living_broker();
  const NodeId late_id = late.broker().id(), victim_id = victim.broker().id();
  wait_until_probes_count();
  happens(&late == &victim ? topic_beside_late : beside_late);
  keep_from_controllers(late);
  restart_leader();
  run_for(pick(5000, 12'000));

  may_be_fenced_.insert({late_id, victim_id});
  const auto before = judge_.committed().partitions();
  if (&late == &victim) {
    create_topic(allows_unclean_.size() + 1);
  } else {
    if (prng_.chance(1, 2)) victim.kill();
    else victim.broker().begin_shutdown(clock_.now_ns() / ms);
    run_until(session_ms + 1000, [&]() -> std::optional<std::string> {
      return judge_.committed().broker(victim_id)->may_join() ? std::optional("a broker does not leave") : std::nullopt;
    });
  }
  const bool was_unfenced = unfenced_.contains(late_id);
  bool holds_up = false;
  for (const auto& [key, partition] : judge_.committed().partitions()) {
    const auto old = before.find(key);
    if (std::ranges::count(partition.isr, late_id) == 0) continue;
    const bool is_new = old == before.end(), leads = partition.leader == late_id;
    // Unlike a real leader, a model broker adds a replica to the ISR although it has not fetched.
    if (is_new && !leads && partition.partition_epoch > PartitionEpoch{0}) continue;
    holds_up =
        holds_up || is_new || partition.leader != old->second.leader || (leads && partition.isr != old->second.isr);
    if (!is_new && leads && old->second.leader != late_id && partition.isr.size() > 1)
      judge_.report("L15: the late broker is elected, although another one could lead");
  }
  if (holds_up) {
    story_.count(late_holds_up);
    if (prng_.chance(1, 2)) {
      happens(second_failover);
      restart_leader();
      run_for(3000);
    }
    expect_fence(late_id, clock_.now_ns(), "L15: a partition waits for a late broker");
  } else {
    story_.count(late_is_harmless);
    run_for(session_ms);
    if (was_unfenced && !unfenced_.contains(late_id)) judge_.report("L13: a late broker is fenced for nothing");
  }
  if (&late == &victim) return;
  victim.kill();
  victim.start();
}

// In each case, the watch connection stays open. The broker ends shortly before the failover, or while the new leader
// waits for it.
void CrashWorld::end_broker_near_failover() {
  BrokerHost& victim = any_living_broker();
  const bool freezes = prng_.chance(1, 2), ends_first = prng_.chance(1, 2);
  wait_until_probes_count();
  happens(freezes ? frozen : killed_behind_proxy);
  if (!freezes) victim.set_front(BrokerHost::Front::proxy);
  if (!ends_first) {
    keep_from_controllers(victim);
    restart_leader();
    run_for(pick(3000, 25'000));
  }
  may_be_fenced_.insert(victim.broker().id());
  freezes ? victim.freeze() : victim.kill();
  const std::int64_t by_ns = clock_.now_ns() + session_ms * ms;
  if (ends_first) {
    run_for(pick(0, 5000));
    Machine* leader = active_controller();
    if (leader != nullptr && prng_.chance(1, 2)) leader->pause_until(clock_.now_ns() + pick(800, 2000) * ms);
    else restart_leader();
  }
  const auto start_again = [&victim] {
    victim.kill();
    victim.start();
  };
  // The fetches of a new process must not keep the old one unfenced.
  const bool returns_early = prng_.chance(1, 3);
  if (returns_early) start_again();
  expect_fence(victim.broker().id(), by_ns, dead_keeps_lease);
  if (!returns_early) start_again();
  victim.set_front(BrokerHost::Front::nothing);
}

void CrashWorld::reboot_broker() {
  happens(rebooted);
  BrokerHost& host = any_living_broker();
  may_be_fenced_.insert(host.broker().id());
  kill({&host}, Death::machine);
  run_for(pick(1000, 12'000));
  set_plugged(host.host(), true);
  host.start();
}

void CrashWorld::restart_proxy() {
  using Path = BrokerHost::Path;
  BrokerHost& host = any_living_broker();
  const Path path =
      std::array{Path::sidecar, Path::proxy_before_port, Path::proxy_with_kafkas_buffer_before_port}[prng_.below(3)];
  happens(path == Path::sidecar ? sidecar_restarts : port_proxy_restarts);
  host.set_path(path);
  wait_until_probes_count();
  // If the voter of a combined node has just ended, a closed port is taken for the end of that node.
  const Machine* leader = active_controller();
  if (path != Path::sidecar && leader != nullptr && leader->id() != host.broker().id().value && prng_.chance(2, 3)) {
    happens(late_proxy_restarts);
    keep_from_controllers(host);
    restart_leader();
    run_for(pick(0, 4000));
  }
  const std::int64_t length_ms = pick(100, 1500);
  host.set_front(BrokerHost::Front::stopped_proxy);
  if (path == Path::sidecar) host.broker().be_silent(clock_.now_ns() / ms + length_ms);
  run_for(length_ms);
  host.set_front(BrokerHost::Front::nothing);
  run_for(std::max<std::int64_t>(3000, (calm_ns_ - clock_.now_ns()) / ms));
  host.set_path(Path::direct);
  run_for(3000);  // the broker has connected again
}

// --- crashes

void CrashWorld::kill(const std::vector<BrokerHost*>& victims, Death death) {
  for (BrokerHost* host : victims) {
    if (death == Death::machine) {
      set_plugged(host->host(), false);
      network_.forget_connections(host->host());
    }
    host->kill();
    if (death == Death::process_and_address) set_plugged(host->host(), false);
  }
  if (death != Death::with_the_leader) return;
  Machine& leader = *active_controller();
  leader.end(Machine::Loss::process);
  plan(pick(1000, 5000), [&leader] { leader.start({}); });
}

// Works only from the committed log and the topics' settings, and shares no code with the controller.
CrashWorld::Expected CrashWorld::expectation(NodeId victim, Death death) {
  if (death == Death::machine && mode_ == core::CrashDetection::refused) return Expected::lease;
  std::set<std::string_view> obstacles, others;
  bool depends_on_order = false;
  for (const auto& [key, partition] : judge_.committed().partitions()) {
    if (partition.replicas.size() == 1 || std::ranges::count(partition.isr, victim) == 0) continue;
    const auto dead = std::ranges::count_if(partition.isr, [this](NodeId id) { return may_be_fenced_.contains(id); });
    const bool unclean = allows_unclean_.at(key.topic), lags = partition.isr.size() < partition.replicas.size();
    if (unclean && lags) obstacles.insert(unclean_election);
    else if (partition.isr.size() == 1) obstacles.insert(last_in_sync);
    else if (dead == std::ssize(partition.isr)) obstacles.insert(without_witness);
    else if (unclean && dead > 1) depends_on_order = true;  // after the first fence, a replica is out of sync
    else if (unclean || lags) others.insert(unclean ? harmless_unclean : harmless_lag);
  }
  if (obstacles.size() == 1) story_.count(*obstacles.begin());
  if (!obstacles.empty()) return Expected::lease;
  // Unless the broker happens to have a connection to the next leader, a proxy could have closed its port.
  if (depends_on_order || death == Death::with_the_leader) return Expected::either;
  for (const std::string_view what : others) story_.count(what);
  return Expected::early;
}

// The two processes of a combined node end together. The disturbances also let them fail alone, which is harder.
CrashWorld::Death CrashWorld::kill_voter_beside(const BrokerHost& victim) {
  for (const auto& voter : machines_) {
    if (voter->id() != victim.broker().id().value) continue;
    const bool leads = voter.get() == active_controller();
    happens(leads ? combined_leader : combined_follower);
    voter->end(Machine::Loss::process);
    plan(pick(3000, 5000), [machine = voter.get()] { machine->start({}); });
    if (leads) return Death::with_the_leader;
  }
  return Death::process;
}

void CrashWorld::crash_brokers() {
  Death death = has_combined_nodes_ ? Death::process : static_cast<Death>(prng_.below(deaths.size()));
  happens(deaths.at(static_cast<std::size_t>(death)));
  std::vector<BrokerHost*> victims;
  for (std::int64_t left = has_combined_nodes_ ? 1 : pick(1, 3); left > 0; --left) {
    BrokerHost& host = any_living_broker();
    if (may_be_fenced_.insert(host.broker().id()).second) victims.push_back(&host);
  }
  std::map<NodeId, Expected> expected;
  for (const BrokerHost* host : victims) expected[host->broker().id()] = expectation(host->broker().id(), death);
  verdicts_.clear();
  const std::int64_t killed_ns = clock_.now_ns();
  kill(victims, death);
  if (has_combined_nodes_) death = kill_voter_beside(*victims.front());
  // Only a standby sees the port refuse, because an election takes longer.
  const bool vanishes_soon = death == Death::with_the_leader && prng_.chance(1, 2);
  if (vanishes_soon) {
    happens(vanishes_before_election);
    run_for(pick(20, 35));
    for (BrokerHost* host : victims) set_plugged(host->host(), false);
  }

  // After a failover, the witnesses must first find the new leader, and the leases begin anew.
  const std::int64_t early_ms = death == Death::machine ? 3000 : death == Death::with_the_leader ? 2500 : 1000;
  run_until(session_ms + (death == Death::with_the_leader ? 3000 : 500), [&]() -> std::optional<std::string> {
    const auto is_unfenced = [this](const auto& victim) { return unfenced_.contains(victim.first); };
    return std::ranges::any_of(expected, is_unfenced) ? std::optional("a dead broker is not fenced") : std::nullopt;
  });
  for (const auto& [victim, outcome] : expected) check_verdict(victim, outcome, early_ms, killed_ns);
  for (BrokerHost* host : victims) {
    if (death == Death::machine || death == Death::process_and_address || vanishes_soon)
      set_plugged(host->host(), true);
    host->start();
  }
}

void CrashWorld::check_verdict(NodeId victim, Expected expected, std::int64_t limit_ms, std::int64_t killed_ns) {
  const auto found = verdicts_.find(victim);
  const bool is_early = found != verdicts_.end() && found->second.first != Judge::Verdict::wait_for_lease;
  const std::string who = "broker " + std::to_string(victim.value);
  if (is_early) story_.count(found->second.first == Judge::Verdict::fence ? fenced_early : only_observed);
  if (expected == Expected::lease && is_early) judge_.report("L12: " + who + " is fenced early, despite an obstacle");
  if (expected == Expected::early && (!is_early || found->second.second - killed_ns > limit_ms * ms))
    judge_.report("L14: " + who + " is not fenced within " + std::to_string(limit_ms) + " ms");
}

std::vector<std::string> crash_cases_that_never_occurred(const Tally& tally) {
  std::vector<std::string> missing;
  for (const std::string_view what : {rolled,
                                      rolled_blindly,
                                      leader_lost,
                                      late_holds_up,
                                      late_is_harmless,
                                      topic_beside_late,
                                      second_failover,
                                      frozen,
                                      killed_behind_proxy,
                                      rebooted,
                                      firewalled,
                                      unplugged_briefly,
                                      sidecar_restarts,
                                      port_proxy_restarts,
                                      late_proxy_restarts,
                                      switched,
                                      deaths[0],
                                      deaths[1],
                                      deaths[2],
                                      deaths[3],
                                      fenced_early,
                                      only_observed,
                                      last_in_sync,
                                      unclean_election,
                                      without_witness,
                                      harmless_unclean,
                                      harmless_lag,
                                      vanishes_before_election,
                                      combined_follower,
                                      combined_leader}) {
    if (!tally.contains(what)) missing.emplace_back(what);
  }
  return missing;
}

std::uint64_t crashes_in(const Tally& tally) {
  std::uint64_t sum = 0;
  for (const std::string_view what : deaths) {
    if (const auto found = tally.find(what); found != tally.end()) sum += found->second;
  }
  return sum;
}

}  // namespace hayward::sim
