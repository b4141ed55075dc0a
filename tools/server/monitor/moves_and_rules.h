// What the status page and the metrics say about moves of replicas, marks, throttles, and the rules for topics.
// Runs on the thread of the HTTP server.
#pragma once

#include "engine/base/json.h"
#include "tools/server/monitor/metrics_text.h"
#include "tools/server/monitor/status.h"

namespace hayward::tools {

// Adds the keys "moves" and "topic_rules" to the open object. The page has no password, so the names of topics and the
// values of the settings appear only if it shows all topics anyway.
void add_moves_and_rules(const Status& status, Json& json);
void add_moves_and_rules(const core::Report& report, MetricsText& text);

std::size_t count_faulty_rules(const core::Report& report);

}  // namespace hayward::tools
