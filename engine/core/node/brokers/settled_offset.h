// The offset up to which no unfenced broker has missed a change of its role (invariant L15).
// Runs on shard 0 of every voter, because a broker may already be late under an earlier leader.
//
// There are two proofs. A Hayward leader tells its standbys how far all brokers have applied the log. Without one, as
// in a migration or after a restart of all voters, the age of a record is enough, because no broker can be late for
// ever. That age is the sum of the pauses between the later batches. A long pause may be an outage, a jump of the
// system time, or a new leader whose clock is ahead, so only its first part counts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

#include "engine/core/types.h"

namespace hayward::core {

class SettledOffset {
 public:
  Offset get() const { return settled_; }
  void confirm(Offset offset) { settled_ = std::max(settled_, offset); }

  // Call this for each batch or snapshot that the image gets. Records that are `longest_wait_ms` older are settled.
  void note_batch(Offset last, std::int64_t wall_ms, std::int64_t longest_wait_ms) {
    constexpr std::int64_t most_steps = 64;
    const std::int64_t step_ms = longest_wait_ms / most_steps + 1;
    wall_ms = std::max<std::int64_t>(wall_ms, 0);
    age_of_log_ms_ += std::clamp<std::int64_t>(wall_ms - std::exchange(last_wall_ms_, wall_ms), 0, 4 * step_ms);
    const std::int64_t step = age_of_log_ms_ / step_ms;
    while (!recent_.empty() && recent_.back().last >= last) recent_.pop_back();  // they were truncated
    if (!recent_.empty() && step <= recent_.back().step) recent_.back().last = last;
    else recent_.push_back({last, step});
    for (; recent_.back().step - recent_.front().step >= most_steps; recent_.pop_front()) confirm(recent_.front().last);
  }

 private:
  struct Batches {
    Offset last;
    std::int64_t step;  // their time, in parts of the longest wait
  };

  Offset settled_ = no_offset;
  std::int64_t last_wall_ms_ = 0;
  std::int64_t age_of_log_ms_ = 0;
  std::deque<Batches> recent_;
};

}  // namespace hayward::core
