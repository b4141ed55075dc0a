// A histogram of latencies. It has 128 buckets between each power of two and the next, so a percentile is at most 0.8 %
// above the true value. It takes 57 KiB, and recording a value is cheap.
// Owner: one phase of `hayward load`. Only one thread may use it.
#pragma once

#include <cstdint>
#include <vector>

namespace hayward::tools {

class Histogram {
 public:
  Histogram();
  // Negative values count as 0.
  void record(std::int64_t ns);
  // Adds all values of another histogram.
  void add(const Histogram& other);
  // Returns the values that were recorded since `before`, an earlier copy of this histogram. max_ns() of the result can
  // be too high, but it is never above the end of the bucket with the highest value.
  Histogram since(const Histogram& before) const;
  std::uint64_t count() const { return count_; }
  std::int64_t max_ns() const { return max_ns_; }
  double mean_ns() const { return count_ == 0 ? 0 : sum_ns_ / static_cast<double>(count_); }
  // Returns the percentile for `percent` (0 to 100), rounded up to the end of its bucket, but never more than the
  // maximum. Returns 0 if the histogram is empty.
  std::int64_t percentile_ns(double percent) const;

 private:
  std::vector<std::uint64_t> buckets_;
  std::uint64_t count_ = 0;
  std::int64_t max_ns_ = 0;
  double sum_ns_ = 0;
};

}  // namespace hayward::tools
