// The phases of a load, as one thread runs them.
#include <algorithm>

#include "tools/commands/load/alter_partition.h"
#include "tools/commands/load/worker.h"

namespace hayward::tools {
namespace {

// A time limit that is long enough for any number of requests. The phase ends earlier, when all requests are done.
constexpr std::int64_t requests_limit_ns = ms_to_ns(3'600'000);
constexpr std::int64_t last_heartbeats_limit_ns = ms_to_ns(2'000);
constexpr std::int64_t watch_limit_ns = ms_to_ns(1'000);
constexpr std::int64_t starting_pause_ns = ms_to_ns(10);  // as in Kafka's BrokerLifecycleManager
constexpr std::int64_t sweep_catch_up_ns = ms_to_ns(1'000);
constexpr std::size_t most_partitions_altered = 20'000;

double ms(std::int64_t ns) { return static_cast<double>(ns) / 1e6; }

std::int64_t session_ns(const LoadOptions& options) {
  return static_cast<std::int64_t>(options.session_timeout_s * 1e9);
}

}  // namespace

void LoadWorker::run_phase(PhaseKind phase) {
  switch (phase) {
    case PhaseKind::register_: return run_register();
    case PhaseKind::unfence: return run_unfence();
    case PhaseKind::steady: return void(send_heartbeats("steady", options_.rate_per_s, options_.drain_ns));
    case PhaseKind::create: return run_create();
    case PhaseKind::alter_partition: return run_alter_partition();
    case PhaseKind::kill: return run_kill();
    case PhaseKind::return_: return restart_killed_brokers();
  }
}

void LoadWorker::run_register() {
  add_connections(connections_, brokers_.size());
  connect(connections_);
  connect_observers();
  open_ports();
  wait_for_all_threads();
  if (barrier_.failed()) return;
  register_and_unfence("register", nullptr, range(0, brokers_.size()));
}

// The brokers that will crash listen only at the address from which their heartbeats come, because the watch
// connections go there.
void LoadWorker::open_ports() {
  for (std::size_t i = 0; options_.crash && problem_.empty() && i < killed_; ++i) {
    const std::size_t broker = brokers_.size() - killed_ + i;
    if (i == ports_.size()) ports_.push_back(std::make_unique<BrokerPort>(port_));
    sockaddr_storage address{};
    if (connections_[broker]->local_address(address) < 0)
      return fail("expected a connection for each broker, found that one has broken");
    const auto opened = ports_[i]->open(address);
    if (!opened) return fail("--crash: cannot listen on a port: " + opened.error());
    brokers_[broker].port = *opened;
  }
}

void LoadWorker::run_unfence() { register_and_unfence(nullptr, "unfence", range(0, brokers_.size())); }

void LoadWorker::register_and_unfence(const char* register_name, const char* unfence_name, BrokerRange brokers) {
  if (register_name != nullptr) {
    measure(register_name, connections_of(brokers), make_work<RegisterWork>(brokers, options_.cluster_id),
            registration_pace());
    const auto unregistered = [](const LoadBroker& b) { return b.epoch == BrokerEpoch{-1}; };
    if (std::ranges::any_of(brokers.all, unregistered)) {
      return fail(
          "expected every broker to be registered, found errors (DUPLICATE_BROKER_REGISTRATION: brokers of an earlier "
          "load are still alive; choose another --first-id, or wait until their sessions have ended)");
    }
    const Offset last{read_log_end(brokers).high_watermark().value - 1};
    for (LoadBroker& broker : std::span(brokers.all).subspan(brokers.first, brokers.count))
      set_metadata_offset(broker, last);
  }
  if (unfence_name == nullptr) return;
  auto& unfence = make_work<HeartbeatWork>(brokers, HeartbeatWork::Until::unfenced);
  Pace pace = registration_pace();
  pace.pause_ns = starting_pause_ns;
  measure(unfence_name, connections_of(brokers), unfence, pace);
  if (!unfence.finished()) fail("expected every broker to be unfenced, found some fenced");
}

const LogEndWork& LoadWorker::read_log_end(BrokerRange brokers) {
  auto& end = make_work<LogEndWork>();
  measure("", connections_of(brokers), end, {.duration_ns = give_up_ns(options_), .drain_ns = options_.drain_ns});
  if (brokers.count > 0 && end.high_watermark() <= Offset{0})
    fail("expected the end offset of the metadata log, found no valid response");
  return end;
}

const PhaseResult& LoadWorker::send_heartbeats(const std::string& name, double rate_per_s, std::int64_t catch_up_ns) {
  const BrokerRange alive = range(0, alive_);
  const double share =
      static_cast<double>(alive_) / static_cast<double>(std::max<std::size_t>(1, alive_in_all_threads()));
  Pace pace{.rate_per_s = rate_per_s * share,
            .duration_ns = static_cast<std::int64_t>(options_.duration_s * 1e9),
            .drain_ns = options_.drain_ns,
            .catch_up_ns = catch_up_ns};
  // Spreads the requests of the threads evenly over time.
  if (rate_per_s > 0) pace.offset_ns = static_cast<std::int64_t>(static_cast<double>(share_.thread) * 1e9 / rate_per_s);
  keep_alive_.leave_to_phase(pace.rate_per_s > 0 ? static_cast<double>(alive_) / pace.rate_per_s : 0);
  const PhaseResult& result =
      measure(name, connections_of(alive), make_work<HeartbeatWork>(alive, HeartbeatWork::Until::stopped), pace);
  keep_alive_.take_back();
  return result;
}

// Higher rates would show nothing new once the brokers cannot catch up with their schedule, or requests fail.
void LoadWorker::run_sweep() {
  if (options_.sweep.empty()) return;
  wait_for([] { return false; }, port_.now_ns() + sweep_catch_up_ns);  // the brokers still fetch what the phases wrote
  std::uint32_t previous = UINT32_MAX;
  for (const std::uint32_t rate : options_.sweep) {
    wait_for_all_threads();
    if (barrier_.failed() || barrier_.sweep_ends_at(std::exchange(previous, rate))) return;
    if (!send_heartbeats(std::string(sweep_prefix) + std::to_string(rate), rate, sweep_catch_up_ns).is_flawless())
      barrier_.end_sweep_at(rate);
    if (interrupted() || !std::ranges::all_of(connections_of(range(0, alive_)), &LoadConnection::is_open))
      fail("expected a connection for each broker, found that one has broken");
  }
}

void LoadWorker::run_create() {
  add_connections(client_connections_, share_of(options_.clients));
  connect(client_connections_);
  TopicsOptions topics{
      .prefix = options_.topic_prefix + std::to_string(share_.thread) + "-" + std::to_string(phases_.size()) + "-",
      .count = requests_of_clients(options_.topics),
      .partitions = options_.partitions,
      .replication_factor = options_.replication_factor,
      .placement = {}};
  for (std::size_t g = 0; options_.survivors_percent >= 0 && g < options_.brokers; ++g) {
    auto& side = g < options_.brokers - options_.kill ? topics.placement.alive : topics.placement.killed;
    side.push_back(NodeId{options_.first_id + static_cast<std::int32_t>(g)});
  }
  topics.placement.survivors_percent = static_cast<unsigned>(std::max(0, options_.survivors_percent));
  with_heartbeats("create", [&] {
    const PhaseResult& result = measure("create", client_connections_, make_work<CreateTopicsWork>(topics),
                                        {.duration_ns = requests_limit_ns, .drain_ns = options_.drain_ns});
    topics_.push_back({topics.prefix, result.sent, result.ok});
  });
}

void LoadWorker::run_alter_partition() {
  add_connections(client_connections_, share_of(options_.clients));
  connect(client_connections_);
  with_heartbeats("alter-partition", [&] {
    const std::int64_t now_ns = port_.now_ns();
    if (first_thread() && !wait_for([&] { return watcher_->caught_up_since(now_ns); }, now_ns + give_up_ns(options_))) {
      fail("expected to read the metadata log to its end, found that fetches failed");
    }
    wait_for_all_threads();
    std::vector<LedPartition> all = watcher_->partitions_to_alter(options_.topic_prefix, most_partitions_altered);
    if (all.empty())
      fail("expected partitions of this run with two or more replicas in sync, found none; run the phase create first");
    std::vector<LedPartition> mine;
    for (std::size_t i = share_.thread; i < all.size(); i += barrier_.threads()) mine.push_back(std::move(all[i]));
    wait_for_all_threads();  // every thread must choose its partitions before any thread changes one
    measure("alter-partition", client_connections_,
            make_work<AlterPartitionWork>(std::move(mine), client_connections_.size(),
                                          requests_of_clients(options_.alter_partitions)),
            {.duration_ns = requests_limit_ns, .drain_ns = options_.drain_ns});
  });
}

void LoadWorker::run_kill() {
  alive_ = brokers_.size() - killed_;
  with_heartbeats("kill", [&] {
    const std::int64_t now_ns = port_.now_ns();
    if (first_thread()) {
      barrier_.forget_last_heartbeats();
      if (!wait_for([&] { return watcher_->caught_up_since(now_ns); }, now_ns + give_up_ns(options_))) {
        fail("expected to read the metadata log to its end, found that fetches failed");
      }
    }
    wait_until_watched();
    wait_for_all_threads();
    send_last_heartbeats(range(alive_, killed_));
    wait_for_all_threads();
    if (first_thread()) expect_failover();
    wait_for_all_threads();  // a controller may react at once, so the watcher must be ready first
    close_sockets(range(alive_, killed_));
    measure_failover();
  });
}

// A real broker has run for a while when it crashes, so the controller knows its port. Java never connects, so the
// wait is short.
void LoadWorker::wait_until_watched() {
  wait_for([&] { return std::ranges::all_of(ports_, &BrokerPort::is_watched); },
           port_.now_ns() + std::min(watch_limit_ns, session_ns(options_) / 4));
}

// The brokers in `killed` send their last heartbeats at the same time, so that their sessions end together.
void LoadWorker::send_last_heartbeats(BrokerRange killed) {
  for (LoadBroker& broker : std::span(killed.all).subspan(killed.first, killed.count)) {
    broker.running = false;
    ended_lives_.push_back({broker.id, broker.epoch, true});
  }
  const auto connections = connections_of(killed);
  const PhaseResult& last = measure("", connections, make_work<HeartbeatWork>(killed, HeartbeatWork::Until::once),
                                    {.duration_ns = last_heartbeats_limit_ns, .drain_ns = last_heartbeats_limit_ns});
  if (!connections.empty()) barrier_.record_last_heartbeats(last.begin_ns, last.end_ns);
}

void LoadWorker::expect_failover() {
  std::vector<NodeId> killed;
  for (std::size_t g = options_.brokers - options_.kill; g < options_.brokers; ++g) {
    killed.push_back(NodeId{options_.first_id + static_cast<std::int32_t>(g)});
  }
  watcher_->expect_failover(killed, barrier_.first_heartbeat_ns() + session_ns(options_),
                            barrier_.last_heartbeat_ns() + session_ns(options_));
  watcher_->note_kill(options_.crash ? port_.now_ns() : barrier_.last_heartbeat_ns());
}

void LoadWorker::close_sockets(BrokerRange killed) {
  for (const auto& port : ports_) port->close();
  wait_for([&] { return std::ranges::all_of(ports_, &BrokerPort::closed); });
  const auto connections = connections_of(killed);
  for (const auto& connection : connections) connection->close();
  for (std::size_t i = surviving_observers_; i < observers_.size(); ++i) {
    observers_[i]->stop();
    observer_connections_[i]->close();
  }
  wait_for(
      [&] { return std::ranges::all_of(connections, [](const auto& connection) { return connection->closed(); }); },
      port_.now_ns() + last_heartbeats_limit_ns);
}

void LoadWorker::measure_failover() {
  PhaseResult result;
  result.name = "kill";
  result.begin_ns = INT64_MAX;  // only the first thread sets a real time, and merge() keeps the earliest
  if (first_thread()) {
    const std::int64_t expiry_ns = barrier_.last_heartbeat_ns() + session_ns(options_);
    wait_for([&] { return watcher_->finished(); }, expiry_ns + give_up_ns(options_));
    const Failover failover = watcher_->failover();
    const std::int64_t now_ns = port_.now_ns();
    result.begin_ns = expiry_ns;
    result.end_ns = std::max(expiry_ns, std::max(failover.last_ns, failover.last_fenced_ns));
    result.latency = failover.after_expiry;
    result.sent = failover.led;
    result.ok = failover.moved + failover.leaderless;
    result.unanswered = failover.waiting;
    result.since_kill = failover.after_kill;
    for (std::uint64_t i = 0; i < failover.waiting; ++i) {
      result.latency.record(now_ns - expiry_ns);
      result.since_kill->record(now_ns - failover.kill_ns);
    }
    if (failover.fenced < options_.kill) result.errors["NOT_FENCED"] = options_.kill - failover.fenced;
    if (failover.too_early > 0 && !options_.crash) result.errors["TOO_EARLY"] = failover.too_early;
    const bool ended = failover.waiting == 0 && failover.fenced >= options_.kill;
    const std::int64_t outage_end_ns = ended ? std::max(failover.last_ns, failover.last_fenced_ns) : now_ns;
    result.details = {{"killed", static_cast<double>(options_.kill)},
                      {"outage_ms", ms(outage_end_ns - failover.kill_ns)},
                      {"led", static_cast<double>(failover.led)},
                      {"moved", static_cast<double>(failover.moved)},
                      {"leaderless", static_cast<double>(failover.leaderless)}};
    if (failover.first_ns != 0) result.details["first_change_ms"] = ms(failover.first_ns - expiry_ns);
    if (failover.first_ns != 0) result.details["last_change_ms"] = ms(failover.last_ns - expiry_ns);
    if (failover.fenced > 0) result.details["last_fenced_ms"] = ms(failover.last_fenced_ns - expiry_ns);
    for (const std::string event : {"first_change", "last_change", "last_fenced"}) {
      if (result.details.contains(event + "_ms"))
        result.details[event + "_since_kill_ms"] = result.detail(event + "_ms") + ms(expiry_ns - failover.kill_ns);
    }
    if (options_.crash) result.details["fenced_early"] = static_cast<double>(failover.fenced_early);
  }
  if (options_.crash) {  // merge() adds up the threads
    result.details["crashed"] = static_cast<double>(ports_.size());
    result.details["probed"] = static_cast<double>(std::ranges::count_if(ports_, &BrokerPort::is_watched));
  }
  results_.push_back(std::move(result));
}

void LoadWorker::restart_killed_brokers() {
  const BrokerRange returning = range(alive_, killed_);
  with_heartbeats("return", [&] {
    for (std::size_t i = returning.first; i < brokers_.size(); ++i) {
      brokers_[i].incarnation = IncarnationId{prng_.uuid()};
      brokers_[i].epoch = BrokerEpoch{-1};
    }
    connect(connections_of(returning));
    open_ports();
    for (std::size_t i = surviving_observers_; i < observers_.size(); ++i) {
      observer_connections_[i]->open();
      observers_[i]->start();
    }
    wait_for_all_threads();
    register_and_unfence("return", "return/unfence", returning);
  });
  alive_ = brokers_.size();
}

}  // namespace hayward::tools
