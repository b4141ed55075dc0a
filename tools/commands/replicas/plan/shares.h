// How many replicas each broker should hold, for the goal `fill`.
//
// A partition stays spread over its racks, so each rack holds at least a certain number of replicas, and at most
// another one. The average of all brokers counts only between these limits.
#pragma once

#include <cstdint>
#include <vector>

#include "tools/commands/replicas/plan/layout.h"

namespace hayward::tools::replicas {

// The share of one broker, by Host::rack.
std::vector<std::int64_t> shares_by_rack(Layout& layout);

}  // namespace hayward::tools::replicas
