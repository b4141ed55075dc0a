// Finds errors in the responses of other controllers. A connection that brings nothing but errors may lead to the wrong
// process: to a node of another cluster, or to another node than the one that the name stands for.
// Runs on shard 0.
#pragma once

#include <cstdint>

#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net {

// Whether the response is malformed, or has an error for the request or for a partition. Resets `arena`.
bool response_has_error(std::int16_t api_key, std::int16_t api_version, Bytes body, Arena& arena);

}  // namespace hayward::net
