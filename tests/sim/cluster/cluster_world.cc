// See cluster_world.h. This file builds the cluster and runs it; cluster_faults.cc makes the faults, and
// cluster_health.cc checks the cluster at the end.
#include "tests/sim/cluster/cluster_world.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "engine/base/prng.h"
#include "engine/core/limits.h"
#include "tests/sim/log/tiny_log_limits.h"

namespace hayward::sim {
namespace {

// Simulated clusters are small. With the real limits, nearly all their work would fit into one step. So many
// seeds choose tiny limits, and faults then hit the jobs in the middle of their work.
//
// One of `one_in` seeds keeps the real limits.
void choose_limits(std::uint64_t seed, std::uint64_t one_in, core::WorkLimits& limits) {
  Prng prng(~seed);
  if (prng.chance(1, one_in)) return;
  for (std::size_t* limit : {&limits.records_per_step, &limits.partitions_per_slice, &limits.partitions_per_scan,
                             &limits.snapshot_slice_entries, &limits.resources_per_step, &limits.tokens_per_step,
                             &limits.freed_per_step, &limits.max_skipped_steps, &limits.max_uncommitted_slices,
                             &limits.max_uncommitted_records, &limits.max_queued_bytes}) {
    if (prng.chance(3, 4)) *limit = 1 + prng.below(std::uint64_t{2} << prng.below(4));
  }
  if (seed % 7 != 0) limits.records_per_whole_fence = 0;
  limits.brokers_per_slice = 1 + seed % 3;
  limits.steps_per_iteration = 1 + prng.below(2);
  if (prng.chance(1, 3)) limits.request_ns_per_iteration = 0;  // every request is queued
  if (prng.chance(1, 2)) limits.window_bytes = 1 + prng.below(1000);
  for (std::size_t* limit : {&limits.fetches_per_slice, &limits.unpaced_brokers, &limits.catch_up_reads})
    *limit = 1 + prng.below(2);
  for (std::size_t* limit : {&limits.fetch_bytes_per_slice, &limits.catch_up_bytes, &limits.min_catch_up_piece_bytes})
    *limit = 300 + prng.below(2000);
  limits.ns_per_paced_fetch = limits.max_fetch_round_ns = 10'000'000;
  if (one_in > 2 && prng.chance(1, 3)) limits.job_ns_per_iteration = 0;
  limits.fetch_round_bytes = 1 + prng.below(10'000);
  if (prng.chance(1, 2)) limits.ns_per_starting_heartbeat = static_cast<std::int64_t>(prng.below(1'000'000'000));
}

constexpr std::int32_t fetch_timeout_ms = 2000;
constexpr Host client_host = 50;
constexpr Host stranger_host = 52;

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
    : SimCluster(options.seed, options.tell),
      options_(options),
      setting_(choose(prng_, options)),
      judge_(clock_, story_, ids_up_to(setting_.voters), fetch_timeout_ms * ms, setting_.session_ms * ms) {
  judge_.voted = [this](Machine& machine) { voted(machine); };
  judge_.downloads = [this] { snapshot_download_begins(); };
  judge_.has_looked_alive = [this](const core::BrokerIncarnation& broker) { return broker_has_looked_alive(broker); };
  build();
}

core::NodeConfig ClusterWorld::config_of(Id id) const {
  const std::vector<Id> quorum = ids_up_to(setting_.voters + (setting_.dynamic ? 1 : 0));
  core::NodeConfig config = controller_config(id, quorum, setting_.dynamic, setting_.metadata_version);
  choose_limits(options_.seed, is_busy() ? 5 : 2, config);
  config.fetch_timeout_ms = fetch_timeout_ms;
  config.fast_failover = options_.fast_failover;
  config.broker_session_timeout_ms = setting_.session_ms;
  config.broker_heartbeat_interval_ms = setting_.heartbeat_ms;
  if (options_.seed % 4 == 0) config.crash_detection = core::CrashDetection::off;
  if (options_.seed % 8 == 2) config.crash_detection = core::CrashDetection::silent;
  if (options_.seed % 3 == 1) config.leader_imbalance_check_interval_s = 5;
  config.spread_leaders = options_.seed % 3 == 0;
  config.max_idle_interval_ms = setting_.max_idle_ms;
  config.snapshot_interval_ms = setting_.snapshot_interval_ms;
  config.snapshot_bytes = setting_.snapshot_bytes;
  if (config.snapshot_bytes < config.fetch_snapshot_max_bytes)
    config.fetch_snapshot_max_bytes = 200;  // so that a snapshot needs several requests
  if (setting_.small_fetches) config.fetch_max_bytes = 300;
  if (is_busy()) configure_for_workload(options_.seed, options_.work, setting_.metadata_version, config);
  return config;
}

void ClusterWorld::build() {
  for (const Id id : ids_up_to(setting_.voters + (setting_.changing ? 1 : 0))) {
    log::LogOptions logs;
    choose_log_limits(options_.seed, logs, is_busy() ? 5 : 2);
    logs.cache_bytes = setting_.cache_bytes;
    if (setting_.snapshot_bytes < 10'000) {
      logs.segment_bytes = 6000;
      logs.retention_bytes = 10'000;
      logs.clean_interval_ms = 3000;
    }
    Machine& machine = add_controller(config_of(id), judge_, setting_.shards, logs);
    // In most clusters, the clocks are up to two hours wrong from the start.
    machine.set_clock_error((static_cast<std::int64_t>(options_.seed % 11) * id % 5 - 2) * 3'600'000);
    if (setting_.dynamic) machine.format(voter_set(ids_up_to(setting_.voters)));
  }
  for (int i = 1; i <= setting_.brokers; ++i) {
    ModelBroker::Options broker = broker_options(i);
    if (is_busy()) broker.dirs.push_back(DirectoryId{Uuid{3, 2000 + static_cast<std::uint64_t>(i)}});
    broker.expands_isrs = !is_busy();
    broker.heartbeat_interval_ms = setting_.heartbeat_ms;
    broker.recovery_ms = pick(50, 1500);
    broker.disks_may_fail = true;
    if (prng_.chance(1, 2))
      broker.misbehaviour = {
          .wrong_epoch = 30, .lower_offset = 50, .offset_beyond = 10, .late_duplicate = 100, .fenced_member = 300};
    if (options_.combined_nodes && i <= std::ssize(machines_)) combine(i, broker);
    add_broker(i, broker);
  }
  const std::vector<Host> hosts = controller_hosts();
  client_ = std::make_unique<TopicClient>(clock_, network_, no_disk_, client_host, hosts, prng_.next(), judge_, story_);
  client_->meets_rules = options_.work == Work::topic_rules;
  operator_port_ = make_client_port(operator_host);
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
  add_process(twin_);
  add_process(other_cluster_);
  add_process(client_);
  add_process(stranger_);
  add_process(operator_port_);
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
  end_broker_beside(machine);
  if (prng_.chance(1, 4) && !machine.has_damage()) backups_.insert_or_assign(machine.id(), machine.disk());
  plan(restart_after_ms, [this, &machine, half_open] {
    if (half_open) plug_in(machine);
    start(machine);
  });
}

void ClusterWorld::controller_ended(Machine& machine, Machine::Outcome outcome) {
  if (&machine == other_cluster_.get()) return machine.end(Machine::Loss::process);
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
void ClusterWorld::broker_ran(BrokerHost& host) {
  if (&host != twin_.get() && combined_.contains(host.broker().id().value)) check_replicas(host.broker());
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
  if (&host == dead_ || host.runs()) return;
  if (const Id id = host.broker().id().value; combined_.contains(id)) restart_combined_node(id);
  else host.start();
}

std::optional<std::string> ClusterWorld::run() {
  for (const auto& machine : machines_) start(*machine);
  for (const auto& broker : brokers_) plan(pick(0, 2000), [this, &broker] { start(*broker); });
  plan(1000, [this] { ask_for_producer_ids(); });
  plan(pick(2000, 5000), [this] { make_fault(); });
  if (workload_) plan(1000, [this] { run_workload(); });
  healing_ns_ = clock_.now_ns() + options_.faults_ms * ms;
  run_for(options_.faults_ms);
  if (has_failed()) return judge_.violation();
  heal();
  const BrokerView::Broker* dead = judge_.committed().broker(dead_->broker().id());
  if (dead != nullptr && !dead->fenced) story_.count("L2");
  const std::int64_t end_ns = clock_.now_ns() + max_healing_ms * ms;
  for (std::optional<std::string> why = "it was not checked"; why;) {
    run_for(100);
    if (has_failed()) return judge_.violation();
    why = why_not_healthy();
    if (!why && workload_) why = workload_->why_not_healthy();
    if (why && clock_.now_ns() >= end_ns) return why;
  }
  if (const auto why = check_that_cluster_stays_healthy()) return why;
  client_->check_remaining_requests();
  if (const auto why = check_that_a_crash_is_noticed()) return why;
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
