// Keeps living brokers from being fenced while they queue for a handshake with a new leader. Thousands of TLS
// handshakes can take longer than a session, and nobody knows who a client is before its handshake has ended. So the
// first session of each broker counts from the last moment at which such a queue moved. This holds only for a few
// sessions after the activation, so that a flood of connections cannot keep a dead broker alive.
// Owner: Driver. Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/limits.h"
#include "engine/core/shard_effects.h"

namespace hayward::driver {

class ReconnectGrace {
 public:
  explicit ReconnectGrace(std::int64_t session_timeout_ms) : session_ns_(ms_to_ns(session_timeout_ms)) {}

  // The controller resets the leases when it becomes active, and with the epoch -1 when that ends.
  void leases_reset(Epoch epoch, MonoTime now) {
    until_ = now + core::max_reconnect_sessions * session_ns_;
    epoch_ = epoch;
    crowded_at_.reset();
  }

  void crowded(MonoTime now) {
    if (now < until_) crowded_at_ = now;
  }

  // Returns new leases for all brokers of the report, or none if they have had their time. `recorded` has the metadata
  // offset of each broker.
  std::vector<core::GrantLease> extend(const core::LeasesExpired& expired, std::span<const Offset> recorded,
                                       MonoTime now) const {
    std::vector<core::GrantLease> leases;
    if (!crowded_at_ || now - *crowded_at_ >= session_ns_ || expired.controller_epoch != epoch_) return leases;
    leases.reserve(expired.brokers.size());
    for (std::size_t i = 0; i < expired.brokers.size(); ++i)
      leases.push_back({expired.brokers[i], recorded[i], *crowded_at_});
    return leases;
  }

 private:
  std::int64_t session_ns_;
  Epoch epoch_{-1};
  MonoTime until_{};
  std::optional<MonoTime> crowded_at_;
};

}  // namespace hayward::driver
