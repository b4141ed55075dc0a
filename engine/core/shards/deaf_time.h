// The one account of the time in which this controller could not listen to brokers (invariant L4).
//
// A lease measures the silence of a broker, and silence means nothing while nobody listens. So the shards only report
// that a session has passed on the clock, and this account has the last word: a lease that has lost time is granted
// again for just that time. A dead broker is therefore still fenced. There are three kinds of such time:
//   - A shard was paused. This counts for all brokers, because their connections arrive at shard 0 and then move.
//   - This node was elected early, and the brokers still wait for its silent predecessor.
//   - After the activation, the brokers queue for their handshakes. Nobody knows who a client is before its handshake
//     has ended, so this counts for all brokers, too.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/shard_effects.h"
#include "engine/core/shards/lease_table.h"

namespace hayward::core {

struct Pause {
  MonoTime begin;
  MonoTime end;

  std::int64_t length_ns() const { return end - begin; }
};

class DeafTime {
 public:
  explicit DeafTime(std::int64_t session_timeout_ms) : session_ns_(ms_to_ns(session_timeout_ms)) {}

  // Pauses may overlap, and may come in any order.
  void add(Pause pause);
  // The controller resets the leases when it becomes active, and with the epoch -1 when that ends.
  void leases_reset(const ResetLeases& reset, MonoTime now);
  // A client has completed its handshake while many others wait. This counts only for a few sessions after the
  // activation, so that a flood of connections cannot keep a dead broker alive.
  void handshakes_queue(MonoTime now);

  bool has_leases() const { return controller_epoch_ >= Epoch{0}; }

  struct Verdict {
    std::vector<GrantLease> extended;
    LeasesExpired expired;  // for the controller, unless it has no brokers
  };
  // Divides the leases that a shard has reported. The pauses of that shard must have been added before.
  Verdict review(Epoch controller_epoch, std::span<const LeaseTable::Lease> leases) const;

 private:
  std::int64_t since(MonoTime time) const;
  MonoTime one_session_before(MonoTime end) const;

  std::int64_t session_ns_;
  Epoch controller_epoch_{-1};
  MonoTime activated_at_{};
  std::vector<Pause> pauses_;  // ascending, and without overlaps
};

}  // namespace hayward::core
