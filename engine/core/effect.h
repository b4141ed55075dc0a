// Effects: the output of the controller state machine (event.h is its input). The host starts them in order. It sends a
// Reply without waiting until earlier effects are complete, because the core returns a Reply only after the records of
// the request are committed. Most headers do not need to include this file: the header of one group of effects, or a
// forward declaration of the class Effects, is enough.
// Owner: the controller state machine. Runs on shard 0.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/log_level.h"
#include "engine/core/network_effects.h"
#include "engine/core/shard_effects.h"
#include "engine/core/storage_effects.h"

namespace hayward::core {

// Send a Tick event at this time or earlier. Replaces the previous ArmTimer.
struct ArmTimer {
  MonoTime at;
};

// Write one line to the operator's log.
struct LogLine {
  LogLevel level = LogLevel::info;
  std::string text;
};

// The controller cannot continue, for example because it cannot apply a record. Log the reason and end the process.
struct Fail {
  std::string reason;
};

// The node has finished its work after a Stop event, so the process can end.
struct Stopped {};

using Effect = std::variant<Append, PersistQuorumState, Truncate, Reply, ReplyWithRecords, ReplyWithSnapshotBytes,
                            CloseConnection, SendToPeer, WriteSnapshot, WriteSnapshotPart, ArmTimer, ResetLeases,
                            GrantLease, DropLease, PublishBroker, WithdrawBroker, SignOfLife, PublishClusterAccess,
                            PublishLog, LogLine, Fail, Stopped, WatchBroker, ProbeBrokers>;

// The effects of one event. The compiler needs about one second for std::vector<Effect>::push_back(). So this class has
// its own push_back(), which is compiled only once, in effect.cc.
class Effects : public std::vector<Effect> {
 public:
  using std::vector<Effect>::vector;
  // E is the type of one effect, or the variant Effect.
  template <class E>
  void push_back(E effect);
};

// Joins lambdas into one overloaded function. `std::visit(Overloaded{...}, effect)` compiles only if there is a lambda
// for every effect, so a new effect cannot be forgotten.
template <class... Functions>
struct Overloaded : Functions... {
  using Functions::operator()...;
};

// If `effect` is a ShardEffect, calls `carry_out` with it and returns true. Otherwise returns false. `carry_out` must
// accept every ShardEffect.
template <class CarryOut>
bool carry_out_shard_effect(const Effect& effect, CarryOut&& carry_out) {
  return std::visit(
      [&]<class T>(const T& each) {
        if constexpr (ShardEffect<T>) carry_out(each);
        return ShardEffect<T>;
      },
      effect);
}

}  // namespace hayward::core
