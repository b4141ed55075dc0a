// Watches the metadata log while brokers are killed: how many partitions get a new leader, and when. It reads the log
// on its own thread and connection, so that the measured connections are not disturbed. Only committed records count.
// Owner: `hayward load`. The on_... functions run on the watcher's thread; any thread may call the other functions.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <set>
#include <string_view>
#include <vector>

#include "engine/core/image/image.h"
#include "tools/commands/load/alter_partition.h"
#include "tools/commands/load/histogram.h"
#include "tools/commands/load/observer.h"

namespace hayward::tools {

// What happened to the partitions whose leaders were killed.
struct Failover {
  std::uint64_t led = 0;         // partitions that the brokers led before they were killed
  std::uint64_t moved = 0;       // partitions that have a new leader
  std::uint64_t leaderless = 0;  // partitions without a leader, because no replica could take over
  std::uint64_t waiting = 0;     // partitions that still have a killed broker as leader
  Histogram after_expiry;        // for each leader change: the time since the sessions of all killed brokers ended
  Histogram after_kill;          // the same, since the kill
  std::int64_t kill_ns = 0;
  std::uint64_t fenced_early = 0;  // killed brokers that were fenced before the first session ended
  std::uint64_t fenced = 0;        // killed brokers that are fenced
  std::uint64_t too_early = 0;     // fencings and leader changes before the first session of a killed broker ended
  std::int64_t first_ns = 0;       // time of the first change of a leader, by the port's clock; 0: none yet
  std::int64_t last_ns = 0;
  std::int64_t last_fenced_ns = 0;
};

class LogWatcher final : public ObserverSink {
 public:
  LogWatcher() { image_.set_committed(Offset{INT64_MAX}); }  // so that it keeps no old values
  void on_batches(Bytes batches) override;
  void on_fetched(const Fetched& fetched) override;

  // Returns true if a fetch that was sent at the time `ns` or later has found no new records. This object then knows
  // all records that were committed before `ns`.
  bool caught_up_since(std::int64_t ns) const { return caught_up_ns_.load(std::memory_order_acquire) >= ns; }
  // Starts the measurement. `brokers` have stopped sending heartbeats. The first of their sessions ends at
  // first_expiry_ns, the last one at expiry_ns.
  void expect_failover(std::vector<NodeId> brokers, std::int64_t first_expiry_ns, std::int64_t expiry_ns);
  // Call this after expect_failover(), and before the brokers close their connections.
  void note_kill(std::int64_t kill_ns);
  // Whether every killed broker is fenced and leads no partition.
  bool finished() const { return completed_.load(std::memory_order_acquire); }
  Failover failover() const;
  // Returns up to `limit` partitions that have at least two in-sync replicas, all of them on unfenced brokers. The
  // names of their topics begin with the prefix.
  std::vector<LedPartition> partitions_to_alter(std::string_view topic_prefix, std::size_t limit) const;

 private:
  struct Pending {
    Offset last;
    Buffer bytes;
  };
  void apply(Bytes batch, std::int64_t seen_ns);
  bool is_killed(NodeId broker) const;
  void count_new_leader(Bytes record, std::int64_t seen_ns);
  void count_fences(std::int64_t seen_ns);

  std::atomic<std::int64_t> caught_up_ns_ = 0;
  std::atomic<bool> completed_ = false;
  mutable std::mutex mutex_;
  core::Image image_{true};
  Arena arena_;
  std::deque<Pending> pending_;  // fetched, but not committed yet; for the watcher's thread only
  std::vector<NodeId> killed_;   // sorted
  std::set<NodeId> unfenced_;
  std::int64_t first_expiry_ns_ = 0;
  std::int64_t expiry_ns_ = 0;
  Failover failover_;
};

}  // namespace hayward::tools
