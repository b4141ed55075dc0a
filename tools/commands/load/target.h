// Finds the active controller of a cluster: asks the controllers that were named on the command line. Works with
// Hayward and with Java's controller. Owner: `hayward load`. Runs on the main thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/commands/load/options.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

struct ControllerIdentity {
  std::string implementation;  // "hayward", "java" or "other"
  std::string version;         // empty if it is not known
  std::string name;            // for people
};

struct FoundController {
  std::string address;
  std::string cluster_id;
  std::int16_t fetch_version = 17;
  LoadTarget target{};
  ControllerIdentity identity{};
  std::vector<std::int32_t> controller_ids{};
  bool has_running_brokers = false;
};

// Throws Stop if no controller leads within the timeout.
FoundController find_controller(const LeaderSearchOptions& search);

}  // namespace hayward::tools
