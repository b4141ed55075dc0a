// The metrics whose content is mostly in their labels: the build, the lifetimes of certificates, and errors by name.
// Runs on the thread of the HTTP server.
#pragma once

#include <span>

#include "engine/core/node/requests/response_errors.h"
#include "tools/server/monitor/metrics_text.h"
#include "tools/server/security/key_store/lifetimes.h"

namespace hayward::tools {

void add_build_info(MetricsText& text);
// The alert rules tell clusters apart by this metric. Strimzi's metrics reporter gives it the same name for Java.
void add_cluster_id(std::string_view id, MetricsText& text);
void add_lifetimes(std::span<const key_store::ListenerLifetimes> listeners, MetricsText& text);
void add_errors(const core::ErrorCounts& errors, MetricsText& text);

}  // namespace hayward::tools
