// The value that a record replaces, for the end of its event's line (event_log.h). With it, an operator can undo a
// change that was made by accident.
// Runs on shard 0.
#pragma once

#include <string>

#include "engine/core/image/image.h"
#include "schemas/records/frame.h"

namespace hayward::core::events {

// `image` does not have the record yet. Returns "" if the record replaces nothing, or if its text already says what it
// removes. Secrets are hidden, and long texts are cut.
std::string old_value(const Image& image, const records::Frame& frame);

}  // namespace hayward::core::events
