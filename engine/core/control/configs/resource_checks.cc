// See resource_checks.h.
#include "engine/core/control/configs/resource_checks.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/client_metrics_configs.h"
#include "engine/core/control/configs/group_configs.h"
#include "engine/core/control/configs/old_topic_configs.h"
#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/request/access.h"
#include "engine/core/control/request/error_text.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

constexpr std::size_t max_topic_name_length = 249;

// The length of a valid UTF-8 text as Java counts it, in UTF-16 code units.
std::size_t java_length(std::string_view text) {
  std::size_t length = 0;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte & 0xC0) != 0x80) length += byte >= 0xF0 ? 2 : 1;
  }
  return length;
}

bool is_topic_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

std::optional<NodeId> parse_node_id(std::string_view name) {
  const auto id = parse_integer(name, INT32_MIN, INT32_MAX);
  return id ? std::optional(NodeId{static_cast<std::int32_t>(*id)}) : std::nullopt;
}

std::optional<ApiError> check_topic(const HandlerContext& context, const ConfigResource& resource,
                                    const ConfigMap& proposed, const ConfigMap& existing) {
  if (resource.name.empty()) return invalid_request("Default topic resources are not allowed.");
  if (auto error = check_topic_name(resource.name)) return ApiError{ErrorCode::invalid_topic_exception, *error};
  const auto current = without_old_configs(context.image, proposed, existing);
  if (!current) return invalid_config(current.error());
  if (auto error = validate_topic_configs(*current, &existing, broker_layers(context))) return invalid_config(*error);
  return std::nullopt;
}

std::optional<ApiError> check_broker(const ConfigResource& resource) {
  if (resource.name.empty()) return std::nullopt;
  const auto id = parse_node_id(resource.name);
  if (!id) return invalid_request("Unable to parse broker name as a base 10 number.");
  if (id->value < 0) return invalid_request("Invalid negative broker ID.");
  return std::nullopt;
}

bool is_known_node(const HandlerContext& context, NodeId id) {
  const Cluster& cluster = context.image.cluster();
  if (cluster.broker(id) != nullptr || cluster.controller(id) != nullptr) return true;
  return std::ranges::any_of(context.config.static_voters, [&](const Voter& voter) { return voter.id == id; });
}

}  // namespace

std::optional<std::string> check_topic_name(std::string_view name) {
  if (name.empty()) return "Topic name is invalid: the empty string is not allowed";
  const std::string quoted = "'" + std::string(name) + "'";
  if (name == "." || name == "..") return "Topic name is invalid: " + quoted + " is not allowed";
  if (java_length(name) > max_topic_name_length) {
    return "Topic name is invalid: the length of " + quoted + " is longer than the max allowed length 249";
  }
  if (std::ranges::all_of(name, is_topic_character)) return std::nullopt;
  return "Topic name is invalid: " + quoted +
         " contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'";
}

std::optional<ApiError> check_config_access(const HandlerContext& context, AclOperation operation,
                                            ConfigResourceType type, std::string_view name) {
  bool allowed = false;
  ErrorCode error = ErrorCode::cluster_authorization_failed;
  if (type == ConfigResourceType::topic) {
    allowed = is_allowed(context, operation, ResourceType::topic, name);
    error = ErrorCode::topic_authorization_failed;
  } else if (type == ConfigResourceType::group) {
    allowed = is_allowed(context, operation, ResourceType::group, name);
    error = ErrorCode::group_authorization_failed;
  } else {
    allowed = is_allowed_on_cluster(context, operation);
  }
  return allowed ? std::nullopt : std::optional(ApiError{error, std::string(default_error_text(error))});
}

std::optional<ApiError> check_configs(const HandlerContext& context, const ConfigResource& resource,
                                      const ConfigMap& proposed, const ConfigMap& existing) {
  switch (resource.type) {
    case ConfigResourceType::topic: return check_topic(context, resource, proposed, existing);
    case ConfigResourceType::broker: return check_broker(resource);
    case ConfigResourceType::client_metrics: {
      if (resource.name.empty()) return invalid_request("Subscription name can't be empty");
      return validate_client_metrics_configs(proposed);
    }
    case ConfigResourceType::group: {
      if (resource.name.empty()) return invalid_request("Default group resources are not allowed.");
      auto error = validate_group_configs(proposed, broker_layers(context));
      return error ? std::optional(invalid_config(std::move(*error))) : std::nullopt;
    }
  }
  return invalid_request("Unknown resource type " + std::to_string(static_cast<int>(resource.type)));
}

std::optional<ApiError> check_exists(const HandlerContext& context, const ConfigResource& resource) {
  if (resource.type == ConfigResourceType::topic && context.image.topics().find(resource.name) == nullptr) {
    return ApiError{ErrorCode::unknown_topic_or_partition, "The topic '" + resource.name + "' does not exist."};
  }
  if (resource.type != ConfigResourceType::broker || resource.name.empty()) return std::nullopt;
  const auto id = parse_node_id(resource.name);
  if (id && is_known_node(context, *id)) return std::nullopt;
  const std::string shown_id = id ? std::to_string(id->value) : resource.name;
  return ApiError{ErrorCode::broker_id_not_registered, "No node with id " + shown_id + " found."};
}

}  // namespace hayward::core
