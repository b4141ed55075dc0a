// Removes the topics and brokers that a run has added. It has connections of its own, so it also works after a failed
// phase, and after a failover of the controller.
#pragma once

#include <cstdint>
#include <string>

#include "tools/commands/load/footprint.h"
#include "tools/lib/client/controller_access.h"

namespace hayward::tools {

struct Removed {
  std::uint64_t brokers = 0;
  std::uint64_t topics = 0;
  std::string problem;  // why something may be left; empty if nothing is
};

// `cluster_id` is the cluster in which the run took place. Nothing is removed from another one.
Removed clean_up(const ControllerAccess& access, const std::string& cluster_id, const Footprint& footprint);

}  // namespace hayward::tools
