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

// `counts` has the number of durations in each bucket. Returns the upper end of the bucket that contains the `quantile`
// (0 to 1); 0 if nothing was measured.
template <class Counts>
std::int64_t quantile_ns(const Counts& counts, double quantile) {
  const auto all = std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
  if (all == 0) return 0;
  const auto rank = static_cast<std::uint64_t>(std::ceil(quantile * static_cast<double>(all)));
  std::uint64_t seen = 0;
  std::size_t bucket = 0;
  while ((seen += counts[bucket]) < std::max<std::uint64_t>(rank, 1)) ++bucket;
  return metrics::Histogram::bound_ns(bucket);
}

}  // namespace hayward::tools
