// The offset at which each epoch begins in the log. If the log of a replica diverges from the leader's log, these
// offsets show where the replica must truncate its log.
// Owner: raft/state/log_view.h. Runs on shard 0.
#pragma once

#include <optional>
#include <vector>

#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

// An epoch and the offset after its last record.
struct EpochEnd {
  Epoch epoch{0};
  Offset end{0};
  friend bool operator==(const EpochEnd&, const EpochEnd&) = default;
};

class EpochIndex {
 public:
  EpochIndex() = default;
  // Epochs and offsets in `starts` must ascend.
  explicit EpochIndex(std::vector<EpochStart> starts) : starts_(std::move(starts)) {}

  // The epoch of the last record; nullopt if the log is empty.
  std::optional<Epoch> last() const;
  // Called when a batch of `epoch` was appended at offset `base`. `epoch` must not be lower than last().
  void add(Epoch epoch, Offset base);
  // Returns the highest known epoch that is not above `epoch`, and its end. If `epoch` is below all known epochs,
  // returns `epoch` itself, and the start of the log as its end. Returns nullopt if `epoch` is above all known epochs.
  std::optional<EpochEnd> end_of(Epoch epoch, Offset log_end) const;
  // The epoch of the record at `offset`; nullopt if the log begins after `offset`.
  std::optional<Epoch> at(Offset offset) const;
  // The log now begins at `start`.
  void set_log_start(Offset start);
  // The log was truncated: everything from `end` on is gone.
  void truncated(Offset end);

 private:
  std::vector<EpochStart> starts_;
};

}  // namespace hayward::core::raft
