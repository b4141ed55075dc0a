// Simulated files are small. With the real limits, each would be written, read and deleted in one piece. So many
// seeds choose tiny limits, and faults then happen between the pieces.
#pragma once

#include <cstdint>

#include "engine/base/prng.h"
#include "log/io/limits.h"

namespace hayward::sim {

// One of `one_in` seeds keeps the real limits.
inline void choose_log_limits(std::uint64_t seed, log::LogLimits& limits, std::uint64_t one_in = 2) {
  Prng prng(seed ^ 0x106);
  if (prng.chance(1, one_in)) return;
  limits.batches_per_write = 2 + prng.below(8);
  limits.bytes_per_write = 500 + prng.below(3000);
  limits.bytes_per_scan = 500 + prng.below(3000);
  limits.bytes_per_sync = 300 + static_cast<std::int64_t>(prng.below(2000));
  limits.bytes_per_deletion = 500 + prng.below(2000);
  limits.files_for_replicas = 1 + static_cast<int>(prng.below(2));
  if (one_in == 2) return;
  limits.deletion_pause_ms = 1 + static_cast<std::int64_t>(prng.below(20));
  limits.mark_sync_delay_ms = 1 + static_cast<std::int64_t>(prng.below(2000));
}

}  // namespace hayward::sim
