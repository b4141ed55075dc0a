// Checks a snapshot file (.checkpoint): every batch must be intact and have the epoch of the snapshot, the offsets must
// begin at 0, the first record must be the snapshot header, and the last record must be the snapshot footer.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstdint>
#include <string>

#include "engine/host/ring/ring.h"
#include "log/io/error.h"
#include "log/io/limits.h"
#include "log/io/task.h"
#include "schemas/runtime/ids.h"

namespace hayward::log {

// Checks the whole file if `whole` is set, otherwise only the header. Returns the last-contained-log timestamp of the
// header in ms.
Task<Result<std::int64_t>> check_snapshot(ring::Port& port, std::string path, std::int64_t size, Epoch epoch,
                                          bool whole, std::size_t chunk_bytes = LogLimits{}.bytes_per_scan);

}  // namespace hayward::log
