// See describe_configs.h.
#include "engine/core/control/configs/describe_configs.h"

#include <algorithm>
#include <expected>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/config_descriptions.h"
#include "engine/core/control/configs/resource_checks.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/error_text.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

using messages::DescribeConfigsRequest;
using messages::DescribeConfigsResponse;
using DescribedResource = DescribeConfigsRequest::DescribeConfigsResource;
using Described = std::expected<ConfigDescriptions, ApiError>;

Described describe_existing_topic(const HandlerContext& context, std::string_view name) {
  if (auto error = check_topic_name(name)) {
    return std::unexpected(ApiError{ErrorCode::invalid_topic_exception, std::move(*error)});
  }
  if (context.image.topics().find(name) == nullptr) {
    return std::unexpected(ApiError{ErrorCode::unknown_topic_or_partition, ""});
  }
  return describe_topic(context.image.configs().of(ConfigResourceType::topic, name), broker_layers(context));
}

// Returns an error if `name` is not the id of this node, because a controller can only describe itself. `expected`
// becomes a part of the error text.
std::optional<ApiError> check_own_node(const HandlerContext& context, std::string_view name,
                                       std::string_view expected) {
  const auto id = parse_integer(name, INT32_MIN, INT32_MAX);
  if (!id) return invalid_request("Broker id must be an integer, but it is: " + std::string(name));
  if (*id == context.config.node_id.value) return std::nullopt;
  std::string text = "Unexpected broker id, expected " + std::to_string(context.config.node_id.value);
  return invalid_request(text.append(expected).append(" but received ").append(name));
}

Described describe_node(const HandlerContext& context, std::string_view name) {
  if (name.empty()) return describe_cluster_default(broker_layers(context));
  if (auto fault = check_own_node(context, name, " or empty string,")) return std::unexpected(std::move(*fault));
  ConfigDescriptions all = describe_own_node(broker_layers(context));
  // Kafka hides this value only because it does not know its type. `hayward history` needs it to order ACLs.
  const auto open = std::ranges::find(all, "allow.everyone.if.no.acl.found", &ConfigDescription::name);
  if (open != all.end() && context.request.client_id == "hayward" && context.config.authorizer.enabled)
    open->value = context.config.authorizer.allow_everyone_if_no_acl_found ? "true" : "false";
  return all;
}

Described describe_loggers(const HandlerContext& context, std::string_view name, const Loggers* loggers) {
  if (name.empty()) return std::unexpected(invalid_request("Broker id must not be empty"));
  if (auto fault = check_own_node(context, name, "")) return std::unexpected(std::move(*fault));
  if (loggers == nullptr) return ConfigDescriptions{};
  ConfigDescriptions all;
  for (const auto& [logger, level] : loggers->all()) {
    ConfigDescription& described = all.emplace_back();
    described.name = logger;
    described.value = core::name(level);
    described.source_without_synonyms = ConfigSource::broker_logger;
  }
  return all;
}

Described describe(const HandlerContext& context, const DescribedResource& resource, const Loggers* loggers) {
  const std::string_view name = resource.resource_name;
  if (resource.resource_type == broker_logger_resource_type) return describe_loggers(context, name, loggers);
  const Configs& configs = context.image.configs();
  switch (static_cast<ConfigResourceType>(resource.resource_type)) {
    case ConfigResourceType::topic: return describe_existing_topic(context, name);
    case ConfigResourceType::broker: return describe_node(context, name);
    case ConfigResourceType::client_metrics:
      if (name.empty()) {
        return std::unexpected(invalid_request("Client metrics subscription name must not be empty"));
      }
      return describe_client_metrics(configs.of(ConfigResourceType::client_metrics, name));
    case ConfigResourceType::group:
      if (name.empty()) return std::unexpected(invalid_request("Group name must not be empty"));
      return describe_group(configs.of(ConfigResourceType::group, name), broker_layers(context));
  }
  return std::unexpected(invalid_request(std::string(default_error_text(ErrorCode::invalid_request))));
}

// Removes the configs that the request did not ask for. A request without keys asks for all of them. The request may
// list very many keys, so this does not compare each key with each config.
void keep_requested(const DescribedResource& resource, ConfigDescriptions& descriptions) {
  const auto& keys = resource.configuration_keys;
  if (keys.empty()) return;
  std::set<std::string_view> requested;
  for (const std::string_view key : keys) {
    if (std::ranges::binary_search(descriptions, key, std::less<>{}, &ConfigDescription::name)) requested.insert(key);
  }
  std::erase_if(descriptions, [&](const ConfigDescription& d) { return !requested.contains(d.name); });
}

std::optional<std::string_view> copy_to(const std::optional<std::string>& text, Arena& arena) {
  if (!text) return std::nullopt;
  return arena.copy(*text);
}

void add_entry(const ConfigDescription& description, bool with_synonyms, Arena& arena,
               DescribeConfigsResponse::DescribeConfigsResult& result) {
  auto& entry = result.configs.push_back(arena);
  entry.name = arena.copy(description.name);
  entry.value = copy_to(description.value, arena);
  entry.read_only = description.read_only;
  entry.config_source = static_cast<std::int8_t>(description.source());
  entry.is_sensitive = description.sensitive;
  entry.config_type = static_cast<std::int8_t>(description.type);
  entry.documentation = std::nullopt;
  if (!with_synonyms) return;
  for (const ConfigSynonym& synonym : description.synonyms) {
    auto& shown = entry.synonyms.push_back(arena);
    shown.name = arena.copy(synonym.name);
    shown.value = copy_to(synonym.value, arena);
    shown.source = static_cast<std::int8_t>(synonym.source);
  }
}

DescribeConfigsResponse::DescribeConfigsResult& add_result(const HandlerContext& context,
                                                           const DescribedResource& resource,
                                                           DescribeConfigsResponse& response) {
  auto& result = response.results.push_back(context.arena);
  result.resource_type = resource.resource_type;
  result.resource_name = resource.resource_name;
  return result;
}

void set_fault(const HandlerContext& context, const ApiError& fault,
               DescribeConfigsResponse::DescribeConfigsResult& result) {
  result.error_code = fault.code;
  result.error_message = text_of(fault, context.arena);
}

}  // namespace

DescribeConfigsResponse describe_configs(const HandlerContext& context, const DescribeConfigsRequest& request,
                                         const Loggers* loggers) {
  DescribeConfigsResponse response;
  // Resources that the client may not describe. As in Kafka, they come at the end of the response.
  std::vector<std::pair<const DescribedResource*, ApiError>> refused;
  for (const auto& resource : request.resources) {
    const auto type = static_cast<ConfigResourceType>(resource.resource_type);
    if (auto fault = check_config_access(context, AclOperation::describe_configs, type, resource.resource_name)) {
      refused.emplace_back(&resource, std::move(*fault));
      continue;
    }
    auto& result = add_result(context, resource, response);
    Described described = describe(context, resource, loggers);
    if (!described) {
      set_fault(context, described.error(), result);
      continue;
    }
    keep_requested(resource, *described);
    for (const ConfigDescription& description : *described) {
      add_entry(description, request.include_synonyms, context.arena, result);
    }
  }
  for (const auto& [resource, fault] : refused) set_fault(context, fault, add_result(context, *resource, response));
  return response;
}

}  // namespace hayward::core
