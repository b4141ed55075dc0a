// Remembers the most recent changes of the quorum's leader, as this node has seen them, with their reasons. Only
// operators need this information.
// Owner: NodeState. Runs on shard 0.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>

#include "engine/base/time.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

namespace raft {
class Quorum;
}

struct LeaderChange {
  enum class Reason : std::uint8_t {
    first,     // the first leader that this node has seen since its start
    stopped,   // the previous leader has resigned, or its process has ended
    silent,    // the previous leader did not answer in time
    replaced,  // this node learned of the election first, so it does not know the reason
    count_,
  };
  Epoch epoch;
  NodeId leader;
  NodeId before = no_node;  // the previous leader
  Reason reason = Reason::first;
  bool handed_over = false;  // the previous leader had chosen a successor; this can become known after `reason`
  std::int64_t at_wall_ms = 0;
  std::int64_t without_leader_ms = 0;  // how long there was no working leader, as far as this node knew
};
inline constexpr auto leader_change_reasons = static_cast<std::size_t>(LeaderChange::Reason::count_);
// Returns the reason as one word, for example "stopped".
std::string_view name(LeaderChange::Reason reason);

class LeaderHistory {
 public:
  // Call this after every event.
  void update(const raft::Quorum& quorum, const Time& now);

  const std::deque<LeaderChange>& last() const { return last_; }  // the newest is the last one
  std::uint64_t count(LeaderChange::Reason reason) const { return counts_[static_cast<std::size_t>(reason)]; }

 private:
  std::deque<LeaderChange> last_;
  std::array<std::uint64_t, leader_change_reasons> counts_{};
  bool stopped_ = false;             // the last known leader has stopped leading
  bool silent_ = false;              // the last known leader does not answer
  MonoTime missed_at_ = mono_never;  // when the time without a working leader began; mono_never: there is a leader
};

}  // namespace hayward::core
