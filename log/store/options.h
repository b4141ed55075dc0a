// Settings of the log. Each comment names the key in server.properties, if there is one.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "log/io/limits.h"

namespace hayward::log {

struct LogOptions : LogLimits {
  std::string directory;                       // metadata.log.dir, or else the first of log.dirs; must exist
  std::int64_t segment_bytes = 1 << 30;        // metadata.log.segment.bytes, at most 2^31 - 1
  std::int64_t segment_ms = 604'800'000;       // metadata.log.segment.ms
  std::int64_t retention_bytes = 104'857'600;  // metadata.max.retention.bytes; negative: no limit
  std::int64_t retention_ms = 604'800'000;     // metadata.max.retention.ms; negative: no limit
  std::int64_t delete_delay_ms = 60'000;       // a file that was renamed to NAME.deleted is deleted after this time
  std::int64_t set_aside_bytes = 2LL << 30;    // hayward.set.aside.bytes; see set_aside.h
  std::int64_t set_aside_ms = 604'800'000;     // hayward.set.aside.ms; negative: no limit; see aside_expiry.h
  std::int64_t history_bytes = 0;              // hayward.history.bytes; see history_store.h
  std::int64_t history_ms = 0;                 // hayward.history.ms
  std::function<std::int64_t()> free_bytes{};  // on the volume; it must not wait for the disk
  // Set by `run --accept-data-loss`: start even if acknowledged data is lost or damaged, and set the rest aside.
  bool accept_data_loss = false;
  bool separate_sync = false;  // a durable write consists of a write and an fsync; see needs_separate_sync()
  bool has_own_lock = false;   // lock own_lock_name instead of lock_name; the caller holds that one during the recovery
};

}  // namespace hayward::log
