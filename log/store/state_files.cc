#include "log/store/state_files.h"

#include "engine/base/text.h"
#include "log/formats/epoch_checkpoint.h"
#include "log/formats/quorum_state.h"
#include "log/io/files.h"

namespace hayward::log {

void StateFiles::persist_quorum_state(const core::QuorumState& state, std::uint64_t token) {
  if (context_.failed()) return;
  states_.emplace_back(state, token);
  if (!writing_states_) write_quorum_states();
}

BackgroundTask StateFiles::write_quorum_states() {
  writing_states_ = true;
  while (!states_.empty() && !context_.failed()) {
    const auto [state, token] = std::move(states_.front());
    states_.pop_front();
    const std::string content = render_quorum_state(state);
    write_copy(render_quorum_state_copy(state));
    const auto replaced =
        co_await replace_file(context_.port, context_.directory, std::string(quorum_state_name), to_buffer(content));
    if (!replaced) context_.fail(replaced.error());
    co_await copy_written_.opened();
    if (context_.failed()) break;
    if (context_.events.quorum_state_persisted) context_.events.quorum_state_persisted(token);
  }
  writing_states_ = false;
}

// Writes quorum-state-copy at the same time as quorum-state, so that a vote does not take longer.
BackgroundTask StateFiles::write_copy(std::string content) {
  copy_written_.shut();
  const auto replaced =
      co_await replace_file(context_.port, context_.directory, std::string(quorum_state_copy_name), to_buffer(content));
  if (!replaced) context_.fail(replaced.error());
  copy_written_.release();
}

void StateFiles::add_epoch(Epoch epoch, Offset start) {
  if (!epochs_.empty() && epochs_.back().epoch >= epoch) return;
  epochs_.push_back({epoch, start});
  epochs_changed();
}

Epoch StateFiles::epoch_at(Offset offset) const {
  auto at = epochs_.rbegin();
  while (at != epochs_.rend() && at->start > offset) ++at;
  return at == epochs_.rend() ? Epoch{-1} : at->epoch;
}

Task<bool> StateFiles::truncate_epochs(Offset end) {
  const auto gone = std::erase_if(epochs_, [end](const core::EpochStart& entry) { return entry.start >= end; });
  if (gone > 0) epochs_changed();
  co_await epochs_idle_.opened();
  co_return !context_.failed();
}

void StateFiles::advance_epochs(Offset start) {
  if (log::advance_epochs(epochs_, start)) epochs_changed();
}

void StateFiles::epochs_changed() {
  epochs_dirty_ = true;
  if (epochs_idle_.is_open()) write_epochs();
}

BackgroundTask StateFiles::write_epochs() {
  epochs_idle_.shut();
  while (epochs_dirty_ && !context_.failed()) {
    epochs_dirty_ = false;
    const auto replaced = co_await replace_file(context_.port, context_.directory, std::string(epoch_checkpoint_name),
                                                to_buffer(render_epoch_checkpoint(epochs_)));
    if (!replaced) context_.fail(replaced.error());
  }
  epochs_idle_.release();
}

bool advance_epochs(std::vector<core::EpochStart>& epochs, Offset start) {
  bool changed = false;
  while (epochs.size() > 1 && epochs[1].start <= start) {
    epochs.erase(epochs.begin());
    changed = true;
  }
  if (!epochs.empty() && epochs.front().start < start) {
    epochs.front().start = start;
    changed = true;
  }
  return changed;
}

}  // namespace hayward::log
