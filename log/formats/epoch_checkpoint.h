// The formats of two small text files in the log directory: leader-epoch-checkpoint (the first offset of each epoch)
// and partition.metadata (the topic id). Owner: the log. Runs on shard 0 and in the tools.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "engine/core/types.h"
#include "log/io/error.h"

namespace hayward::log {

// Format: a line "0", a line with the number of entries, then one line "EPOCH START_OFFSET" per entry. Epochs and
// offsets are in ascending order. An empty file means an empty list, because Java creates the file empty. Error
// messages contain `path`.
Result<std::vector<core::EpochStart>> parse_epoch_checkpoint(std::string_view text, const std::string& path);
std::string render_epoch_checkpoint(const std::vector<core::EpochStart>& epochs);

// Format: a line "version: 0" and a line "topic_id: UUID".
Result<TopicId> parse_partition_metadata(std::string_view text, const std::string& path);
std::string render_partition_metadata(TopicId topic);

}  // namespace hayward::log
