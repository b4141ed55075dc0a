// After a failover, waits for the first heartbeat of brokers that have not found this controller yet (invariant L13).
// Runs on shard 0 of the active controller.
//
// A broker cannot be told who leads. It asks the controllers at random, also a dead one, and its JVM keeps the old
// address of a restarted pod for 30 s. A connection to such an address hangs for up to 30 s more. So a healthy broker
// can be much later than its lease allows. For at most max_reconnect_sessions more sessions, two other signs of life
// therefore count like a heartbeat:
//   - a fetch of metadata, because a broker looks for the leader separately for its fetches and its heartbeats;
//   - its answer to a probe, unless it may have missed a change of its role in a partition (invariant L15).
// An open watch connection is no sign of life, because a frozen JVM and a proxy also keep it open.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/limits.h"
#include "engine/core/start.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class AwaitedBrokers;
struct NodeState;

inline std::int64_t longest_first_lease_ms(const NodeConfig& config) {
  return (max_reconnect_sessions + 1) * config.broker_session_timeout_ms;
}

// Returns nullptr if no broker is awaited, or if this node knows no more about the brokers than Java's controller.
const AwaitedBrokers* awaited_brokers_for_elections(const NodeState& node);

class LateBrokers {
 public:
  // Extends the leases of the brokers that are worth waiting for, and returns the others.
  LeasesExpired review(NodeState& node, const LeasesExpired& expired, MonoTime now, Effects& out);

  // Call this after each event. Asks for the probes that are due, and returns when to call it again.
  MonoTime poll(const NodeState& node, MonoTime now, Effects& out);
  void note(const ProbeAnswered& answer, MonoTime now);
  // Neither a fetch nor a probe names an incarnation, so they prove nothing once a second process has the broker's id.
  void note(const messages::BrokerRegistrationRequest& request, const NodeState& node);

 private:
  struct Signs {
    MonoTime answered_at{INT64_MIN};
    std::optional<Endpoint> probed;  // in the last round
    std::uint32_t unanswered = 0;    // rounds; each of them moves on to another listener or address
    bool is_unanswered = false;
    bool has_second_process = false;
  };

  MonoTime last_sign_of_life(const NodeState& node, NodeId id);
  std::string why_not_waiting(const NodeState& node, NodeId id, MonoTime session_began);

  std::map<NodeId, Signs> signs_;  // only of brokers that were awaited
  MonoTime next_probes_{INT64_MIN};
};

// The offset up to which no unfenced broker has missed a change of its role (invariant L15).
// Runs on shard 0 of every voter, because a broker may already be late under an earlier leader.
//
// There are two proofs. A Hayward leader tells its standbys how far all brokers have applied the log. Without one, as
// in a migration or after a restart of all voters, the age of a record is enough, because no broker can be late for
// ever. That age is the sum of the pauses between the later batches. A long pause may be an outage, a jump of the
// system time, or a new leader whose clock is ahead, so only its first part counts.
class SettledOffset {
 public:
  Offset get() const { return settled_; }
  void confirm(Offset offset) { settled_ = std::max(settled_, offset); }

  // Call this for each batch or snapshot that the image gets. Records that are `longest_wait_ms` older are settled.
  void note_batch(Offset last, std::int64_t wall_ms, std::int64_t longest_wait_ms) {
    constexpr std::int64_t most_steps = 64;
    const std::int64_t step_ms = longest_wait_ms / most_steps + 1;
    wall_ms = std::max<std::int64_t>(wall_ms, 0);
    age_of_log_ms_ += std::clamp<std::int64_t>(wall_ms - std::exchange(last_wall_ms_, wall_ms), 0, 4 * step_ms);
    const std::int64_t step = age_of_log_ms_ / step_ms;
    while (!recent_.empty() && recent_.back().last >= last) recent_.pop_back();  // they were truncated
    if (!recent_.empty() && step <= recent_.back().step) recent_.back().last = last;
    else recent_.push_back({last, step});
    for (; recent_.back().step - recent_.front().step >= most_steps; recent_.pop_front()) confirm(recent_.front().last);
  }

 private:
  struct Batches {
    Offset last;
    std::int64_t step;  // their time, in parts of the longest wait
  };

  Offset settled_ = no_offset;
  std::int64_t last_wall_ms_ = 0;
  std::int64_t age_of_log_ms_ = 0;
  std::deque<Batches> recent_;
};

}  // namespace hayward::core
