// The metadata log that a controller should have, according to its events and effects: the batches that the node has
// appended, and the offset up to which the log has reported them as flushed. The oracle reads it. After a restart,
// recovery must find all flushed batches.
// Owner: Judge.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "tests/sim/oracle/oracle.h"

namespace hayward::sim {

class SeenLog {
 public:
  // Call this before the node handles the event. Returns the quorum state that has become durable, if any.
  std::optional<core::QuorumState> note(const core::Event& event);
  // Call this for each effect of the node, in order.
  void note(const core::Effect& effect);

  // After a restart, begin() sets the start offset of the log, and add() adds each batch that recovery has found.
  void begin(Offset start);
  void add(Bytes batch);
  void begin(const core::QuorumState& found) { quorum_ = found; }
  // Whether recovery may find this quorum state. It may find the last durable state, or a state that was being written.
  bool is_possible_after_restart(const core::QuorumState& found) const;
  const std::optional<core::QuorumState>& quorum() const { return quorum_; }

  // Compares the log before a restart (`*this`) with the log after it. Returns the first batch that had been flushed
  // and is lost or different.
  std::optional<std::string> find_lost_batch(const SeenLog& recovered) const;

  // Whether there are only NoOp records and control records from `begin` to `last`.
  bool has_only_no_ops(Offset begin, Offset last) const;

  DiskView view() const { return {&batches_, flushed_, start_}; }
  Offset flushed() const { return flushed_; }

 private:
  std::vector<BatchPtr> batches_;
  Offset start_{0};
  Offset flushed_{0};
  // The end offset of a snapshot that is replacing the log. The process may end before the log reports that the
  // replacement is complete.
  std::optional<Offset> replaced_at_;
  std::optional<core::QuorumState> quorum_;                // durable; nullopt: not known
  std::map<std::uint64_t, core::QuorumState> persisting_;  // by token
};

}  // namespace hayward::sim
