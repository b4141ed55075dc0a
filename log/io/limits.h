// The limits and sizes of the log. LogLimits only decides how disk work is divided: any values give correct results, so
// the simulators choose tiny ones. The sizes that an operator can set are in log/store/options.h.
#pragma once

#include <cstddef>
#include <cstdint>

namespace hayward::log {

// No write to a segment is larger, unless it has only one batch. So recovery knows: if two batches begin more than
// max_group_bytes apart in the file, they were not in the same write. It relies on this for logs of all releases.
inline constexpr std::size_t max_group_bytes = 1 << 20;

// The largest part of a snapshot or of the history that is read for one response. The limit is small, because
// each replica that is far behind needs a buffer of its own, and there can be hundreds of such replicas.
inline constexpr std::int32_t max_read_bytes = 1 << 20;

// How many old segments and snapshots are open at once for replicas that catch up. Further reads wait.
inline constexpr int max_files_for_replicas = 16;

// At most this many files are kept aside (log/store/set_aside.h).
inline constexpr std::size_t max_aside_files = 256;

// An intact snapshot is not checked again within this time. It counts as damaged after so many failed reads in a row.
inline constexpr std::int64_t check_interval_ns = 10'000'000'000;
inline constexpr int max_failed_reads = 3;

// Each count must be at least 1, except cache_bytes.
struct LogLimits {
  // One write to a segment or to a snapshot. A larger batch is written alone.
  std::size_t batches_per_write = 512;
  std::size_t bytes_per_write = max_group_bytes;  // must not be larger
  // One read of a file that is checked or loaded from its beginning to its end.
  std::size_t bytes_per_scan = 1 << 20;

  // An append or a vote waits for the work that the disk already has. So a snapshot is synced while it is written, and
  // a large file is deleted piece by piece.
  std::int64_t bytes_per_sync = 2 << 20;
  std::uint64_t bytes_per_deletion = 8 << 20;
  std::int64_t deletion_pause_ms = 10;

  std::size_t cache_bytes = 4 << 20;                // memory for recent batches
  int files_for_replicas = max_files_for_replicas;  // must not be larger

  std::int64_t clean_interval_ms = 60'000;  // interval between two checks of the retention limits
  std::int64_t mark_sync_delay_ms = 1'000;  // time from a flush to the sync of the flush mark

  // Whether a snapshot that has grown from the size `before` to the size `after` must be synced.
  bool is_sync_due(std::int64_t before, std::int64_t after) const {
    return before / bytes_per_sync != after / bytes_per_sync;
  }
};

}  // namespace hayward::log
