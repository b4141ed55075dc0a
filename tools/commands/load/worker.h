// One thread's share of a load. It runs the phases of the load in step with the other threads, with its own brokers and
// clients. In all phases but `steady`, the brokers also send heartbeats in the background.
// Owner: its thread. Must outlive its port.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/time.h"
#include "engine/host/ring/deadline_timer.h"
#include "tools/commands/load/barrier.h"
#include "tools/commands/load/broker_port.h"
#include "tools/commands/load/brokers.h"
#include "tools/commands/load/footprint.h"
#include "tools/commands/load/log_end.h"
#include "tools/commands/load/log_watcher.h"
#include "tools/commands/load/observer.h"
#include "tools/commands/load/options.h"
#include "tools/commands/load/phase.h"
#include "tools/commands/load/topics.h"

namespace hayward::tools {

// A phase sends only the heartbeats that it measures. But a running broker must keep its lease also while it waits: for
// other brokers to be unfenced, for other threads, or for its kill. So a broker that has been silent for too long sends
// a heartbeat that no phase counts.
// Must outlive its port. Only one thread may use it.
class KeepAlive {
 public:
  using Connections = std::vector<std::unique_ptr<LoadConnection>>;
  // Each broker that runs has the connection with the same index.
  KeepAlive(ring::Port& port, std::vector<LoadBroker>& brokers, const Connections& connections, double interval_s);

  void start() { timer_.set(port_.now_ns() + check_ns_); }
  void stop() { timer_.set(INT64_MAX); }
  // From now on, a phase sends a heartbeat of each broker every `period_s`. Heartbeats are added only if it fails to.
  void leave_to_phase(double period_s);
  void take_back() { longest_silence_s_ = interval_s_; }

 private:
  void check();

  ring::Port& port_;
  std::vector<LoadBroker>& brokers_;
  const Connections& connections_;
  const double interval_s_;
  const std::int64_t check_ns_;
  double longest_silence_s_;
  ring::DeadlineTimer timer_;
};

class LoadWorker {
 public:
  // Runs the port until the condition is true.
  using RunUntil = std::function<void(const std::function<bool()>& condition)>;
  // Called about once per second with the phases in progress.
  using Progress = std::function<void(const std::vector<const PhaseResult*>&)>;
  struct Share {
    std::size_t thread = 0;  // the number of this thread: 0 to barrier.threads() - 1
    std::uint64_t seed = 1;
  };
  // `watcher` may be nullptr if neither the phase alter-partition nor the phase kill will run.
  LoadWorker(ring::Port& port, const LoadTarget& target, const LoadOptions& options, Share share, LoadBarrier& barrier,
             LogWatcher* watcher, RunUntil run_until, Progress progress = {});

  // Runs all phases, one after the other. If a phase cannot do its work, the run ends and problem() says why.
  void run();
  // After run(): the brokers keep their leases until the condition is true. Nothing else changes, so other threads may
  // call the functions below meanwhile.
  void stay_alive_until(const std::function<bool()>& condition);
  // The results of the measured phases. All threads have the same phases in the same order, unless there was a problem.
  const std::vector<PhaseResult>& results() const { return results_; }
  // Why this thread ended the run early; empty if it did not.
  const std::string& problem() const { return problem_; }
  // Adds the brokers and topics of this thread.
  void add_to(Footprint& footprint) const;

 private:
  using OwnedConnections = std::vector<std::unique_ptr<LoadConnection>>;
  using Condition = std::function<bool()>;

  // The phases (worker_phases.cc).
  void run_phase(PhaseKind phase);
  void run_register();
  void run_unfence();
  const PhaseResult& send_heartbeats(const std::string& name, double rate_per_s, std::int64_t catch_up_ns);
  void run_sweep();
  void run_create();
  void run_alter_partition();
  void run_kill();
  void restart_killed_brokers();
  void register_and_unfence(const char* register_name, const char* unfence_name, BrokerRange brokers);
  const LogEndWork& read_log_end(BrokerRange brokers);
  void send_last_heartbeats(BrokerRange killed);
  void open_ports();
  void wait_until_watched();
  void expect_failover();
  void close_sockets(BrokerRange killed);
  void measure_failover();

  // What the phases have in common (worker.cc).
  void connect(Phase::Connections connections);
  void add_connections(OwnedConnections& connections, std::size_t count,
                       net::ReceiveBuffers buffers = {.of_port = true});
  void connect_observers();
  Phase& make_phase(const std::string& name, Phase::Connections connections, Work& work, Pace pace);
  // Runs a phase until its end. Its result is kept only if `name` is not empty.
  const PhaseResult& measure(const std::string& name, Phase::Connections connections, Work& work, Pace pace);
  void finish(const Phase& phase);
  template <class Kind, class... Arguments>
  Kind& make_work(Arguments&&... arguments) {
    works_.push_back(std::make_unique<Kind>(std::forward<Arguments>(arguments)...));
    return static_cast<Kind&>(*works_.back());
  }
  // Calls `run` while the brokers that are alive send heartbeats in the background. Measures these heartbeats as the
  // phase "`name`/heartbeats".
  void with_heartbeats(const std::string& name, const std::function<void()>& run);
  // Runs the port until the condition is true (returns true) or until the time `until_ns` (returns false). Checks the
  // condition at least every few milliseconds. An interruption of the run ends each wait that has a time limit.
  bool wait_for(const Condition& condition, std::int64_t until_ns = INT64_MAX);
  void wait_for_all_threads();
  void fail(std::string problem);
  bool interrupted() const { return options_.interrupted != nullptr && *options_.interrupted; }
  void on_second();
  BrokerRange range(std::size_t first, std::size_t count) { return {brokers_, first, count}; }
  Phase::Connections connections_of(const BrokerRange& range) const {
    return Phase::Connections(connections_).subspan(range.first, range.count);
  }
  Pace registration_pace() const { return {.duration_ns = give_up_ns(options_), .drain_ns = options_.drain_ns}; }
  // Divides `count` brokers or connections evenly among all threads, and returns how many this thread gets.
  std::size_t share_of(std::size_t count) const;
  // How many requests the clients of this thread send, if the clients of all threads together send `count`.
  std::uint64_t requests_of_clients(std::uint64_t count) const;
  bool first_thread() const { return share_.thread == 0; }
  // The number of brokers that are alive, in all threads together.
  std::size_t alive_in_all_threads() const { return options_.brokers - (alive_ < brokers_.size() ? options_.kill : 0); }

  ring::Port& port_;
  net::Background background_;
  LoadTarget target_;
  LoadOptions options_;
  Share share_;
  LoadBarrier& barrier_;
  LogWatcher* watcher_;
  RunUntil run_until_;
  Progress progress_;
  ring::DeadlineTimer second_;
  ring::DeadlineTimer tick_;
  bool waiting_ = false;
  Prng prng_;
  std::vector<LoadBroker> brokers_;  // the brokers that `kill` stops are at the end
  std::size_t killed_;               // number of brokers in brokers_ that the phase `kill` stops
  std::size_t alive_;                // how many of brokers_ send heartbeats; these come first
  OwnedConnections connections_;     // connections of brokers_
  KeepAlive keep_alive_;
  std::vector<Footprint::Life> ended_lives_;  // by the phase `kill`
  net::BulkBuffers bulk_buffers_;             // for observer_connections_
  FetchQueue fetch_queue_{port_};
  OwnedConnections client_connections_;
  OwnedConnections observer_connections_;  // for observers_
  std::size_t surviving_observers_ =
      0;  // how many of observers_ belong to brokers that `kill` spares; these come first
  std::vector<std::unique_ptr<Observer>> observers_;
  std::vector<std::unique_ptr<BrokerPort>> ports_;  // of the brokers that will crash
  std::vector<Footprint::Topics> topics_;
  std::vector<std::unique_ptr<Work>> works_;  // kept until the end, because connections may still refer to them
  std::vector<std::unique_ptr<Phase>> phases_;
  std::vector<const Phase*> in_progress_;
  std::vector<PhaseResult> results_;
  std::string problem_;
};

}  // namespace hayward::tools
