// Peer: what a server says about itself in its response to ApiVersions. Java logs a stack trace for each request that
// it does not know, so a Client asks this first.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "schemas/messages/api_versions_response.h"

namespace hayward::tools {

enum class Implementation : std::uint8_t { hayward, java, no_controller };

// For JSON: "hayward", "java" or "other".
std::string_view json_name(Implementation implementation);

class Peer {
 public:
  explicit Peer(const messages::ApiVersionsResponse& response);

  Implementation implementation() const;
  bool knows(std::int16_t api_key, std::int16_t version) const;
  // For a controller before Kafka 3.9: "Kafka 3.7", or "an older Kafka". Otherwise empty.
  std::string unsupported_release() const;
  // The finalized level of each feature. Empty until the server has read its metadata.
  const std::map<std::string, std::int16_t>& features() const { return features_; }

 private:
  std::map<std::int16_t, std::pair<std::int16_t, std::int16_t>> versions_;  // by API key: the lowest and the highest
  std::map<std::string, std::int16_t> features_;
  std::int16_t highest_level_ = 0;  // of metadata.version
};

// The release whose highest metadata.version is `level`: "Kafka 3.7", or "an older Kafka".
std::string release_with_level(std::int16_t level);

}  // namespace hayward::tools
