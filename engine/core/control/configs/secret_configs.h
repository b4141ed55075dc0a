// Decides which values of dynamic configs stay out of logs, pages and terminals.
// Owner: engine/core/control; constant data. Runs on any shard.
#pragma once

#include <cstdint>
#include <string_view>

namespace hayward::core {

inline constexpr std::string_view hidden_value = "[hidden]";

// True for passwords, for URLs, which can contain one, and for every key that Kafka does not define, because it can be
// the password of a plug-in. `resource_type` is Kafka's id of the type.
bool is_secret_config(std::int8_t resource_type, std::string_view key);

}  // namespace hayward::core
