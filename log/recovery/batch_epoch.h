// The checksum of a batch does not cover its epoch, so the epoch is checked in two other ways: a new epoch always
// begins with a control batch of its leader, and the flush mark contains the epoch of the last flushed batch.
// Runs on shard 0 and in the tools.
#pragma once

#include "log/formats/flush_mark.h"
#include "log/io/batch_check.h"

namespace hayward::log {

struct EpochCheck {
  bool valid;
  Epoch expected;
};

// `previous` is the epoch of the batch before this one. For the first batch, it is its own epoch.
inline EpochCheck check_epoch(const BatchHeader& header, Epoch previous, const std::optional<FlushMark>& mark) {
  const bool marked = mark && end_of(header) == mark->end && header.crc == mark->batch_crc;
  const Epoch expected = marked ? mark->epoch : previous;
  return {header.epoch >= previous && (header.epoch == expected || (!marked && header.is_control())), expected};
}

}  // namespace hayward::log
