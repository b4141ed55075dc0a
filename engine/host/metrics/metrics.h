// Counters and histograms of a running server. Each is written by one thread, and may be read by any thread at any time
// without a lock.
// Owner: the shard that writes them. Any thread may read.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "engine/base/time.h"

namespace hayward::metrics {

class Counter {
 public:
  Counter() = default;
  Counter(const Counter& other) : value_(other) {}
  Counter& operator=(const Counter& other) { return *this = static_cast<std::uint64_t>(other); }
  Counter& operator=(std::uint64_t value) {
    value_.store(value, std::memory_order_relaxed);
    return *this;
  }
  Counter& operator+=(std::uint64_t more) { return *this = *this + more; }
  Counter& operator-=(std::uint64_t less) { return *this = *this - less; }
  Counter& operator++() { return *this += 1; }
  Counter& operator--() { return *this -= 1; }
  operator std::uint64_t() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> value_ = 0;
};

// Counts durations in buckets from 1 microsecond to 2 minutes. From 4 microseconds on, the width of a bucket is at most
// a quarter of its lower bound.
class Histogram {
 public:
  static constexpr std::size_t bucket_count = 104;

  void record(std::int64_t ns) {
    ++buckets_[bucket_of(ns)];
    sum_ns_ += ns > 0 ? static_cast<std::uint64_t>(ns) : 0;
  }
  std::uint64_t bucket(std::size_t index) const { return buckets_[index]; }
  std::uint64_t sum_ns() const { return sum_ns_; }

  // A unit is 1024 ns. From 4 units on, four buckets cover the range from each power of two to the next.
  static std::size_t bucket_of(std::int64_t ns) {
    if (ns < 4 * unit_ns) return ns < 0 ? 0 : static_cast<std::size_t>(ns / unit_ns);
    const auto units = static_cast<std::uint64_t>(ns / unit_ns);
    const auto octave = static_cast<std::size_t>(std::bit_width(units)) - 1;
    const std::size_t bucket = (octave - 1) * 4 + ((units >> (octave - 2)) & 3);
    return bucket < bucket_count ? bucket : bucket_count - 1;
  }
  // All values in the bucket are below this bound.
  static std::int64_t bound_ns(std::size_t bucket) {
    if (bucket < 4) return static_cast<std::int64_t>(bucket + 1) * unit_ns;
    return static_cast<std::int64_t>(bucket % 4 + 5) * unit_ns << (bucket / 4 - 1);
  }

 private:
  static constexpr std::int64_t unit_ns = 1024;

  std::array<Counter, bucket_count> buckets_{};
  Counter sum_ns_;
};

// Written by one shard.
struct ShardMetrics {
  // The size of `requests`, which has an entry for each API key. The last entry also counts all higher keys.
  static constexpr std::size_t api_count = 96;

  Histogram loop;  // how long each loop iteration took: new input may have waited that long
  // For each API key: the time from the arrival of the last byte of a request until the kernel has taken the whole
  // response.
  std::array<Histogram, api_count> requests;
  Counter connections;  // open now

  static std::size_t api_index(std::int16_t api_key) {
    const auto key = static_cast<std::size_t>(api_key);
    return api_key >= 0 && key < api_count - 1 ? key : api_count - 1;
  }
};

// The connections to other controllers. Written by shard 0.
struct PeerMetrics {
  Counter opened;
  Counter closed;
  Counter requests;
  Counter responses;
  Counter bytes_in;
  Counter bytes_out;
};

// Written by shard 0.
struct ControllerMetrics {
  Histogram event_wait;  // from the arrival of a request until the controller has begun to handle it
  Histogram event_work;  // how long the controller took to handle an event
  Histogram step_cpu;    // the same in CPU time
  Counter longest_step_cpu_ns;
  Histogram commit;            // on the leader: from the append of a batch until its commit
  Histogram sync;              // from the append of a batch until it is on stable storage
  Counter unwritten_since_ns;  // append time of the oldest batch that is not on stable storage yet; 0: no such batch
  PeerMetrics peers;
};

}  // namespace hayward::metrics
