// Quantiles of durations that were counted in the buckets of metrics::Histogram.
// Owner: tools. Runs on any thread.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>

#include "engine/host/metrics/metrics.h"

namespace hayward::tools {

// The position, from 1 on, of the `quantile` (0 to 1) among `count` sorted values. It calculates in whole millionths,
// because a floating-point product can be slightly above a whole number, which would give the next position.
inline std::uint64_t rank_of(double quantile, std::uint64_t count) {
  constexpr std::uint64_t million = 1'000'000;
  const auto millionths = static_cast<std::uint64_t>(std::llround(quantile * million));
  return std::max<std::uint64_t>(1, (millionths * count + million - 1) / million);
}

// `counts` has the number of durations in each bucket. Returns the upper end of the bucket that contains the `quantile`
// (0 to 1); 0 if nothing was measured.
template <class Counts>
std::int64_t quantile_ns(const Counts& counts, double quantile) {
  const auto all = std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
  if (all == 0) return 0;
  const std::uint64_t rank = rank_of(quantile, all);
  std::uint64_t seen = 0;
  std::size_t bucket = 0;
  while ((seen += counts[bucket]) < rank) ++bucket;
  return metrics::Histogram::bound_ns(bucket);
}

}  // namespace hayward::tools
