// Encodes a request that this node sends to another controller: size, header, body.
// Owner: net. Pure functions, which run on any shard.
#pragma once

#include <cstdint>
#include <string_view>

#include "schemas/runtime/bytes.h"

namespace hayward::net {

struct RequestId {
  std::int16_t api_key = 0;  // defined in schemas/messages for each API
  std::int16_t api_version = 0;
  std::int32_t correlation_id = 0;
};

Buffer request_frame(const RequestId& id, std::string_view client_id, Bytes body);

}  // namespace hayward::net
