// See api_versions.h.
#include "engine/core/node/requests/api_versions.h"

#include <algorithm>
#include <string_view>

#include "engine/core/kafka_3.h"
#include "engine/core/metadata_version.h"
#include "engine/core/node/requests/served_apis.h"
#include "schemas/messages/api_keys.h"
#include "schemas/messages/hayward_broker_addresses_request.h"

namespace hayward::core {
namespace {

using messages::ApiVersionsRequest;
using messages::ApiVersionsResponse;

constexpr std::int16_t first_with_software_name = 3;
// Clients that use an earlier version of ApiVersions cannot read a feature range that begins at 0 (KAFKA-17011).
constexpr std::int16_t first_with_zero_minimum = 4;
constexpr std::int16_t first_with_expected_node = 5;

bool alphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

// The name and version of the client software may contain letters, digits, '-' and '.'. The first and the last
// character must be a letter or a digit.
bool valid_software_text(std::string_view text) {
  return !text.empty() && alphanumeric(text.front()) && alphanumeric(text.back()) &&
         std::all_of(text.begin(), text.end(), [](char c) { return alphanumeric(c) || c == '-' || c == '.'; });
}

void add_supported(const FeatureInfo& info, std::int16_t version, Arena& arena, ApiVersionsResponse& response) {
  if (info.min == 0 && version < first_with_zero_minimum) return;
  ApiVersionsResponse::SupportedFeatureKey feature;
  feature.name = info.name;
  feature.min_version = info.min;
  feature.max_version = info.max;
  response.supported_features.push_back(arena, feature);
}

void add_finalized(std::string_view name, std::int16_t level, Arena& arena, ApiVersionsResponse& response) {
  ApiVersionsResponse::FinalizedFeatureKey feature;
  feature.name = name;
  feature.min_version_level = level;
  feature.max_version_level = level;
  response.finalized_features.push_back(arena, feature);
}

void add_api(const ServedApi& api, Arena& arena, ApiVersionsResponse& response) {
  ApiVersionsResponse::ApiVersion entry;
  entry.api_key = api.key;
  entry.min_version = api.min_version;
  entry.max_version = api.max_version;
  response.api_keys.push_back(arena, entry);
}

bool is_valid(std::int16_t version, const ApiVersionsRequest& request) {
  // If a client says which node it wants to reach, it must send both the cluster id and the node id.
  if (version >= first_with_expected_node && request.cluster_id.has_value() != (request.node_id != no_node)) {
    return false;
  }
  return version < first_with_software_name ||
         (valid_software_text(request.client_software_name) && valid_software_text(request.client_software_version));
}

}  // namespace

std::int16_t lowest_forwarded_version(const ServedApi& api, std::int16_t metadata_level) {
  using messages::ApiKey;
  // Their tables in schemas/messages have "forwarded_from".
  constexpr ApiKey from_0[] = {ApiKey::create_topics,
                               ApiKey::delete_topics,
                               ApiKey::create_acls,
                               ApiKey::delete_acls,
                               ApiKey::create_delegation_token,
                               ApiKey::renew_delegation_token,
                               ApiKey::expire_delegation_token};
  if (is_level_of_kafka_3(metadata_level) && std::ranges::count(from_0, static_cast<ApiKey>(api.key)) > 0) return 0;
  return api.min_version;
}

ApiVersionsResponse api_versions(const FeatureView& features, std::int16_t version, const ApiVersionsRequest& request,
                                 Arena& arena) {
  ApiVersionsResponse response;
  if (!is_valid(version, request)) {
    response.error_code = ErrorCode::invalid_request;
    return response;
  }
  // A standby must not send its request for the addresses of brokers to a leader that would close the connection.
  const bool is_hayward = request.client_software_name == "hayward";
  const auto metadata = features.finalized.levels().find(metadata_version_feature);
  for (ServedApi api : served_apis()) {
    // A broker offers its clients only the versions that the controller offers, too.
    if (metadata != features.finalized.levels().end())
      api.min_version = lowest_forwarded_version(api, metadata->second);
    if (api.advertised || (is_hayward && api.key == messages::HaywardBrokerAddressesRequest::api_key))
      add_api(api, arena, response);
  }
  for (const FeatureInfo& info : known_features()) {
    add_supported(supported_feature(info.name, features.unstable), version, arena, response);
  }
  add_supported(supported_feature(metadata_version_feature, features.unstable), version, arena, response);

  response.finalized_features_epoch = features.finalized.epoch().value;
  if (features.finalized.epoch() == no_offset) return response;
  for (const auto& [name, level] : features.finalized.levels()) add_finalized(name, level, arena, response);
  if (features.kraft_version > 0) add_finalized(kraft_version_feature, features.kraft_version, arena, response);
  return response;
}

ApiVersionsResponse unsupported_api_versions(Arena& arena) {
  ApiVersionsResponse response;
  response.error_code = ErrorCode::unsupported_version;
  add_api(*find_served(api_versions_key), arena, response);
  return response;
}

}  // namespace hayward::core
