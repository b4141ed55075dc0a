// Finds the active controller of a cluster: asks the controllers that were named on the command line. Works with
// Hayward and with Java's controller. Owner: `hayward load`. Runs on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "tools/commands/load/options.h"
#include "tools/lib/client/controller_access.h"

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
  LoadTarget target;
  ControllerIdentity identity{};
  std::vector<std::int32_t> controller_ids{};
};

// Retries until the timeout, because a controller that has just started refuses the question until it has read its
// metadata. An address that does not answer is not asked again.
std::expected<FoundController, std::string> find_controller(const ControllerAccess& access);

}  // namespace hayward::tools
