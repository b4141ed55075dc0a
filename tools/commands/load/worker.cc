// What the phases of a load have in common: connecting, measuring, and waiting for the other threads. See
// worker_phases.cc for the phases.
#include "tools/commands/load/worker.h"

#include <algorithm>

#include "engine/base/counted.h"

namespace hayward::tools {
namespace {

constexpr std::int64_t tick_ns = 5'000'000;
constexpr std::int64_t connect_timeout_ns = ms_to_ns(10'000);
// Stands for "no time limit": heartbeats in the background continue until the phase ends.
constexpr std::int64_t no_limit_ns = ms_to_ns(86'400'000);
constexpr const char* interruption = "the run was interrupted";

// Returns the ids of this thread's brokers, in ascending order. Broker number g belongs to thread g % threads. The
// phase `kill` stops the brokers with the highest numbers, so they are at the end of each thread's list.
std::vector<std::int32_t> ids_of(const LoadOptions& options, std::size_t thread, std::size_t threads) {
  std::vector<std::int32_t> ids;
  for (std::size_t g = thread; g < options.brokers; g += threads) {
    ids.push_back(options.first_id + static_cast<std::int32_t>(g));
  }
  return ids;
}

}  // namespace

KeepAlive::KeepAlive(ring::Port& port, std::vector<LoadBroker>& brokers, const Connections& connections,
                     double interval_s)
    : port_(port),
      brokers_(brokers),
      connections_(connections),
      interval_s_(interval_s),
      check_ns_(std::max(ms_to_ns(5), static_cast<std::int64_t>(interval_s * 1e9 / 20))),
      longest_silence_s_(interval_s),
      timer_(port, [](void* owner) { static_cast<KeepAlive*>(owner)->check(); }, this) {}

void KeepAlive::leave_to_phase(double period_s) { longest_silence_s_ = 1.5 * std::max(interval_s_, period_s); }

void KeepAlive::check() {
  const std::int64_t now_ns = port_.now_ns();
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    LoadConnection& connection = *connections_[i];
    const double silence_s = static_cast<double>(now_ns - connection.last_request_ns()) / 1e9;
    if (brokers_[i].running && connection.ready() && silence_s >= longest_silence_s_)
      connection.send_aside(next_heartbeat(brokers_[i]));
  }
  start();
}

LoadWorker::LoadWorker(ring::Port& port, const LoadTarget& target, const LoadOptions& options, Share share,
                       LoadBarrier& barrier, LogWatcher* watcher, RunUntil run_until, Progress progress)
    : port_(port),
      background_(port),
      target_(target),
      options_(options),
      share_(share),
      barrier_(barrier),
      watcher_(watcher),
      run_until_(std::move(run_until)),
      progress_(std::move(progress)),
      second_(
          port, [](void* owner) { static_cast<LoadWorker*>(owner)->on_second(); }, this),
      tick_(
          port,
          [](void* owner) {
            auto& load = *static_cast<LoadWorker*>(owner);
            if (load.waiting_) load.tick_.set(load.port_.now_ns() + tick_ns);
          },
          this),
      prng_(share.seed),
      brokers_(make_brokers(ids_of(options, share.thread, barrier.threads()), prng_)),
      killed_(share_of(options.brokers) - share_of(options.brokers - options.kill)),
      alive_(brokers_.size()),
      keep_alive_(port, brokers_, connections_, options.heartbeat_interval_s) {}

void LoadWorker::run() {
  if (progress_) second_.set(port_.now_ns() + ms_to_ns(1000));
  keep_alive_.start();
  for (const PhaseKind phase : options_.phases) {
    wait_for_all_threads();
    if (barrier_.failed()) break;
    run_phase(phase);
    if (interrupted()) fail(interruption);
  }
  if (!barrier_.failed()) run_sweep();
  for (const auto& observer : observers_) observer->stop();
  second_.set(INT64_MAX);
}

void LoadWorker::stay_alive_until(const std::function<bool()>& condition) {
  wait_for(condition);
  keep_alive_.stop();
}

void LoadWorker::add_to(Footprint& footprint) const {
  for (const LoadBroker& broker : brokers_) {
    if (broker.last_epoch != BrokerEpoch{-1}) footprint.brokers.push_back({broker.id, broker.last_epoch});
    if (broker.running) footprint.lives.push_back({broker.id, broker.epoch});
  }
  footprint.lives.insert(footprint.lives.end(), ended_lives_.begin(), ended_lives_.end());
  footprint.topics.insert(footprint.topics.end(), topics_.begin(), topics_.end());
}

void LoadWorker::on_second() {
  std::vector<const PhaseResult*> results;
  for (const Phase* phase : in_progress_) results.push_back(&phase->result());
  progress_(results);
  second_.set(port_.now_ns() + ms_to_ns(1000));
}

void LoadWorker::fail(std::string problem) {
  if (problem_.empty()) problem_ = interrupted() ? interruption : std::move(problem);
  barrier_.fail();
}

bool LoadWorker::wait_for(const Condition& condition, std::int64_t until_ns) {
  waiting_ = true;
  tick_.set(port_.now_ns() + tick_ns);
  run_until_([&] { return condition() || port_.now_ns() >= until_ns || (until_ns != INT64_MAX && interrupted()); });
  waiting_ = false;
  return condition();
}

void LoadWorker::wait_for_all_threads() {
  const std::uint64_t round = barrier_.arrive();
  wait_for([&] { return barrier_.passed(round); });
}

std::size_t LoadWorker::share_of(std::size_t count) const {
  return (count + barrier_.threads() - 1 - share_.thread) / barrier_.threads();
}

std::uint64_t LoadWorker::requests_of_clients(std::uint64_t count) const {
  std::uint64_t before = 0;
  for (std::size_t thread = 0; thread < share_.thread; ++thread) {
    before += (options_.clients + barrier_.threads() - 1 - thread) / barrier_.threads();
  }
  const std::uint64_t mine = share_of(options_.clients);
  return count * (before + mine) / options_.clients - count * before / options_.clients;
}

void LoadWorker::add_connections(OwnedConnections& connections, std::size_t count, net::ReceiveBuffers buffers) {
  while (connections.size() < count) {
    connections.push_back(std::make_unique<LoadConnection>(port_, background_, connections.size(), target_, buffers));
  }
}

void LoadWorker::connect(Phase::Connections connections) {
  for (const auto& connection : connections) connection->open();
  const auto all_ready = [&] {
    return std::ranges::all_of(connections, [](const auto& connection) { return connection->ready(); });
  };
  // Thousands of TLS handshakes take a while, so only a time without progress counts.
  std::ptrdiff_t ready = 0;
  while (!interrupted()) {
    if (wait_for(all_ready, port_.now_ns() + connect_timeout_ns)) return;
    const std::ptrdiff_t before = ready;
    ready = std::ranges::count_if(connections, [](const auto& connection) { return connection->ready(); });
    if (ready <= before) break;
  }
  fail("expected " + counted(connections.size(), "connection") + " within 10 s, found " + std::to_string(ready) +
       " (the other connections were refused or broke)");
}

void LoadWorker::connect_observers() {
  const std::size_t survivors = brokers_.size() - killed_;
  for (std::size_t i = 0; i < brokers_.size(); ++i) {
    // Hayward watches only brokers that fetch, as all real ones do. The fetches of the survivors show that these live.
    if (i >= share_of(options_.observers) && !options_.crash) continue;
    // A fetch with the id of a controller would be refused, or would count as the progress of that voter.
    if (std::ranges::count(options_.controller_ids, brokers_[i].id.value) > 0) continue;
    const int kernel_bytes = options_.crash && i >= survivors ? kafka_receive_buffer_bytes : 0;
    add_connections(observer_connections_, observers_.size() + 1,
                    {.bulk = &bulk_buffers_, .kernel_bytes = kernel_bytes});
    observers_.push_back(std::make_unique<Observer>(port_, *observer_connections_.back(), brokers_[i].id,
                                                    FetchSettings{options_.cluster_id, options_.fetch_version}, nullptr,
                                                    &fetch_queue_));
    brokers_[i].observer = observers_.back().get();
    if (i < survivors) ++surviving_observers_;
  }
  connect(observer_connections_);
  if (options_.from_end) {
    const LogEndWork& end = read_log_end(range(0, brokers_.size()));
    for (const auto& observer : observers_) observer->skip_to(end.high_watermark(), end.leader_epoch());
  }
  for (const auto& observer : observers_) observer->start();
}

Phase& LoadWorker::make_phase(const std::string& name, Phase::Connections connections, Work& work, Pace pace) {
  phases_.push_back(std::make_unique<Phase>(port_, name, connections, work, pace));
  return *phases_.back();
}

const PhaseResult& LoadWorker::measure(const std::string& name, Phase::Connections connections, Work& work, Pace pace) {
  Phase& phase = make_phase(name, connections, work, pace);
  if (!name.empty()) in_progress_.push_back(&phase);
  phase.start();
  wait_for([&] { return phase.done() || interrupted(); });
  phase.stop();
  wait_for([&] { return phase.done(); });
  if (!name.empty()) finish(phase);
  return phase.result();
}

void LoadWorker::finish(const Phase& phase) {
  std::erase(in_progress_, &phase);
  results_.push_back(phase.result());
}

void LoadWorker::with_heartbeats(const std::string& name, const std::function<void()>& run) {
  const double rate_per_s = static_cast<double>(alive_) / options_.heartbeat_interval_s;
  const BrokerRange alive = range(0, alive_);
  Phase& beats = make_phase(name + "/heartbeats", connections_of(alive),
                            make_work<HeartbeatWork>(alive, HeartbeatWork::Until::stopped),
                            {.rate_per_s = rate_per_s, .duration_ns = no_limit_ns, .drain_ns = options_.drain_ns});
  in_progress_.push_back(&beats);
  keep_alive_.leave_to_phase(options_.heartbeat_interval_s);
  beats.start();
  run();
  wait_for_all_threads();
  beats.stop();
  keep_alive_.take_back();
  wait_for([&] { return beats.done(); });
  finish(beats);
}

}  // namespace hayward::tools
