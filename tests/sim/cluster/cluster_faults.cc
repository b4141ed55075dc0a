// The faults of a ClusterWorld. The function that makes a fault also plans its repair.
// Owner: ClusterWorld.
#include <algorithm>
#include <utility>

#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/update_features_request.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

constexpr std::int64_t election_timeout_ms = 1000;

// The times since the last fetches, as a tool computes them from the dates that a leader reports.
std::vector<std::int64_t> reported_ages(const Machine& machine) {
  std::vector<std::int64_t> ages;
  if (!machine.serves()) return ages;
  const core::Report report = machine.node().report(machine.now());
  for (const auto& voter : report.voters) ages.insert(ages.end(), {voter.last_fetch_age_ms, voter.caught_up_age_ms});
  for (const auto& observer : report.observers) ages.push_back(observer.last_fetch_age_ms);
  std::erase_if(ages, [](std::int64_t age) { return age == -1 || age == 0; });  // not known, or the node itself
  return ages;
}

}  // namespace

void ClusterWorld::make_fault() {
  if (healing_) return;
  auto kind = static_cast<Fault>(prng_.below(fault_kinds));
  if (options_.often != Fault::count_ && prng_.chance(1, 2)) kind = options_.often;
  const bool rests = options_.long_lived && prng_.chance(1, 10);
  plan(rests ? begin_time_without_faults() : pick(100, 4000), [this] { make_fault(); });
  if (!options_.without[static_cast<std::size_t>(kind)]) make_fault(kind);
}

// All clocks jump together, and this machine's is then right, or wrong by up to a day.
void ClusterWorld::jump_clocks(Machine& machine, std::int64_t by_ms) {
  const std::vector<std::int64_t> ages = reported_ages(machine);
  clock_.jump_wall_ms(by_ms);
  machine.set_clock_error(by_ms % 3 * by_ms * 432);
  if (!ages.empty()) story_.count("R29");
  if (reported_ages(machine) != ages)
    judge_.report("R29: a jump of the system time changes the ages that " + text(machine.id()) + " reports");
}

void ClusterWorld::make_fault(Fault kind) {
  Machine& machine = any_machine();
  const auto happens = [&](const std::string& to_whom = "") {
    story_.count(name(kind));
    if (story_.is_told) story_.tell("FAULT: " + std::string(name(kind)) + (to_whom.empty() ? "" : ": " + to_whom));
  };
  switch (kind) {
    case Fault::kill:
    case Fault::power_loss:
      if (!machine.exists()) return;
      happens(text(machine.id()));
      return end(machine, kind == Fault::kill ? Machine::Loss::process : Machine::Loss::power, pick(50, 5000));
    case Fault::power_loss_everywhere:
      if (prng_.chance(1, 2)) return;
      happens();
      return lose_power_everywhere();
    case Fault::stop:
      if (!machine.serves()) return;
      happens(text(machine.id()));
      return machine.stop();
    case Fault::pause:
      if (!machine.exists()) return;
      happens(text(machine.id()));
      return machine.pause_until(clock_.now_ns() + pick(50, 8000) * ms);
    case Fault::pause_shard:
      if (!machine.serves() || machine.shards() == 1) return;
      happens(text(machine.id()));
      return pause_one_shard(machine);
    case Fault::rolling_restart: happens(); return restart_one_by_one();
    case Fault::partition:
    case Fault::one_way_partition: happens(); return cut(kind == Fault::one_way_partition);
    case Fault::partial_partition:
      if (machines_.size() < 3) return;
      happens();
      return cut_pairs();
    case Fault::other_cluster:
      if (!machine.exists() || other_cluster_) return;
      happens(text(machine.id()));
      return replace_by_other_cluster(machine);
    case Fault::reset:
      happens(text(machine.id()));
      network_.max_latency_ns = std::max(network_.max_latency_ns, 50 * ms);  // so that the reset loses some messages
      return plan(pick(1, 50), [this, &machine] {
        for (int host = 1; host < 64; ++host) network_.reset(static_cast<Host>(machine.id()), static_cast<Host>(host));
        network_.max_latency_ns = 500'000;
      });
    case Fault::slow_network:
      network_.max_latency_ns = pick(1, 3000) * ms;
      if (network_.max_latency_ns > election_timeout_ms * ms) happens();
      return plan(pick(500, 6000), [this] { network_.max_latency_ns = 500'000; });
    case Fault::slow_disk:
    case Fault::read_error:
    case Fault::flipped_bit:
    case Fault::write_error:
    case Fault::sync_error:
    case Fault::full_disk:
    case Fault::file_error: return disturb_disk(machine, kind);
    case Fault::damaged_log:
    case Fault::misdirected_write:
    case Fault::damaged_file:
    case Fault::old_disk:
    case Fault::empty_disk: return spoil_disk(machine, kind);
    case Fault::clock_jump: happens(text(machine.id())); return jump_clocks(machine, pick(-100'000, 100'000));
    case Fault::change_voters:
      if (!setting_.changing) return;
      happens();
      // Sends several requests at the same time, so that some arrive before the first change is committed.
      for (int i = 0; i < 4; ++i) change_voters();
      return;
    case Fault::change_features: happens(); return change_features();
    case Fault::broker_kill:
    case Fault::broker_silence:
    case Fault::broker_cut:
    case Fault::broker_directory:
    case Fault::refusing_firewall:
    case Fault::accepting_proxy:
    case Fault::restarting_proxy:
    case Fault::broker_unplugged:
    case Fault::stale_address:
    case Fault::broker_shutdown: return disturb_broker(kind);
    case Fault::duplicate_broker:
      if (twin_) return;
      happens();
      return start_broker_with_same_id();
    case Fault::garbage:
      happens(text(machine.id()));
      for (int i = 0; i < 4; ++i) stranger_->send_garbage(static_cast<Host>(machine.id()));
      return;
    case Fault::ring_noise:          // see start()
    case Fault::interrupted_start:   // see start()
    case Fault::half_open:           // see end()
    case Fault::power_loss_at_vote:  // see voted()
    case Fault::count_: return;
  }
}

// Sometimes cuts the power of a node while it writes its vote, or shortly afterwards. After the restart, quorum-state
// must have either its old or its new content. The node restarts within 50 ms, so another candidate may ask for its
// vote in the same epoch.
void ClusterWorld::voted(Machine& machine) {
  if (!may_occur(Fault::power_loss_at_vote) || !prng_.chance(1, 16)) return;
  constexpr std::uint64_t write_ns = 3'000'000;
  plan_.emplace(clock_.now_ns() + static_cast<std::int64_t>(prng_.below(write_ns)), [this, &machine] {
    if (!machine.exists()) return;
    story_.count(name(Fault::power_loss_at_vote));
    if (story_.is_told)
      story_.tell("FAULT: " + std::string(name(Fault::power_loss_at_vote)) + ": " + text(machine.id()));
    end(machine, Machine::Loss::power, pick(0, 50));
  });
}

// Changes the voters while a controller downloads a snapshot that has the previous voters.
void ClusterWorld::snapshot_download_begins() {
  if (!setting_.changing || !may_occur(Fault::change_voters)) return;
  for (const std::int64_t after_ms : {0, 2, 5, 10, 20}) plan(after_ms, [this] { change_voters(); });
}

void ClusterWorld::lose_power_everywhere() {
  for (const auto& machine : machines_) {
    if (machine->exists()) end(*machine, Machine::Loss::power, pick(50, 3000));
  }
}

void ClusterWorld::pause_one_shard(Machine& machine) {
  const auto shard = static_cast<std::uint16_t>(prng_.below(machine.shards()));
  machine.pause_shard(shard, clock_.now_ns() + pick(50, 8000) * ms);
}

void ClusterWorld::restart_one_by_one() {
  std::int64_t after_ms = 0;
  for (const auto& machine : machines_) {
    plan(after_ms, [&machine] { machine->stop(); });
    after_ms += pick(100, 3000);
  }
}

void ClusterWorld::interrupt_start(Machine& machine) {
  if (!may_occur(Fault::interrupted_start) || !machine.exists() || machine.serves()) return;
  story_.count(name(Fault::interrupted_start));
  if (story_.is_told) story_.tell("FAULT: " + std::string(name(Fault::interrupted_start)) + ": " + text(machine.id()));
  if (prng_.chance(1, 3)) return machine.pause_until(clock_.now_ns() + pick(50, 5000) * ms);
  judge_.recovery_interrupted(machine.id());
  const Machine::Loss loss = prng_.chance(1, 3) ? Machine::Loss::process : Machine::Loss::power;
  end(machine, loss, pick(0, 500));
}

template <class Request>
void ClusterWorld::order(const Request& request) {
  for (const auto& server : machines_) {
    operator_->send(++operator_requests_, request_frame(request, request.max_version, 1),
                    static_cast<Host>(server->id()));
  }
}

// Changes the level of a feature. Many of the random changes are impossible, and the controller refuses them.
void ClusterWorld::change_features() {
  constexpr std::int8_t upgrade = 1, safe_downgrade = 2;
  Arena arena;
  messages::UpdateFeaturesRequest request;
  request.timeout_ms = 2000;
  auto& update = request.feature_updates.push_back(arena);
  update.feature = "metadata.version";
  update.max_version_level = static_cast<std::int16_t>(pick(7, options_.newest_metadata_version));
  if (prng_.chance(1, 3)) {
    update.feature = "eligible.leader.replicas.version";
    update.max_version_level = static_cast<std::int16_t>(pick(0, 1));
  }
  update.upgrade_type = prng_.chance(2, 3) ? upgrade : safe_downgrade;
  order(request);
}

// Adds or removes a random voter. Only the leader can do it, and it refuses impossible changes.
void ClusterWorld::change_voters() {
  Arena arena;
  const Machine& machine = any_machine();
  if (prng_.chance(1, 3)) {
    messages::RemoveRaftVoterRequest request;
    request.cluster_id = std::nullopt;
    request.voter_id = machine.config().node_id;
    request.voter_directory_id = machine.config().directory_id;
    return order(request);
  }
  messages::AddRaftVoterRequest request;
  request.cluster_id = std::nullopt;
  request.timeout_ms = 2000;
  request.voter_id = machine.config().node_id;
  request.voter_directory_id = machine.config().directory_id;
  const core::Endpoint endpoint = machine.config().advertised.front();
  request.listeners.push_back(arena, {arena.copy(endpoint.listener), arena.copy(endpoint.host), endpoint.port});
  request.ack_when_committed = prng_.chance(1, 2);
  order(request);
}

void ClusterWorld::disturb_broker(Fault kind) {
  BrokerHost& host = *brokers_[prng_.below(brokers_.size())];
  if (!host.broker().alive()) return;
  if (kind == Fault::broker_directory && host.broker().options().dirs.size() < 2) return;
  story_.count(name(kind));
  if (story_.is_told)
    story_.tell("FAULT: " + std::string(name(kind)) + ": " + std::to_string(host.broker().id().value));
  if (kind == Fault::broker_silence) return host.broker().be_silent(clock_.now_ns() / ms + pick(500, 12'000));
  if (kind == Fault::broker_shutdown) {
    if (host.broker().state() == ModelBroker::State::running) shutdowns_[host.broker().id()] = clock_.now_ns();
    return host.broker().begin_shutdown(clock_.now_ns() / ms);
  }
  if (kind == Fault::refusing_firewall) return reset_and_refuse(host, pick(0, 2000));
  if (kind == Fault::stale_address) {
    const Machine& controller = any_machine();
    return keep_stale_address(host, controller, pick(1000, 15'000));
  }
  if (kind == Fault::broker_unplugged) {
    set_plugged(host.host(), false);
    return plan(pick(500, 8000), [this, &host] { set_plugged(host.host(), true); });
  }
  if (kind == Fault::broker_cut || kind == Fault::restarting_proxy) {
    const std::int64_t length_ms = pick(0, 2000);
    if (kind == Fault::restarting_proxy) host.set_front(BrokerHost::Front::stopped_proxy);
    else
      for (const auto& machine : machines_) network_.reset(static_cast<Host>(machine->id()), host.host());
    host.broker().be_silent(clock_.now_ns() / ms + length_ms);
    return plan(length_ms, [&host] { host.set_front(BrokerHost::Front::nothing); });
  }
  if (kind == Fault::broker_directory) {
    host.broker().lose_directory();
    return plan(pick(1000, 12'000), [this, &host] {
      if (!host.broker().alive() || !host.broker().lost_directory()) return;
      host.kill();
      start(host);
    });
  }
  if (kind == Fault::accepting_proxy) host.set_front(BrokerHost::Front::proxy);
  host.kill();
  plan(pick(100, 12'000), [this, &host] {
    start(host);
    host.set_front(BrokerHost::Front::nothing);
  });
}

// Starts a second broker with the id of an existing one. The controller must not register it while the first one is
// alive (invariant L7).
void ClusterWorld::start_broker_with_same_id() {
  constexpr int twin_number = 20;
  const ModelBroker::Options& broker = brokers_[prng_.below(brokers_.size())]->broker().options();
  twin_ = make_broker(twin_number, broker);
  twin_->start();
  plan(pick(500, 15'000), [this] { end_broker_with_same_id(); });
}

void ClusterWorld::end_broker_with_same_id() {
  if (twin_->broker().last_registration_error() == ErrorCode::duplicate_broker_registration) story_.count("L7");
  twin_->kill();
  twin_.reset();
}

void ClusterWorld::end_io_uring_faults() {
  for (const auto& machine : machines_) {
    if (!machine->exists()) continue;
    for (SimPort* port : machine->ports()) port->faults() = {};
  }
}

// Ends all faults by running the planned repairs now. Also kills one broker for good, to check that the controller
// fences it.
void ClusterWorld::heal() {
  if (story_.is_told) story_.tell("all faults end");
  healing_ = true;
  if (workload_) workload_->heal();
  BrokerHost& dead = *brokers_[prng_.below(brokers_.size())];
  dead_ = &dead;
  if (dead.runs()) dead.kill();
  run_plan_now();
  for (const auto& machine : machines_) machine->pause_until(0);
  end_io_uring_faults();
  stranger_->leave();
  for (const auto& broker : brokers_) {
    broker->broker().be_silent(0);
    broker->broker().behave();
  }
}

}  // namespace hayward::sim
