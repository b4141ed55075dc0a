// Everything that the pages of the HTTP server show.
// Owner: the thread of the HTTP server.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/node/report.h"
#include "engine/host/metrics/metrics.h"
#include "tools/server/monitor/history.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

// A controller that has not answered for this long is reported as stuck.
inline constexpr std::int64_t stuck_after_ns = 5'000'000'000;

// What shard 0 tells the HTTP server once a second.
struct Snapshot {
  core::Report report;
  std::optional<QuorumView> quorum;  // how far each voter has replicated the log; nullopt: no leader answers
};

// A line that this program has logged.
struct LogEvent {
  std::int64_t wall_ms = 0;
  std::string level;
  std::string text;
  std::string_view subject = "node";  // see core::events::Line; the default is for all other lines
  std::string_view kind = "log";
};

struct Status {
  std::span<const metrics::ShardMetrics> shards;
  const metrics::ControllerMetrics& controller;
  const History& history;
  const core::Report* report;     // never null; renewed about once a second while the controller answers
  const QuorumView* quorum;       // null: no leader answers
  std::vector<LogEvent> events;   // oldest first
  std::string_view why_hidden{};  // see Disclosure
  std::int64_t now_ns = 0;
  std::int64_t now_wall_ms = 0;
};

}  // namespace hayward::tools
