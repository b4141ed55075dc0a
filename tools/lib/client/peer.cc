// See peer.h.
#include "tools/lib/client/peer.h"

#include "engine/core/kafka_3.h"
#include "schemas/messages/api_keys.h"

namespace hayward::tools {

std::string_view json_name(Implementation implementation) {
  if (implementation == Implementation::no_controller) return "other";
  return implementation == Implementation::hayward ? "hayward" : "java";
}

Peer::Peer(const messages::ApiVersionsResponse& response) {
  for (const auto& api : response.api_keys) versions_[api.api_key] = {api.min_version, api.max_version};
  for (const auto& feature : response.finalized_features)
    features_[std::string(feature.name)] = feature.max_version_level;
  for (const auto& feature : response.supported_features) {
    if (feature.name == core::metadata_version_feature) highest_level_ = feature.max_version;
  }
}

std::string release_with_level(std::int16_t level) {
  const auto version = core::metadata_version_from_level(level);
  return version ? "Kafka " + std::string(version->name().substr(0, version->name().find('-'))) : "an older Kafka";
}

std::string Peer::unsupported_release() const {
  const bool is_old = implementation() == Implementation::java && highest_level_ < core::kafka_3_9.level &&
                      !knows(static_cast<std::int16_t>(messages::ApiKey::describe_quorum), 2);
  return is_old ? release_with_level(highest_level_) : "";
}

// No release of Hayward lists its private requests. But it lists only requests that work, while Java's controllers also
// list DescribeDelegationToken, which only brokers answer. Those that are too old for that lack AddRaftVoter.
Implementation Peer::implementation() const {
  using messages::ApiKey;
  const auto lists = [this](ApiKey key) { return versions_.contains(static_cast<std::int16_t>(key)); };
  if (!lists(ApiKey::broker_heartbeat)) return Implementation::no_controller;
  const bool is_java = lists(ApiKey::describe_delegation_token) || !lists(ApiKey::add_raft_voter);
  return is_java ? Implementation::java : Implementation::hayward;
}

bool Peer::knows(std::int16_t api_key, std::int16_t version) const {
  if (api_key >= static_cast<std::int16_t>(messages::ApiKey::hayward_status))
    return implementation() == Implementation::hayward;
  const auto at = versions_.find(api_key);
  return at != versions_.end() && version >= at->second.first && version <= at->second.second;
}

}  // namespace hayward::tools
