// Says why a broker does not fit the feature levels of the cluster, and what the operator can do. Kafka's tools and
// manual speak of releases, so the text names them beside the levels.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <string>

#include "engine/core/image/features.h"
#include "schemas/messages/broker_registration_request.h"

namespace hayward::core::events {

// For a registration that check_features() has refused with UNSUPPORTED_VERSION.
std::string explain_unsupported_levels(const Features& features, std::int16_t kraft_version,
                                       const messages::BrokerRegistrationRequest& request);

}  // namespace hayward::core::events
