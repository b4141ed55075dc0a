// The messages with which a voter checks that its leader runs (leader_watch.h).
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/api_versions_response.h"

namespace hayward::core::raft {

inline constexpr std::int16_t leader_probe_version = 3;
inline constexpr std::string_view leader_probe_name = "hayward-leader-probe";
inline constexpr std::int16_t leader_probe_mark = 32000;  // no API has this key

inline messages::ApiVersionsRequest probe_request() {
  messages::ApiVersionsRequest request;
  request.client_software_name = leader_probe_name;
  request.client_software_version = "1";
  return request;
}

// Returns nullopt if the request must get the normal response.
inline std::optional<messages::ApiVersionsResponse> probe_response(bool agrees,
                                                                   const messages::ApiVersionsRequest& request,
                                                                   Arena& arena) {
  if (request.client_software_name != leader_probe_name || !agrees) return std::nullopt;
  messages::ApiVersionsResponse response;
  response.api_keys.push_back(arena).api_key = leader_probe_mark;
  return response;
}

inline bool is_probe_response(const messages::ApiVersionsResponse& response) {
  return response.api_keys.size() == 1 && response.api_keys[0].api_key == leader_probe_mark;
}

}  // namespace hayward::core::raft
