// The blocking system calls of Port::shrink_unused(). Deleting a name does no harm to another hard link, or to a
// program that still reads the file, such as a backup. Shrinking the file would, so both are ruled out first. Runs on a
// thread of a FilePool.
#pragma once

#include <cstdint>

namespace hayward::ring {

// Returns true if it has removed `bytes` bytes from the end of the file.
bool shrink_unused_file(const char* path, std::uint64_t bytes);

}  // namespace hayward::ring
