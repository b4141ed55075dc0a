// Checks whether the bytes at a position of a file are a complete, intact batch. Pure functions, shared by recovery,
// readers, `hayward inspect` and the fuzzers.
// Owner: the log. Runs on any shard.
#pragma once

#include <cstdint>
#include <string>

#include "schemas/batch/format.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::log {

struct BatchCheck {
  enum class Outcome : std::uint8_t {
    valid,
    need_more,  // the check needs `needed` bytes
    bad,        // see `expected` and `found`
  };
  Outcome outcome = Outcome::bad;
  std::size_t needed = 0;
  BatchHeader header;      // set if the batch is valid or skippable
  bool skippable = false;  // even a bad batch can be skipped: the next batch may begin after header.size() bytes
  std::string expected;
  std::string found;
};

// Checks the batch at the beginning of `available`. `remaining` is the number of bytes from there to the end of the
// file; it is at least available.size().
BatchCheck check_file_batch(Bytes available, std::uint64_t remaining);

inline Offset end_of(const BatchHeader& header) { return Offset{header.last_offset().value + 1}; }

}  // namespace hayward::log
