// Counts the work of a controller's step as time, so that a long step makes the controller silent.
//
// A real clock would make a seed unrepeatable, and the controller's own budgets cannot show work that they forget to
// count. So the meter counts what it can see from outside: the allocations of a step, and the bytes that it emits. A
// loop that does neither is free; tests/hostile measures such loops with a real clock.
//
// A large state would make the simulation slow. So each simulated ACL, topic or partition stands for `work_scale` real
// ones: its work takes that many times longer, and the limits of a step are that many times smaller.
#pragma once

#include <cstddef>
#include <cstdint>

#include "engine/core/effect.h"
#include "engine/core/start.h"

namespace hayward::sim {

inline constexpr std::size_t work_scale = 100;

// Divides the default limits by `work_scale`.
void scale_limits(core::NodeConfig& config);

class WorkMeter {
 public:
  void begin_step();
  // Returns how long the step has taken. It is 0 for an ordinary step.
  std::int64_t end_step(const core::Effects& effects) const;

 private:
  std::uint64_t allocations_before_ = 0;
};

}  // namespace hayward::sim
