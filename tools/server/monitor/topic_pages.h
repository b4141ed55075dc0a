// The routes /offline.json, /topics.json and /topic.json: who may read them, their arguments, and their JSON.
// Runs on the thread of the HTTP server.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "engine/core/node/report.h"
#include "tools/server/monitor/http_server.h"
#include "tools/server/monitor/survey_queue.h"

namespace hayward::tools {

// Unless this is `all`, the routes name only topics that /status.json names as well.
enum class TopicAccess : std::uint8_t { all, hidden_by_authorizer, off };

// Reads hayward.http.topics from the keys of server.properties.
TopicAccess topic_access(const std::map<std::string, std::string>& properties, bool has_authorizer);

// Returns the survey that answers the query, or a refusal. Returns nullopt if the path is none of these routes.
std::optional<std::expected<SurveyRequest, HttpResponse>> topic_page(const HttpQuery& query, TopicAccess access,
                                                                     const core::Report& report);

HttpResponse json_error(unsigned status, std::string_view text);

}  // namespace hayward::tools
