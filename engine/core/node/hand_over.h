// Takes the leaderships away from demoted brokers (marks.h). Elections avoid such a broker, but it still leads what it
// led before, and what no other replica could lead at that time.
//
// Many changes can give such a partition a successor: a new mark, a removed one, a replica that joins the ISR, a
// broker that is unfenced. None of them has to remember that. Instead, the partitions of the demoted brokers are
// scanned again after any record other than a no-op, and after a failover. A pause between two scans limits their cost.
// Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <utility>

#include "engine/base/time.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct HandOver {
  static constexpr std::int64_t pause_ms = 1000;

  MonoTime pause_end{INT64_MIN};  // no scan begins before this time
  Offset known_end = no_offset;   // the records below it need no scan that is not planned yet

  // Returns whether the log has got records since the last call.
  bool take_news(Offset log_end) { return std::exchange(known_end, log_end) != log_end; }
  // The records from `begin` to `end` change no partition, no broker and no mark.
  void ignore(Offset begin, Offset end) {
    if (known_end == begin) known_end = end;
  }
};

}  // namespace hayward::core
