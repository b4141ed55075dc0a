// See runner.h.
#include "tools/commands/load/runner.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <latch>
#include <map>
#include <mutex>
#include <optional>

#include "engine/host/shard/shard_thread.h"
#include "tools/commands/load/worker.h"

namespace hayward::tools {
namespace {

constexpr ring::RingOptions load_ring{.entries = 2048, .recv_buffers = 1024, .recv_buffer_bytes = 4096};
constexpr ring::RingOptions watcher_ring{.entries = 64, .recv_buffers = 64, .recv_buffer_bytes = 65536};
constexpr std::int32_t watcher_id = 999'999'999;  // the replica id of the log watcher; no broker has it

// Collects the progress of all threads and prints it once per second.
class ProgressReporter {
 public:
  ProgressReporter(std::size_t threads, std::function<void(const std::vector<std::string>&)> print)
      : threads_(threads), print_(std::move(print)), begin_(std::chrono::steady_clock::now()) {}

  void update(std::size_t thread, const std::vector<const PhaseResult*>& results) {
    const std::lock_guard lock(mutex_);
    threads_[thread].clear();
    for (const PhaseResult* result : results) threads_[thread].push_back(*result);
    if (thread == 0) print();
  }

 private:
  void print() {
    const double elapsed_s = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin_).count();
    std::map<std::string, PhaseResult> merged;
    for (const auto& results : threads_) {
      for (const PhaseResult& result : results) {
        const auto [at, fresh] = merged.try_emplace(result.name, result);
        if (!fresh) at->second.add(result);
      }
    }
    std::vector<std::string> lines;
    for (const auto& [name, result] : merged) {
      const auto before = printed_.find(name);
      const bool continues = before != printed_.end() && before->second.sent <= result.sent;
      lines.push_back(progress_text(result, continues ? before->second : PhaseResult{}, elapsed_s));
    }
    if (!lines.empty()) print_(lines);
    printed_ = std::move(merged);
  }

  std::mutex mutex_;
  std::vector<std::vector<PhaseResult>> threads_;
  std::map<std::string, PhaseResult> printed_;
  std::function<void(const std::vector<std::string>&)> print_;
  std::chrono::steady_clock::time_point begin_;
};

bool needs_watcher(const LoadOptions& options) {
  return std::ranges::any_of(options.phases,
                             [](PhaseKind p) { return p == PhaseKind::kill || p == PhaseKind::alter_partition; });
}

// The log watcher and its thread. `thread` must be the last member, so that it is destroyed first: its ring uses the
// other members.
struct WatcherThread {
  LogWatcher watcher;
  std::unique_ptr<net::Background> background;
  std::unique_ptr<LoadConnection> connection;
  std::unique_ptr<Observer> observer;
  std::unique_ptr<shard::ShardThread> thread;

  std::optional<std::string> start(const RunOptions& options) {
    auto started = shard::ShardThread::start(
        {.name = "load-watcher", .core = -1, .ring = watcher_ring, .backend = options.backend},
        [&](ring::Port& port, shard::ShardLoop& loop) {
          background = std::make_unique<net::Background>(port);
          connection = std::make_unique<LoadConnection>(port, *background, 0, options.target);
          observer =
              std::make_unique<Observer>(port, *connection, NodeId{watcher_id},
                                         FetchSettings{options.load.cluster_id, options.load.fetch_version}, &watcher);
          connection->open();
          observer->start();
          loop.run([] {});
        });
    if (!started) return started.error().what;
    thread = std::move(*started);
    return std::nullopt;
  }
};

struct LoadThread {
  std::unique_ptr<LoadWorker> worker;  // must outlive the ring of its thread
  std::unique_ptr<shard::ShardThread> thread;
};

}  // namespace

std::vector<PhaseResult> merge(const std::vector<std::vector<PhaseResult>>& threads) {
  std::vector<PhaseResult> merged;
  for (const auto& results : threads) {
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (i == merged.size()) {
        merged.push_back(results[i]);
      } else if (merged[i].name == results[i].name) {
        merged[i].add(results[i]);
      }
    }
  }
  return merged;
}

std::expected<LoadOutcome, std::string> run_load(const RunOptions& options) {
  std::optional<WatcherThread> watcher;
  if (needs_watcher(options.load)) {
    if (auto error = watcher.emplace().start(options)) return std::unexpected(*error);
  }
  LoadBarrier barrier(options.threads);
  ProgressReporter reporter(options.threads, options.progress);
  std::latch ended(static_cast<std::ptrdiff_t>(options.threads));
  std::atomic<bool> brokers_may_stop = false;
  std::vector<LoadThread> threads(options.threads);
  for (std::size_t i = 0; i < threads.size(); ++i) {
    auto body = [&, i](ring::Port& port, shard::ShardLoop&) {
      const auto run_until = [&port](const std::function<bool()>& condition) {
        while (!condition()) port.run_once(true);
      };
      LoadWorker::Progress progress;
      if (options.progress) progress = [&reporter, i](const auto& results) { reporter.update(i, results); };
      threads[i].worker =
          std::make_unique<LoadWorker>(port, options.target, options.load, LoadWorker::Share{i, options.seed + i},
                                       barrier, watcher ? &watcher->watcher : nullptr, run_until, progress);
      threads[i].worker->run();
      ended.count_down();
      threads[i].worker->stay_alive_until([&] { return brokers_may_stop.load(); });
    };
    auto started = shard::ShardThread::start(
        {.name = "load-" + std::to_string(i), .core = -1, .ring = load_ring, .backend = options.backend}, body);
    if (!started) {
      // The threads that have started wait at the barrier until all threads arrive. To end them, report a failure, and
      // call arrive() once for each thread that could not be started.
      barrier.fail();
      for (std::size_t missing = i; missing < threads.size(); ++missing) {
        barrier.arrive();
        ended.count_down();
      }
      ended.wait();
      brokers_may_stop = true;
      return std::unexpected(started.error().what);
    }
    threads[i].thread = std::move(*started);
  }
  ended.wait();
  LoadOutcome outcome;
  std::vector<std::vector<PhaseResult>> results;
  for (LoadThread& thread : threads) {
    results.push_back(thread.worker->results());
    thread.worker->add_to(outcome.footprint);
    if (outcome.problem.empty()) outcome.problem = thread.worker->problem();
  }
  outcome.phases = merge(results);
  if (options.before_brokers_stop) options.before_brokers_stop(outcome);
  brokers_may_stop = true;
  for (LoadThread& thread : threads) thread.thread.reset();
  return outcome;
}

}  // namespace hayward::tools
