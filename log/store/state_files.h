// Writes the files quorum-state and leader-epoch-checkpoint while the log is running. Each write replaces the whole
// file and syncs it. Quorum states are written in the order of the calls.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "engine/core/types.h"
#include "log/store/context.h"

namespace hayward::log {

class StateFiles {
 public:
  StateFiles(Context& context, std::vector<core::EpochStart> epochs) : context_(context), epochs_(std::move(epochs)) {}

  TaskScope& tasks() { return context_.tasks(); }

  // Calls events.quorum_state_persisted(token) when the state is durable.
  void persist_quorum_state(const core::QuorumState& state, std::uint64_t token);

  // Records that the first batch of `epoch` begins at `start`. Has no effect if the epoch is known.
  void add_epoch(Epoch epoch, Offset start);
  // The epoch of the batch that holds `offset`. The log must contain this offset.
  Epoch epoch_at(Offset offset) const;
  // Removes the epochs that begin at or after `end`, from memory and from the file. Returns false if the log has
  // failed. Append nothing to the log before this has finished. Otherwise, a crash could leave a removed epoch in the
  // file. Recovery would then ignore a flush mark above the start of this epoch, although the mark is valid.
  Task<bool> truncate_epochs(Offset end);
  // Records that the log now begins at `start`: removes earlier epochs, except the one that contains `start`.
  void advance_epochs(Offset start);

 private:
  BackgroundTask write_quorum_states();
  BackgroundTask write_copy(std::string content);
  void epochs_changed();
  BackgroundTask write_epochs();

  Context& context_;
  std::deque<std::pair<core::QuorumState, std::uint64_t>> states_;
  bool writing_states_ = false;
  Gate copy_written_;  // shut while write_copy() runs
  std::vector<core::EpochStart> epochs_;
  bool epochs_dirty_ = false;
  Gate epochs_idle_;  // shut while write_epochs() runs
};

// Removes the epochs that are not needed if the log begins at `start`. Returns true if anything changed.
bool advance_epochs(std::vector<core::EpochStart>& epochs, Offset start);

}  // namespace hayward::log
