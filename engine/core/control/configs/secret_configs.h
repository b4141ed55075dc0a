// Decides which values of dynamic configs stay out of logs, pages and terminals.
#pragma once

#include <cstdint>
#include <string_view>

#include "engine/base/secret_parts.h"

namespace hayward::core {

// True for passwords, for URLs, which can contain one, and for every key that Kafka does not define, because it can be
// the password of a plug-in. `resource_type` is Kafka's id of the type.
// It is also true if another config of a broker has a secret in its `value` (see secret_parts.h).
bool is_secret_config(std::int8_t resource_type, std::string_view key, std::string_view value = {});

}  // namespace hayward::core
