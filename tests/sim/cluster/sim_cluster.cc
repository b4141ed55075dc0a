// See sim_cluster.h.
#include "tests/sim/cluster/sim_cluster.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>

#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"

namespace hayward::sim {

// --- settings

std::vector<Id> ids_up_to(int count) {
  std::vector<Id> ids(static_cast<std::size_t>(count));
  std::iota(ids.begin(), ids.end(), 1);
  return ids;
}

core::Endpoint endpoint_of(Id id) {
  return {"CONTROLLER", std::string(host_prefix) + std::to_string(id), Machine::tcp_port, 0};
}

std::vector<core::Voter> voter_set(const std::vector<Id>& ids) {
  std::vector<core::Voter> voters;
  voters.reserve(ids.size());
  for (const Id id : ids) voters.push_back({NodeId{id}, directory_of(id), {endpoint_of(id)}, 0, 1});
  return voters;
}

core::NodeConfig controller_config(Id id, const std::vector<Id>& quorum, bool dynamic, std::int16_t metadata_version) {
  core::NodeConfig config;
  config.node_id = NodeId{id};
  config.cluster_id = sim_cluster_id;
  config.directory_id = directory_of(id);
  config.advertised = {endpoint_of(id)};
  for (const Id member : quorum) {
    if (dynamic) config.bootstrap_servers.push_back(endpoint_of(member));
    else config.static_voters.push_back({NodeId{member}, {}, {endpoint_of(member)}, 0, 1});
  }
  bootstrap_feature(config, "metadata.version", metadata_version);
  config.bootstrap_source = "bootstrap.checkpoint";
  return config;
}

void bootstrap_feature(core::NodeConfig& config, std::string_view feature, std::int16_t level) {
  records::FeatureLevelRecord record;
  record.name = feature;
  record.feature_level = level;
  records::append_frame(config.bootstrap_records.emplace_back(), record, 0);
}

ModelBroker::Options broker_options(int number) {
  ModelBroker::Options options;
  options.id = NodeId{100 + number};
  options.cluster_id = sim_cluster_id;
  options.dirs = {DirectoryId{Uuid{3, 1000 + static_cast<std::uint64_t>(number)}}};
  return options;
}

// --- machines

SimCluster::SimCluster(std::uint64_t seed, bool tell)
    : prng_(seed), network_(clock_, prng_.next()), story_(clock_, tell) {}

std::unique_ptr<Machine> SimCluster::make_controller(core::NodeConfig config, MachineWatch& watch, std::uint16_t shards,
                                                     log::LogOptions logs) {
  return std::make_unique<Machine>(clock_, network_, std::move(config), std::move(logs), shards, prng_.next(), watch);
}

std::unique_ptr<BrokerHost> SimCluster::make_broker(int number, ModelBroker::Options options) {
  constexpr int first_broker_host = 20;
  options.host = std::string(host_prefix) + std::to_string(first_broker_host + number);
  return std::make_unique<BrokerHost>(clock_, network_, no_disk_, static_cast<Host>(first_broker_host + number),
                                      std::move(options), controller_hosts(), prng_.next());
}

std::unique_ptr<SimPort> SimCluster::make_client_port(Host host) {
  auto port = std::make_unique<SimPort>(clock_, no_disk_, prng_.next());
  port->attach(network_, host, {.recv_buffers = 0, .recv_buffer_bytes = 0});
  return port;
}

Machine& SimCluster::add_controller(core::NodeConfig config, MachineWatch& watch, std::uint16_t shards,
                                    log::LogOptions logs) {
  Machine& machine = *machines_.emplace_back(make_controller(std::move(config), watch, shards, std::move(logs)));
  processes_.push_back({[&machine] { return machine.next_due_ns(); }, [this, &machine] { run_process(machine); }});
  return machine;
}

BrokerHost& SimCluster::add_broker(int number, ModelBroker::Options options) {
  BrokerHost& host = *brokers_.emplace_back(make_broker(number, std::move(options)));
  processes_.push_back({[&host] { return host.next_due_ns(); }, [this, &host] { run_process(host); }});
  return host;
}

std::vector<Host> SimCluster::controller_hosts() const {
  std::vector<Host> hosts;
  hosts.reserve(machines_.size());
  for (const auto& machine : machines_) hosts.push_back(static_cast<Host>(machine->id()));
  return hosts;
}

bool SimCluster::broker_has_looked_alive(const core::BrokerIncarnation& broker) const {
  return std::ranges::any_of(brokers_, [&](const auto& host) { return host->has_always_looked_alive(broker); });
}

void SimCluster::set_plugged(Host host, bool is_plugged) {
  std::vector<Host> others = controller_hosts();
  for (const auto& broker : brokers_) others.push_back(broker->host());
  for (const Host other : others) {
    for (const auto& [from, to] : {std::pair(host, other), std::pair(other, host)})
      is_plugged ? network_.heal(from, to) : network_.cut(from, to);
  }
}

void SimCluster::reset_and_refuse(const BrokerHost& broker, std::int64_t length_ms) {
  for (const Host voter : controller_hosts()) {
    network_.reset(voter, broker.host());
    for (const auto& [from, to] : {std::pair(voter, broker.host()), std::pair(broker.host(), voter)}) {
      network_.refuse(from, to);
      plan(length_ms, [this, link = std::pair(from, to)] { network_.admit(link.first, link.second); });
    }
  }
}

void SimCluster::keep_stale_address(const BrokerHost& broker, const Machine& controller, std::int64_t length_ms) {
  const Host from = broker.host();
  const auto to = static_cast<Host>(controller.id());
  network_.misdirect(from, to);
  plan(length_ms, [this, from, to] { network_.redirect(from, to); });
}

Machine* SimCluster::active_controller() const {
  Machine* found = nullptr;
  for (const auto& machine : machines_) {
    if (!machine->serves() || !machine->node().view().active) continue;
    if (found == nullptr || machine->node().view().epoch > found->node().view().epoch) found = machine.get();
  }
  return found;
}

std::uint64_t SimCluster::trace_hash() const {
  ContentHash hash;
  for (const auto& machine : machines_) hash.add(machine->trace());
  return hash.value();
}

// --- time

std::int64_t SimCluster::pick(std::int64_t low, std::int64_t high) {
  return low + static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(high - low + 1)));
}

void SimCluster::plan(std::int64_t after_ms, std::function<void()> action) {
  plan_.emplace(clock_.now_ns() + after_ms * ms, std::move(action));
}

void SimCluster::run_plan_now() {
  for (const auto& [at_ns, action] : std::exchange(plan_, {})) action();
}

void SimCluster::run_process(Machine& machine) {
  const Machine::Outcome outcome = machine.run();
  if (outcome != Machine::Outcome::running) controller_ended(machine, outcome);
}

void SimCluster::run_process(BrokerHost& host) {
  host.run();
  broker_ran(host);
}

void SimCluster::step(std::int64_t until_ns) {
  ++events_;
  std::int64_t due_ns = std::min(until_ns, plan_.empty() ? SimPort::never : plan_.begin()->first);
  const Process* next = nullptr;
  for (const Process& process : processes_) {
    const std::int64_t at_ns = process.next_due_ns();
    if (at_ns >= due_ns) continue;
    due_ns = at_ns;
    next = &process;
  }
  clock_.advance_to(std::max(due_ns, clock_.now_ns()));
  if (next != nullptr) return next->run();
  if (!plan_.empty() && plan_.begin()->first <= clock_.now_ns()) plan_.extract(plan_.begin()).mapped()();
}

void SimCluster::run_for(std::int64_t length_ms) {
  const std::int64_t until_ns = clock_.now_ns() + length_ms * ms;
  while (clock_.now_ns() < until_ns && !has_failed()) step(until_ns);
}

}  // namespace hayward::sim
