// The latencies and rates of the last ten minutes, in intervals of five seconds. They are computed from counters that
// only increase.
// Owner: the thread of the HTTP server.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>

#include "engine/host/metrics/metrics.h"

namespace hayward::tools {

enum class Series : std::uint8_t {
  heartbeats,  // heartbeat requests: the time from their last byte until the response
  changes,     // requests that change metadata: the time from their last byte until the response
  event_wait,  // for event_wait, event_work, commit and sync, see metrics::ControllerMetrics
  event_work,
  commit,
  sync,
  loop,             // how long each loop iteration of any shard took
  controller_loop,  // how long each loop iteration of shard 0 took
  count_,
};
inline constexpr auto series_count = static_cast<std::size_t>(Series::count_);

// The number of durations in each bucket of a histogram. add() adds another histogram, and since() returns the increase
// since an earlier time.
struct Distribution {
  std::array<std::uint64_t, metrics::Histogram::bucket_count> counts{};
  std::uint64_t sum_ns = 0;

  void add(const metrics::Histogram& histogram);
  void add(const Distribution& other);
  Distribution since(const Distribution& before) const;
  std::uint64_t count() const;
  // In milliseconds; 0 if nothing was measured.
  double mean_ms() const;
  double quantile_ms(double quantile) const;
};

class History {
 public:
  static constexpr std::size_t intervals = 120;
  static constexpr std::int64_t interval_ns = ms_to_ns(5000);

  struct Sources {
    std::span<const metrics::ShardMetrics> shards;
    const metrics::ControllerMetrics& controller;
  };
  struct Interval {
    std::int64_t length_ns = 0;
    std::int64_t end_wall_ms = 0;
    std::int64_t appended = 0;  // records that were added to the log
    std::array<Distribution, series_count> series{};
  };

  explicit History(const Sources& sources) : sources_(sources) {}

  // Call this about once a second. `log_end` is the end offset of the log.
  void update(std::int64_t now_ns, std::int64_t wall_ms, std::int64_t log_end);

  const std::deque<Interval>& all() const { return all_; }
  // What was measured in the last `count` intervals.
  Interval last(std::size_t count) const;

 private:
  std::array<Distribution, series_count> read() const;

  Sources sources_;
  std::deque<Interval> all_;
  std::array<Distribution, series_count> before_{};
  std::int64_t before_ns_ = 0;  // 0: no update yet
  std::int64_t log_end_ = 0;
};

}  // namespace hayward::tools
