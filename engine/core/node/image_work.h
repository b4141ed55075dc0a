// Changes of the image that have begun in an earlier step. At most one of the three is in progress. See replay.h.
// Runs on shard 0.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "engine/base/batch.h"
#include "engine/core/image/election_counts.h"
#include "engine/core/image/record_list.h"
#include "schemas/batch/batch_reader.h"

namespace hayward::core {

// A batch of the log that is being replayed.
struct BatchReplay {
  BatchPtr batch;
  RecordIterator records;
  std::optional<BatchRecord> next;  // nullopt after the last record
};

// How far the records that this node wants to append are replayed.
struct OwnReplay {
  std::size_t next = 0;
  ElectionCounts elections;
};

// The records of a request. They are appended when the image has accepted all of them.
struct LargeChange {
  RecordList records;
  std::vector<Bytes> frames;  // these point into `records`
  OwnReplay progress;
};

struct ImageWork {
  bool undoing = false;  // the records from NodeState::image_end on are being undone
  std::unique_ptr<BatchReplay> batch;
  std::unique_ptr<LargeChange> change;

  bool idle() const { return !undoing && !batch && !change; }
};

}  // namespace hayward::core
