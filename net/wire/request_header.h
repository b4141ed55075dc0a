// Reads the header of a request: version 1 (classic) or version 2 (with tagged fields).
// Owner: the net. Pure functions, which run on any shard.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "engine/core/node/requests/served_apis.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net {

struct RequestHeader {
  std::int16_t api_key = 0;
  std::int16_t api_version = 0;
  std::int32_t correlation_id = 0;
  std::optional<std::string_view> client_id;  // a view into the frame; may be invalid UTF-8
  Bytes body;                                 // the bytes after the header
};

enum class HeaderError : std::uint8_t {
  none,
  malformed,    // too short, or with an invalid length
  unknown_api,  // not in the table of served APIs
  // The node does not support this version of the API. ApiVersions requests never get this error: if their version is
  // unknown, the node answers with the supported versions, in version 0.
  unsupported_version,
};

// `apis` lists the served APIs, in ascending order of their keys. After an error, `out` contains only the fields that
// were read before it; api_key and api_version are set for unknown_api and unsupported_version.
HeaderError parse_request_header(Bytes payload, std::span<const core::ServedApi> apis, RequestHeader& out);

}  // namespace hayward::net
