// The date and time of the system, for threads that have no ring::Port. Other threads use Port::wall_ms(), which tests
// can simulate.
// Owner: engine/host/ring. Runs on any thread.
#pragma once

#include <cstdint>
#include <ctime>

namespace hayward::ring {

// Milliseconds since 1970.
inline std::int64_t system_wall_ms() {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

// The clock of Port::now_ns(), for threads that have no port.
inline std::int64_t system_mono_ns() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1'000'000'000 + now.tv_nsec;
}

}  // namespace hayward::ring
