// Settings for the loop of every shard. The server reads them from server.properties.
// Owner: tools/server. Runs on any shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "engine/core/limits.h"
#include "engine/core/log_level.h"
#include "engine/core/start.h"
#include "engine/host/metrics/metrics.h"

namespace hayward::driver {

struct Settings {
  std::int64_t session_timeout_ms = 9000;                    // broker.session.timeout.ms
  std::int64_t fetch_timeout_ms = 2000;                      // controller.quorum.fetch.timeout.ms
  std::uint16_t shards = 1;                                  // hayward.shards
  metrics::ShardMetrics* shard_metrics = nullptr;            // an array with an entry for each shard; null: no metrics
  metrics::ControllerMetrics* controller_metrics = nullptr;  // null: no metrics
  core::WorkLimits limits{};
  // How many watch connections to brokers the limit of open files allows. With 0, the controller gets no news about
  // brokers, and the port need not be able to open connections.
  std::size_t max_watch_connections = 0;
};

// Writes a line to the server's log. Must be safe to call from any thread.
using LogLine = std::function<void(core::LogLevel level, const std::string& text)>;

}  // namespace hayward::driver
