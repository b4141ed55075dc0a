// Kafka's own error texts for responses that refuse a whole request.
// Owner: engine/core/control; constant data. Runs on any shard.
#pragma once

#include <optional>
#include <string_view>

#include "schemas/runtime/error_code.h"

namespace hayward::core {

// Kafka counts the new partitions of a request before it creates any record, and has these texts for too many.
inline constexpr std::string_view too_many_partitions = "Excessively large number of partitions per request.";
inline constexpr std::string_view too_many_additional_partitions =
    "Excessively large number of additional partitions per request.";

// The text that Kafka defines for an error code.
std::string_view default_error_text(ErrorCode error);

// The text of the exception with which Kafka refuses a whole request. nullopt if the exception has no text of its own.
// Most responses then have null as the error text, and clients show the text of the error code.
std::optional<std::string_view> exception_text(ErrorCode error);

}  // namespace hayward::core
