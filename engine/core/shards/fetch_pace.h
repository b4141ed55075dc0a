// Decides when a shard with many brokers sends its next slice of Fetch responses.
//
// A response costs about the same, whether it has one small batch or twenty. If topics are created all the time, a
// shard that answers as fast as it can is always busy. So it rests between slices, and each broker gets several commits
// at once. It never rests while a broker lacks a record that clients may be waiting for, such as a fencing or a new
// leader, or while the responses are large anyway. A commit after a quiet time is not held back either.
// Runs on any shard except shard 0.
#pragma once

#include <cstddef>

#include "engine/base/batch.h"
#include "engine/base/time.h"
#include "engine/core/limits.h"

namespace hayward::core {

class FetchPace {
 public:
  explicit FetchPace(const WorkLimits& limits) : limits_(limits) {}

  void committed(const EncodedBatch& batch);
  // `lowest` is the lowest offset that a queued fetch asks for. The result may be in the past.
  MonoTime next_slice(Offset lowest) const { return lowest <= last_urgent_ ? last_slice_ : rest_until_; }
  void sent(std::size_t responses, std::size_t brokers, MonoTime now);

 private:
  const WorkLimits limits_;
  Offset last_urgent_ = no_offset;
  std::size_t routine_bytes_ = 0;  // committed after last_urgent_
  MonoTime last_slice_{};
  MonoTime rest_until_{};
};

}  // namespace hayward::core
