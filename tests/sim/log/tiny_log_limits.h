// Simulated files are small. With the real limits, each would be written, read and deleted in one piece. So half of the
// seeds choose tiny limits, and faults then happen between the pieces.
#pragma once

#include <cstdint>

#include "engine/base/prng.h"
#include "log/io/limits.h"

namespace hayward::sim {

inline void choose_log_limits(std::uint64_t seed, log::LogLimits& limits) {
  Prng prng(seed ^ 0x106);
  if (prng.chance(1, 2)) return;
  limits.batches_per_write = 2 + prng.below(8);
  limits.bytes_per_write = 500 + prng.below(3000);
  limits.bytes_per_scan = 500 + prng.below(3000);
  limits.bytes_per_sync = 300 + static_cast<std::int64_t>(prng.below(2000));
  limits.bytes_per_deletion = 500 + prng.below(2000);
  limits.files_for_replicas = 1 + static_cast<int>(prng.below(2));
}

}  // namespace hayward::sim
