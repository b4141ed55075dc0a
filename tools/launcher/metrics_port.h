// Keeps the metrics at the address where Java served them, with Strimzi's Metrics Reporter or with the JMX exporter.
// Owner: tools/launcher. Runs on the main thread.
#pragma once

#include <string>

#include "engine/base/properties.h"

namespace hayward::tools::launcher {

// Sets hayward.http.listener, unless it is set. Hayward's HTTP server has neither TLS nor passwords, so a port that had
// such protection stays closed, and a line in the log says so.
void keep_metrics_port(Properties& settings);

// For `hayward check`. If the launcher would take over the port of Strimzi's Metrics Reporter, this removes the keys
// that it obeys, and returns the address. Otherwise the result is empty.
std::string take_reporter_address(Properties& settings);

}  // namespace hayward::tools::launcher
