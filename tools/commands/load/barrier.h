// Synchronises the threads of `hayward load`: each thread has its share of the brokers, and all threads begin each
// phase together. No call blocks: a thread that waits for the others keeps running its ring, so that its brokers still
// send heartbeats.
// Owner: `hayward load`. Runs on any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>

namespace hayward::tools {

class LoadBarrier {
 public:
  explicit LoadBarrier(std::size_t threads) : threads_(threads) {}

  std::size_t threads() const { return threads_; }

  // Reports that the calling thread has reached the barrier, and returns a number for passed(). When all threads have
  // arrived, the barrier opens, and passed() returns true for this number.
  std::uint64_t arrive() {
    const std::lock_guard lock(mutex_);
    const std::uint64_t round = openings_.load(std::memory_order_relaxed);
    if (++arrived_ == threads_) {
      arrived_ = 0;
      shared_failure_ = failed_;
      openings_.store(round + 1, std::memory_order_release);
    }
    return round;
  }
  bool passed(std::uint64_t round) const { return openings_.load(std::memory_order_acquire) > round; }

  // Reports a failure. All threads see it after the next opening of the barrier.
  void fail() {
    const std::lock_guard lock(mutex_);
    failed_ = true;
  }
  // Whether a failure had been reported when the barrier last opened. Later reports do not count until it opens again,
  // so every thread gets the same answer.
  bool failed() const { return shared_failure_; }

  // Each thread calls this when it kills brokers. These brokers sent their last heartbeats between `first_ns` and
  // `last_ns`.
  void record_last_heartbeats(std::int64_t first_ns, std::int64_t last_ns) {
    const std::lock_guard lock(mutex_);
    first_heartbeat_ns_ = std::min(first_heartbeat_ns_, first_ns);
    last_heartbeat_ns_ = std::max(last_heartbeat_ns_, last_ns);
  }
  void forget_last_heartbeats() {
    const std::lock_guard lock(mutex_);
    first_heartbeat_ns_ = INT64_MAX;
    last_heartbeat_ns_ = 0;
  }
  // The earliest and the latest of all times that were passed to record_last_heartbeats(). Call these functions only
  // after the barrier has opened, and while no thread records new times.
  std::int64_t first_heartbeat_ns() const { return first_heartbeat_ns_; }
  std::int64_t last_heartbeat_ns() const { return last_heartbeat_ns_; }

  // A sweep ends for all threads after the same rate.
  void end_sweep_at(std::uint32_t rate) { last_rate_ = rate; }
  bool sweep_ends_at(std::uint32_t rate) const { return last_rate_ == rate; }

 private:
  const std::size_t threads_;
  std::mutex mutex_;
  std::size_t arrived_ = 0;
  bool failed_ = false;
  bool shared_failure_ = false;
  std::atomic<std::uint64_t> openings_ = 0;
  std::atomic<std::uint32_t> last_rate_ = 0;
  std::int64_t first_heartbeat_ns_ = INT64_MAX;
  std::int64_t last_heartbeat_ns_ = 0;
};

}  // namespace hayward::tools
