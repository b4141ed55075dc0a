// See cluster_world.h. This file builds the cluster and runs it; cluster_faults.cc makes the faults, and
// cluster_health.cc checks the cluster at the end.
#include "tests/sim/cluster/cluster_world.h"

#include <algorithm>
#include <utility>

#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "tests/sim/cluster/tiny_limits.h"
#include "tests/sim/log/tiny_log_limits.h"
#include "tests/sim/quorum/network.h"

namespace hayward::sim {
namespace {

constexpr std::string_view cluster_id = "kVZkUoYoQ2q1n0xq1m0Pxw";
constexpr std::int32_t fetch_timeout_ms = 2000;
constexpr Host first_broker_host = 20;
constexpr Host client_host = 50;
constexpr Host stranger_host = 52;

core::Endpoint endpoint_of(Id id) {
  return {"CONTROLLER", std::string(host_prefix) + std::to_string(id), Machine::tcp_port, 0};
}

std::vector<Id> ids_up_to(int count) {
  std::vector<Id> ids;
  for (Id id = 1; id <= count; ++id) ids.push_back(id);
  return ids;
}

std::vector<core::Voter> voters_up_to(int count, bool with_directories) {
  std::vector<core::Voter> voters;
  for (const Id id : ids_up_to(count)) {
    const DirectoryId directory = with_directories ? directory_of(id) : DirectoryId{};
    voters.push_back({NodeId{id}, directory, {endpoint_of(id)}, 0, 1});
  }
  return voters;
}

}  // namespace

ClusterWorld::Options ClusterWorld::options_for_seed(std::uint64_t seed) {
  Options options{.seed = seed};
  options.fast_failover = seed % 11 >= 2;  // operators can turn it off
  options.long_lived = seed % 5 == 0;
  if (options.long_lived) options.faults_ms = 7'200'000;
  constexpr Work works[] = {Work::topics_only,   Work::everything, Work::min_isr, Work::everything,
                            Work::reassignments, Work::everything, Work::logins};
  options.work = works[seed % std::size(works)];
  return options;
}

ClusterWorld::Setting ClusterWorld::choose(Prng& prng, const Options& options) {
  constexpr int sizes[] = {3, 3, 3, 5, 2, 3, 4, 1};
  Setting setting;
  setting.voters = sizes[prng.below(std::size(sizes))];
  setting.brokers = 3 + static_cast<int>(prng.below(3));
  setting.dynamic = prng.chance(1, 2);
  setting.changing = setting.dynamic && prng.chance(1, 2);
  if (options.often == Fault::pause_shard) setting.voters = 1;  // so that the leader stays after a long pause
  if (options.often == Fault::change_voters) setting.dynamic = setting.changing = true;
  setting.noisy = prng.chance(1, 2);
  setting.snapshot_bytes = setting.changing || prng.chance(1, 2) ? 4000 : 20971520;
  if (!options.save_to.empty()) setting.snapshot_bytes = 4000;
  setting.session_ms = prng.chance(1, 2) ? 3000 : 9000;
  setting.heartbeat_ms = setting.session_ms / 4;
  setting.cache_bytes = prng.chance(1, 2) ? 4 << 20 : prng.below(4000);
  if (options.long_lived) {
    setting.session_ms = 9000;
    setting.heartbeat_ms = 2000;
    setting.max_idle_ms = prng.chance(1, 8) ? 500 : 5000;
    setting.snapshot_interval_ms = 600'000;
  }
  if (prng.chance(1, 2)) setting.metadata_version = static_cast<std::int16_t>(7 + prng.below(27));
  const bool needs_features = options.work == Work::min_isr || options.work == Work::logins;
  if (needs_features && setting.metadata_version < 23) setting.metadata_version = 33;
  setting.metadata_version = std::min(setting.metadata_version, options.newest_metadata_version);
  setting.small_fetches = prng.chance(1, 3);
  if (prng.chance(1, 2) || options.often == Fault::pause_shard)
    setting.shards = static_cast<std::uint16_t>(2 + prng.below(2));
  return setting;
}

ClusterWorld::ClusterWorld(const Options& options)
    : options_(options),
      prng_(options.seed),
      network_(clock_, prng_.next()),
      story_(clock_, options.tell),
      setting_(choose(prng_, options)),
      judge_(clock_, story_, ids_up_to(setting_.voters), fetch_timeout_ms * ms, setting_.session_ms * ms) {
  judge_.voted = [this](Machine& machine) { voted(machine); };
  judge_.downloads = [this] { snapshot_download_begins(); };
  judge_.has_accepted_since = [this](Host host, std::int64_t at_ns) {
    return std::ranges::any_of(
        brokers_, [&](const auto& broker) { return broker->host() == host && !broker->has_refused_since(at_ns); });
  };
  build();
}

core::NodeConfig ClusterWorld::config_of(Id id) const {
  core::NodeConfig config;
  choose_limits(options_.seed, is_busy() ? 5 : 2, config);
  config.node_id = NodeId{id};
  config.cluster_id = cluster_id;
  config.directory_id = directory_of(id);
  config.advertised = {endpoint_of(id)};
  if (!setting_.dynamic) config.static_voters = voters_up_to(setting_.voters, false);
  if (setting_.dynamic) {
    for (const Id server : ids_up_to(setting_.voters + 1)) config.bootstrap_servers.push_back(endpoint_of(server));
  }
  config.fetch_timeout_ms = fetch_timeout_ms;
  config.fast_failover = options_.fast_failover;
  config.broker_session_timeout_ms = setting_.session_ms;
  config.broker_heartbeat_interval_ms = setting_.heartbeat_ms;
  if (options_.seed % 4 == 0) config.crash_detection = core::CrashDetection::off;
  if (options_.seed % 4 == 3) config.crash_detection = core::CrashDetection::disconnected;
  if (options_.seed % 3 == 1) config.leader_imbalance_check_interval_s = 5;
  config.spread_leaders = options_.seed % 3 == 0;
  config.max_idle_interval_ms = setting_.max_idle_ms;
  config.snapshot_interval_ms = setting_.snapshot_interval_ms;
  config.snapshot_bytes = setting_.snapshot_bytes;
  if (config.snapshot_bytes < config.fetch_snapshot_max_bytes)
    config.fetch_snapshot_max_bytes = 200;  // so that a snapshot needs several requests
  if (setting_.small_fetches) config.fetch_max_bytes = 300;
  records::FeatureLevelRecord level;
  level.name = "metadata.version";
  level.feature_level = setting_.metadata_version;
  records::append_frame(config.bootstrap_records.emplace_back(), level, 0);
  config.bootstrap_source = "bootstrap.checkpoint";
  if (is_busy()) configure_for_workload(options_.seed, options_.work, setting_.metadata_version, config);
  return config;
}

std::vector<core::Voter> ClusterWorld::first_voters() const { return voters_up_to(setting_.voters, true); }

void ClusterWorld::build() {
  std::vector<Host> hosts;
  for (const Id id : ids_up_to(setting_.voters + (setting_.changing ? 1 : 0))) {
    log::LogOptions logs;
    choose_log_limits(options_.seed, logs, is_busy() ? 5 : 2);
    logs.cache_bytes = setting_.cache_bytes;
    if (setting_.snapshot_bytes < 10'000) {
      logs.segment_bytes = 6000;
      logs.retention_bytes = 10'000;
      logs.clean_interval_ms = 3000;
    }
    machines_.push_back(
        std::make_unique<Machine>(clock_, network_, config_of(id), logs, setting_.shards, prng_.next(), judge_));
    if (setting_.dynamic) machines_.back()->format(first_voters());
    hosts.push_back(static_cast<Host>(id));
  }
  for (int i = 1; i <= setting_.brokers; ++i) {
    ModelBroker::Options broker;
    broker.id = NodeId{100 + i};
    broker.cluster_id = cluster_id;
    broker.dirs = {DirectoryId{Uuid{3, 1000 + static_cast<std::uint64_t>(i)}}};
    if (is_busy()) broker.dirs.push_back(DirectoryId{Uuid{3, 2000 + static_cast<std::uint64_t>(i)}});
    broker.expands_isrs = !is_busy();
    broker.heartbeat_interval_ms = setting_.heartbeat_ms;
    broker.recovery_ms = pick(50, 1500);
    broker.disks_may_fail = true;
    if (prng_.chance(1, 2))
      broker.misbehaviour = {
          .wrong_epoch = 30, .lower_offset = 50, .offset_beyond = 10, .late_duplicate = 100, .fenced_member = 300};
    brokers_.push_back(std::make_unique<BrokerHost>(
        clock_, network_, no_disk_, static_cast<Host>(first_broker_host + i), broker, hosts, prng_.next()));
  }
  client_ = std::make_unique<TopicClient>(clock_, network_, no_disk_, client_host, hosts, prng_.next(), judge_, story_);
  client_->meets_rules = options_.work == Work::topic_rules;
  operator_port_ = std::make_unique<SimPort>(clock_, no_disk_, prng_.next());
  operator_port_->attach(network_, operator_host, {.recv_buffers = 0, .recv_buffer_bytes = 0});
  operator_ = std::make_unique<Connections>(
      *operator_port_, hosts, prng_.next(),
      Connections::Events{.received = [this](auto connection, Bytes) { operator_->close(connection); },
                          .ended = [](auto) {}});
  producer_ids_ = std::make_unique<ProducerIds>(*operator_port_, hosts, prng_.next(), judge_, story_);
  stranger_ = std::make_unique<Stranger>(clock_, network_, no_disk_, stranger_host, prng_.next());
  if (is_busy()) {
    workload_ = std::make_unique<Workload>(clock_, *operator_port_, brokers_, hosts, machines_.front()->config(),
                                           options_.work, prng_.next(), judge_, story_);
    if (!options_.save_to.empty()) workload_->save_to(options_.save_to);
  }
  list_processes();
}

void ClusterWorld::list_processes() {
  const auto add = [this](auto& process, auto run) {
    processes_.push_back(
        {[&process] { return process ? process->next_due_ns() : SimPort::never; }, [&process, run] { run(*process); }});
  };
  for (const auto& machine : machines_) add(machine, [this](Machine& each) { run_machine(each); });
  for (const auto& broker : brokers_) add(broker, [this](BrokerHost& each) { run_broker(each); });
  add(twin_, [this](BrokerHost& twin) { run_broker(twin); });
  add(other_cluster_, [](OtherCluster& other) { other.run(); });
  add(client_, [](TopicClient& client) { client.run(); });
  add(stranger_, [](Stranger& stranger) { stranger.run(); });
  add(operator_port_, [](SimPort& port) { port.run_once(false); });
}

std::int64_t ClusterWorld::pick(std::int64_t low, std::int64_t high) {
  return low + static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(high - low + 1)));
}

// --- the processes

void ClusterWorld::start(Machine& machine) {
  if (machine.exists()) return;
  if (other_cluster_ && other_cluster_->id() == machine.id()) end_other_cluster();
  if (story_.is_told) story_.tell(text(machine.id()) + " starts");
  const bool noisy = setting_.noisy && may_occur(Fault::ring_noise);
  if (noisy) story_.count(name(Fault::ring_noise));
  SimFaults faults = noisy ? ring_noise(prng_) : SimFaults{};
  if (unreadable_.erase(machine.id()) > 0 && !healing_) {
    faults.read_error_ppm = 200'000;
    repair_disk_later(machine);
  }
  machine.start(faults);
  if (!prng_.chance(1, 6)) return;
  constexpr std::uint64_t recovery_ns = 15'000'000;
  plan_.emplace(clock_.now_ns() + static_cast<std::int64_t>(prng_.below(recovery_ns)),
                [this, &machine] { interrupt_start(machine); });
}

void ClusterWorld::end(Machine& machine, Machine::Loss loss, std::int64_t restart_after_ms) {
  const bool half_open = loss == Machine::Loss::power && may_occur(Fault::half_open) && prng_.chance(1, 2);
  if (half_open) unplug(machine);
  note_faults(machine);
  machine.end(loss);
  if (prng_.chance(1, 4) && !machine.has_damage()) backups_.insert_or_assign(machine.id(), machine.disk());
  plan(restart_after_ms, [this, &machine, half_open] {
    if (half_open) plug_in(machine);
    start(machine);
  });
}

void ClusterWorld::run_machine(Machine& machine) {
  const Machine::Outcome outcome = machine.run();
  if (outcome == Machine::Outcome::running) return;
  if (outcome == Machine::Outcome::failed) {
    if (story_.is_told) story_.tell(text(machine.id()) + " fails: " + machine.failure());
    if (machine.restore_file()) {
      if (story_.is_told) story_.tell("the operator restores the damaged file");
    } else if (machine.reports_damage()) {
      accept_data_loss(machine);
    } else if (machine.disk_errors() == 0) {
      judge_.report(machine.serves() ? text(machine.id()) + " fails: " + machine.failure()
                                     : "S3: " + text(machine.id()) + " cannot start again: " + machine.failure());
    }
  }
  const Machine::Loss loss = prng_.chance(1, 2) ? Machine::Loss::process : Machine::Loss::power;
  end(machine, loss, pick(50, 2000));
}

// The operator restarts a broker if another broker has registered with the same id, or if it was unregistered.
void ClusterWorld::restart_if_replaced(BrokerHost& host) {
  const ModelBroker& broker = host.broker();
  if (twin_ || !host.runs() || broker.last_heartbeat_error() != ErrorCode::stale_broker_epoch) return;
  const BrokerView::Broker* known = judge_.committed().broker(broker.id());
  if (broker.epoch() == BrokerEpoch{-1} || (known == nullptr ? !is_busy() : known->epoch <= broker.epoch())) return;
  host.kill();
  plan(pick(0, 3000), [this, &host] { start(host); });
}

void ClusterWorld::ask_for_producer_ids() {
  producer_ids_->ask();
  plan(pick(100, 1000) * client_->pause_factor(), [this] { ask_for_producer_ids(); });
}

// The work becomes calm some seconds before the faults end, because a request can be on its way for this long.
void ClusterWorld::run_workload() {
  const std::int64_t pause_factor = healing_ ? 1 : client_->pause_factor();
  workload_->run_round(pause_factor > 1 || clock_.now_ns() > healing_ns_ - 4000 * ms);
  plan(pick(50, 150) * pause_factor, [this] { run_workload(); });
}

// A broker that has shut down starts again a little later.
void ClusterWorld::run_broker(BrokerHost& host) {
  host.run();
  if (const auto& violation = host.broker().violation()) judge_.report(*violation);
  if (&host == twin_.get()) return;
  restart_if_replaced(host);
  if (host.broker().alive() || !host.runs()) return;
  if (story_.is_told) story_.tell("broker " + std::to_string(host.broker().id().value) + " has shut down");
  check_shutdown(host.broker());
  host.kill();
  plan(pick(0, 3000), [this, &host] { start(host); });
}

void ClusterWorld::start(BrokerHost& host) {
  if (&host != dead_ && !host.runs()) host.start();
}

// Runs the process or the planned action that is due first.
void ClusterWorld::step(std::int64_t until_ns) {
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
  if (plan_.empty() || plan_.begin()->first > clock_.now_ns()) return;
  plan_.extract(plan_.begin()).mapped()();
}

std::optional<std::string> ClusterWorld::run() {
  for (const auto& machine : machines_) start(*machine);
  for (const auto& broker : brokers_) plan(pick(0, 2000), [this, &broker] { start(*broker); });
  plan(1000, [this] { ask_for_producer_ids(); });
  plan(pick(2000, 5000), [this] { make_fault(); });
  if (workload_) plan(1000, [this] { run_workload(); });
  healing_ns_ = clock_.now_ns() + options_.faults_ms * ms;
  while (clock_.now_ns() < healing_ns_) {
    step(healing_ns_);
    if (const auto& violation = judge_.violation()) return violation;
  }
  heal();
  const BrokerView::Broker* dead = judge_.committed().broker(dead_->broker().id());
  if (dead != nullptr && !dead->fenced) story_.count("L2");
  const std::int64_t end_ns = clock_.now_ns() + max_healing_ms * ms;
  for (std::optional<std::string> why = "it was not checked"; why;) {
    const std::int64_t next_check_ns = clock_.now_ns() + 100 * ms;
    while (clock_.now_ns() < next_check_ns) {
      step(next_check_ns);
      if (const auto& violation = judge_.violation()) return violation;
    }
    why = why_not_healthy();
    if (!why && workload_) why = workload_->why_not_healthy();
    if (why && clock_.now_ns() >= end_ns) return why;
  }
  if (const auto why = check_that_cluster_stays_healthy()) return why;
  client_->check_remaining_requests();
  story_.count("reset within a message", network_.cut_messages);
  story_.count("message of a closed connection", network_.late_messages);
  story_.count("impossible length of a request", stranger_->wrong_lengths());
  for (const auto& machine : machines_) {
    note_faults(*machine);
    const CrashCounts& lost = machine->disk().crash_counts();
    story_.count("torn write", lost.torn_files);
    story_.count("file with an earlier size", lost.sizes_lost);
    story_.count("lost change of a directory", lost.changes_lost);
  }
  return judge_.violation();
}

}  // namespace hayward::sim
