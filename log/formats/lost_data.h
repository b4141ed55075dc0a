// The file lost-data contains an offset. This node has lost flushed records below this offset, and the operator has
// accepted the loss with `run --accept-data-loss`. The file is deleted when the log reaches this offset again. Kafka
// ignores the file. While it exists, a node that is one of several voters neither votes nor becomes a candidate
// (invariant S2): this node may have acknowledged the lost records, and its vote could elect a leader that does not
// have them.
// Owner: the log. Runs on shard 0.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "log/io/error.h"
#include "schemas/runtime/ids.h"

namespace hayward::log {

std::string render_lost_data(Offset end);
Result<Offset> parse_lost_data(std::string_view text, const std::string& path);

}  // namespace hayward::log
