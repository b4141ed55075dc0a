// ApiVersions: the supported APIs and features, and the finalized feature levels.
// Owner: the node. Runs on shard 0, in every state.
#pragma once

#include <cstdint>

#include "engine/core/node/requests/served_apis.h"
#include "engine/core/shards/published_features.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/runtime/arena.h"

namespace hayward::core {

struct FeatureView {
  const PublishedFeatures& finalized;
  std::int16_t kraft_version = 0;  // finalized
  bool unstable = false;           // unstable.feature.versions.enable
};

// Responds with INVALID_REQUEST if the name or version of the client software does not have Kafka's format, or if the
// request has only one of the cluster id and the node id.
messages::ApiVersionsResponse api_versions(const FeatureView& features, std::int16_t version,
                                           const messages::ApiVersionsRequest& request, Arena& arena);

// The response to an unsupported version of the request: UNSUPPORTED_VERSION and the supported versions. This response
// is encoded in version 0.
messages::ApiVersionsResponse unsupported_api_versions(Arena& arena);

// The lowest version of an API that a broker may forward at this metadata.version. Many clients of Kafka 3.x create and
// delete topics with version 0, which Kafka 4.0 has removed.
std::int16_t lowest_forwarded_version(const ServedApi& api, std::int16_t metadata_level);

}  // namespace hayward::core
