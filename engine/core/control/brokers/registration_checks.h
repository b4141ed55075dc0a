// Checks the content of registration requests and copies it into registration records. Brokers and controllers use the
// same functions for listeners and features.
// Owner: engine/core/control. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_map>

#include "engine/core/control/request/context.h"
#include "engine/core/image/image.h"
#include "engine/core/limits.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core {

// Kafka's ids of the security protocols: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL.
inline bool is_known_security_protocol(std::int16_t id) { return id >= 0 && id <= 3; }

// The broker must have at least one log directory. No directory may have a reserved id, occur twice or belong to
// another broker. Otherwise returns invalid_registration.
ErrorCode check_log_dirs(const Cluster& cluster, const messages::BrokerRegistrationRequest& request);

template <class Request>
bool has_too_many_items(const Request& request) {
  if constexpr (requires { request.log_dirs; }) {
    if (request.log_dirs.size() > max_registration_items) return true;
  }
  return request.listeners.size() > max_registration_items || request.features.size() > max_registration_items;
}

// Returns invalid_registration if a listener has an unknown security protocol.
ErrorCode check_listeners(const messages::BrokerRegistrationRequest& request);

// Returns unsupported_version if the broker does not support the finalized level of a feature (0 if the feature is not
// finalized). Returns invalid_registration if the request does not contain metadata.version.
ErrorCode check_features(const Features& features, std::int16_t kraft_version,
                         const messages::BrokerRegistrationRequest& request);

// Copies listeners into a registration record. If two listeners have the same name, the last one replaces the first
// one.
template <class Listener, class EndPoint>
void copy_listeners(Arena& arena, const Array<Listener>& listeners, Array<EndPoint>& end_points) {
  std::unordered_map<std::string_view, std::size_t> places;
  for (const Listener& listener : listeners) {
    const auto [place, is_new] = places.try_emplace(listener.name, end_points.size());
    if (is_new) end_points.push_back(arena);
    EndPoint& end_point = end_points[place->second];
    end_point.name = listener.name;
    end_point.host = listener.host;
    end_point.port = listener.port;
    end_point.security_protocol = listener.security_protocol;
  }
}

template <class Feature, class RecordFeature>
void copy_features(Arena& arena, const Array<Feature>& features, Array<RecordFeature>& to) {
  for (const Feature& feature : features) {
    RecordFeature& copy = to.push_back(arena);
    copy.name = feature.name;
    copy.min_supported_version = feature.min_supported_version;
    copy.max_supported_version = feature.max_supported_version;
  }
}

}  // namespace hayward::core
