// The faults of a simulated port: the rate of each fault, and how often each fault has happened. With all rates at
// zero, the port has only latency. Each rate is the number of faults per million operations that can have this fault.
// Owner: the code that creates the port. It may change the rates at any time.
#pragma once

#include <cstdint>

namespace hayward::sim {

struct SimFaults {
  unsigned read_error_ppm = 0;            // EIO
  std::uint64_t bad_sector = UINT64_MAX;  // in every file, the 512 bytes at this position cannot be read
  unsigned read_flip_ppm = 0;             // the read data has one wrong bit; the disk is intact
  unsigned write_error_ppm = 0;           // EIO, but some or all of the data may be in the cache
  unsigned no_space_ppm = 0;              // ENOSPC although there is space
  unsigned misdirected_write_ppm = 0;     // the data is written at a wrong offset, 512 bytes to 64 KiB away
  // A sync or a durable write fails with EIO. The next sync succeeds, although the data is not on the disk.
  unsigned sync_error_ppm = 0;
  unsigned sync_stall_ppm = 0;      // the sync takes stall_ns longer
  unsigned metadata_error_ppm = 0;  // EIO from open, rename, unlink, mkdir, truncate
  unsigned interrupted_ppm = 0;     // EINTR from reads and writes of files
  unsigned short_write_ppm = 0;     // fewer bytes than requested
  unsigned short_read_ppm = 0;      // fewer bytes than requested
  unsigned partial_send_ppm = 0;    // fewer bytes than requested
  unsigned small_receive_ppm = 0;   // only a few bytes at a time
  unsigned no_buffers_ppm = 0;      // -ENOBUFS although there are free buffers
  unsigned multishot_end_ppm = 0;   // a multishot operation ends after a successful completion
  unsigned accept_error_ppm = 0;    // -EMFILE
  unsigned late_cancel_ppm = 0;     // a cancellation comes too late (-EALREADY)
  unsigned batch_limit = 0;         // an iteration handles between 1 and this many completions; 0 for no limit

  std::int64_t min_latency_ns = 20'000;  // of every operation
  std::int64_t max_latency_ns = 200'000;
  std::int64_t sync_latency_ns = 1'000'000;  // maximum additional latency of a sync or durable write
  std::int64_t stall_ns = 3'000'000'000;
  std::int64_t syncs_hang_until_ns = 0;  // a sync that is submitted earlier waits until this time
};

// A disk on which each sync takes a random time in this range.
inline SimFaults slow_syncs(std::int64_t min_ns, std::int64_t max_ns) {
  return {.sync_stall_ppm = 1'000'000, .sync_latency_ns = max_ns - min_ns, .stall_ns = min_ns};
}

struct FaultCounts {
  std::uint64_t read_errors = 0, read_flips = 0, write_errors = 0, no_space = 0, misdirected_writes = 0;
  std::uint64_t sync_errors = 0, sync_stalls = 0, metadata_errors = 0;
  std::uint64_t interrupted = 0, short_writes = 0, short_reads = 0, partial_sends = 0, small_receives = 0;
  std::uint64_t no_buffers = 0, multishot_ends = 0, accept_errors = 0;
  // `cancelled_first` counts the cancellations that completed after the operation that they cancelled. `late_cancels`
  // counts the cancellations that came too late.
  std::uint64_t cancelled = 0, cancelled_first = 0, late_cancels = 0;
  std::uint64_t reordered = 0;      // file operations that completed before one that was submitted earlier
  std::uint64_t done_by_crash = 0;  // operations in flight at the crash that still took effect
  std::uint64_t undone_by_crash = 0;
};

}  // namespace hayward::sim
