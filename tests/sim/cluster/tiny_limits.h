// Simulated clusters are small. With the real limits, nearly all their work would fit into one step. So many
// seeds choose tiny limits, and faults then hit the jobs in the middle of their work.
#pragma once

#include <cstdint>

#include "engine/base/prng.h"
#include "engine/core/limits.h"

namespace hayward::sim {

// One of `one_in` seeds keeps the real limits.
inline void choose_limits(std::uint64_t seed, std::uint64_t one_in, core::WorkLimits& limits) {
  Prng prng(~seed);
  if (prng.chance(1, one_in)) return;
  for (std::size_t* limit : {&limits.records_per_step, &limits.partitions_per_slice, &limits.partitions_per_scan,
                             &limits.snapshot_slice_entries, &limits.resources_per_step, &limits.tokens_per_step,
                             &limits.freed_per_step, &limits.max_skipped_steps, &limits.max_uncommitted_slices,
                             &limits.max_uncommitted_records, &limits.max_queued_bytes}) {
    if (prng.chance(3, 4)) *limit = 1 + prng.below(std::uint64_t{2} << prng.below(4));
  }
  if (seed % 7 != 0) limits.records_per_whole_fence = 0;
  limits.brokers_per_slice = 1 + seed % 3;
  limits.steps_per_iteration = 1 + prng.below(2);
  if (prng.chance(1, 3)) limits.request_ns_per_iteration = 0;  // every request is queued
  if (prng.chance(1, 2)) limits.window_bytes = 1 + prng.below(1000);
  for (std::size_t* limit : {&limits.fetches_per_slice, &limits.unpaced_brokers, &limits.catch_up_reads})
    *limit = 1 + prng.below(2);
  for (std::size_t* limit : {&limits.fetch_bytes_per_slice, &limits.catch_up_bytes, &limits.min_catch_up_piece_bytes})
    *limit = 300 + prng.below(2000);
  limits.ns_per_paced_fetch = limits.max_fetch_round_ns = 10'000'000;
  if (one_in > 2 && prng.chance(1, 3)) limits.job_ns_per_iteration = 0;
  limits.fetch_round_bytes = 1 + prng.below(10'000);
  if (prng.chance(1, 2)) limits.ns_per_starting_heartbeat = static_cast<std::int64_t>(prng.below(1'000'000'000));
}

}  // namespace hayward::sim
