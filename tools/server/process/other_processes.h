// What the kernel tells about other processes, and about their use of a log directory. Locks are visible across users
// and containers. /proc shows only the processes of this container, and the files only of those of this user.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace hayward::tools {

// Asks without taking the lock, which would keep a controller from starting at this moment.
bool has_lock_holder(const std::filesystem::path& path);

// A process can end while its folder in /proc is read, so an error only ends the list.
std::vector<std::filesystem::path> entries_in_proc(const std::filesystem::path& folder);

// The arguments of a file such as /proc/PID/cmdline.
std::vector<std::string> arguments_in_proc(const std::filesystem::path& file);

// The id of another process that has a segment of the metadata log in `directory` open for writing. Java's combined
// node has no lock while its broker is not running, but its controller starts earlier and stops later.
std::optional<std::string> find_other_writer(const std::filesystem::path& directory);

}  // namespace hayward::tools
