// Measures the CPU time of the controller's long steps. Unlike their duration, it does not grow when other processes
// use the same core. Reading the CPU clock is a system call, so short steps share one reading. A result can therefore
// be up to half a millisecond too high, but never too low. Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstdint>

#include "engine/host/metrics/metrics.h"
#include "engine/host/ring/thread_cpu.h"

namespace hayward::driver {

class StepMeter {
 public:
  void begin(std::int64_t now_ns) {
    if (now_ns - read_at_ns_ < precision_ns) return;
    read_at_ns_ = now_ns;
    cpu_ns_ = ring::thread_cpu_ns();
  }

  void end(std::int64_t duration_ns, metrics::ControllerMetrics& to) const {
    const std::int64_t ns =
        duration_ns < precision_ns ? duration_ns : std::min(duration_ns, ring::thread_cpu_ns() - cpu_ns_);
    to.step_cpu.record(ns);
    to.longest_step_cpu_ns = std::max<std::uint64_t>(to.longest_step_cpu_ns, static_cast<std::uint64_t>(ns));
  }

 private:
  static constexpr std::int64_t precision_ns = 500'000;
  std::int64_t read_at_ns_ = 0;
  std::int64_t cpu_ns_ = 0;
};

}  // namespace hayward::driver
