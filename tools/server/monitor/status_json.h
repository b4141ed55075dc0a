// A report as JSON, for the status page and for `hayward status --json`.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "engine/base/json.h"
#include "tools/server/monitor/status.h"
#include "tools/server/monitor/status_model.h"

namespace hayward::tools {

// Adds the keys that the page and the command have in common to the open object.
void add_status(Json& json, const core::Report& report, std::span<const Problem> problems, bool stale);
void add_problems(Json& json, std::string_view key, std::span<const Problem> problems);

// The keys and the text of /status.json. Only the thread of the HTTP server may call these.
void add_page(Json& json, const Status& status);
std::string status_json(const Status& status);

}  // namespace hayward::tools
