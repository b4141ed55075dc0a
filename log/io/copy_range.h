// Copies a part of a file into a new file.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <string>

#include "engine/host/ring/ring.h"
#include "log/io/task.h"

namespace hayward::log {

// What happens to a page that the disk cannot read.
enum class Unreadable : std::uint8_t { fails, becomes_zeros };

// Syncs the new file, but not its directory. Returns 0 or -errno. After an error, the new file is removed.
Task<std::int32_t> copy_range(ring::Port& port, std::string source, std::int64_t position, std::int64_t size,
                              std::string target, Unreadable unreadable);

}  // namespace hayward::log
