// Runs a load on its threads, each with its own ring, and merges their results. Another thread watches the metadata log
// if a phase needs that. Reports the progress every second.
// Owner: the command `load`. Runs on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>

#include "engine/host/ring/backend.h"
#include "tools/commands/load/options.h"
#include "tools/commands/load/report.h"

namespace hayward::tools {

struct RunOptions {
  LoadOptions load;
  LoadTarget target;
  std::size_t threads = 1;  // at most load.brokers
  std::uint64_t seed = 1;
  ring::Backend backend = ring::Backend::automatic;
  // Called about once per second, from one of the threads, with a line for each phase in progress. Optional.
  std::function<void(const std::vector<std::string>& lines)> progress;
  // Called after the last phase, while the brokers still send heartbeats. Optional.
  std::function<void(LoadOutcome& outcome)> before_brokers_stop;
};

// The error says why a ring could not be created.
std::expected<LoadOutcome, std::string> run_load(const RunOptions& options);

// Merges the results of several threads: adds up the phases that have the same name and the same position. Public for
// tests.
std::vector<PhaseResult> merge(const std::vector<std::vector<PhaseResult>>& threads);

}  // namespace hayward::tools
