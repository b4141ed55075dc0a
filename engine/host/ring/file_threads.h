// How many blocking operations on files run at the same time, with both backends.
#pragma once

namespace hayward::ring {

// A vote or an append must never wait for a free thread. So there are enough for the 16 files that replicas may read,
// and for all writers of the log together. A thread starts only when all others are busy.
inline constexpr int max_file_threads = 32;

}  // namespace hayward::ring
