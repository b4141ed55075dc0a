// The data of the status page, as JSON.
// Owner: the thread of the HTTP server.
#pragma once

#include <string>

#include "tools/server/monitor/status.h"

namespace hayward::tools {

std::string status_json(const Status& status);

}  // namespace hayward::tools
