// Keeps living brokers from being fenced after shard 0 alone has stood still (invariant L4). The other shards then stop
// answering heartbeats, the brokers close their connections, and nobody accepts their new ones. So the leases expire on
// shards that never paused. Shard 0 therefore remembers its own stalls, and does not count them as silence of a broker:
// it gives the broker the rest of its session again. Only the stalls are added, so a dead broker is still fenced.
// Owner: ShardSet. Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "engine/base/time.h"
#include "schemas/runtime/ids.h"

namespace hayward::driver {

class ControllerStalls {
 public:
  explicit ControllerStalls(std::int64_t session_timeout_ms) : session_ns_(ms_to_ns(session_timeout_ms)) {}

  // Call this in each loop iteration. A gap of more than a quarter of a session is a stall.
  void awake(MonoTime now);
  // While there are leases, the next iteration must begin by this time, so that an idle loop is not taken for a stall.
  MonoTime next_wake() const { return awake_at_ ? *awake_at_ + session_ns_ / 8 : mono_never; }

  // For an expired lease: returns when the new lease begins, or nullopt if the broker has had its whole session.
  std::optional<MonoTime> extend(NodeId broker, MonoTime last_contact, MonoTime now);

 private:
  struct Stall {
    MonoTime begin;
    MonoTime end;
  };
  // A shard reports the beginning of a lease as its last contact. So the real one is kept here.
  struct Extension {
    MonoTime from;
    MonoTime last_contact;
  };

  std::int64_t session_ns_;
  std::optional<MonoTime> awake_at_;
  std::deque<Stall> stalls_;
  std::map<NodeId, Extension> extensions_;
};

}  // namespace hayward::driver
