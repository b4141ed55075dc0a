// The CPU time that the calling thread has used. It is only for metrics, so the simulator does not replace it.
#pragma once

#include <cstdint>
#include <ctime>

namespace hayward::ring {

inline std::int64_t thread_cpu_ns() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::int64_t{used.tv_sec} * 1'000'000'000 + used.tv_nsec;
}

}  // namespace hayward::ring
