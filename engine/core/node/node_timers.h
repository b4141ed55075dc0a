// The deadlines of the controller. The host has only one timer for all of them (ArmTimer).
// Owner: NodeState. Runs on shard 0.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "engine/base/time.h"
#include "engine/core/effect.h"

namespace hayward::core {

enum class Timer : std::uint8_t {
  no_op,               // metadata.max.idle.interval.ms
  unclean_election,    // unclean.leader.election.interval.ms
  preferred_election,  // leader.imbalance.check.interval.seconds
  hand_over,           // the next scan of the partitions that demoted brokers lead
  token_sweep,         // delegation.token.expiry.check.interval.ms
  jobs,                // fires immediately, for the next step of the jobs (jobs.h)
  stop_grace,          // how long a stopping node waits until it can send all waiting responses
  resignation_grace,   // how long a stopping leader waits until another voter begins an election
  successor_grace,     // how long a stopping leader waits until its preferred successor has the whole log
  held_fetches,        // how long it keeps the fetches of brokers until it knows its successor
  broker_grace,        // how long a stopping node waits until the brokers have left
  redirection,         // when they have had the time to learn of the new leader
  count_,
};

class Timers {
 public:
  Timers() { at_.fill(mono_never); }

  void set(Timer timer, MonoTime at) { at_[index(timer)] = at; }
  void clear(Timer timer) { set(timer, mono_never); }
  bool is_set(Timer timer) const { return at_[index(timer)] != mono_never; }
  // Returns true if the timer has expired, and clears it.
  bool take(Timer timer, MonoTime now) {
    if (at_[index(timer)] > now) return false;
    clear(timer);
    return true;
  }

  // Called when the host's timer has expired.
  void ticked() { armed_ = mono_never; }
  // Sets the host's timer to the earliest deadline, or to `also` if that is earlier. If the timer already expires
  // earlier, it stays unchanged, because a Tick that comes too early does no harm.
  void arm(MonoTime also, Effects& out) {
    const MonoTime next = std::min(also, *std::min_element(at_.begin(), at_.end()));
    if (next >= armed_) return;
    armed_ = next;
    out.push_back(ArmTimer{next});
  }

 private:
  static std::size_t index(Timer timer) { return static_cast<std::size_t>(timer); }

  std::array<MonoTime, static_cast<std::size_t>(Timer::count_)> at_;
  MonoTime armed_ = mono_never;
};

}  // namespace hayward::core
