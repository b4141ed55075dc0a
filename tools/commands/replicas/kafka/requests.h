// What the requests of `hayward replicas` have in common.
// Any thread may call this with its own Connection.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "engine/core/metadata_version.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"
#include "tools/commands/replicas/kafka/connections.h"

namespace hayward::tools::replicas {

inline constexpr std::int8_t topic_resource = 2, broker_resource = 4;
// The time that the controller gets for a request.
inline constexpr std::int32_t request_ms = 10000;

// Whether the metadata version of this broker's cluster has cordons.
inline bool knows_cordons(const Peer& broker) {
  const auto level = broker.features().find(std::string(core::metadata_version_feature));
  return level != broker.features().end() && core::MetadataVersion{level->second}.cordoned_log_dirs();
}

// Without `keys`, it asks for all configs.
inline messages::DescribeConfigsResponse describe_configs(Connection& broker, std::int8_t type,
                                                          std::span<const std::string_view> names,
                                                          std::span<const std::string_view> keys) {
  Arena arena;
  messages::DescribeConfigsRequest request;
  for (const std::string_view name : names) {
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = type;
    resource.resource_name = name;
    resource.configuration_keys = keys.empty() ? Array<std::string_view>::null() : Array<std::string_view>(keys);
  }
  const auto response = broker.ask<messages::DescribeConfigsResponse>(request, 4);
  if (response.results.size() != names.size()) throw Unavailable(broker.address() + " leaves out configs");
  return response;
}

}  // namespace hayward::tools::replicas
