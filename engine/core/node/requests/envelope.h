// What the host may know of an Envelope (envelope.cc) without unpacking it.
#pragma once

#include <cstdint>
#include <optional>

#include "engine/core/event.h"

namespace hayward::core {

// Returns the API of the client's request inside `request`. Returns nullopt if `request` is no Envelope, or contains
// nothing that brokers forward.
std::optional<std::int16_t> forwarded_api_key(const Request& request);

}  // namespace hayward::core
