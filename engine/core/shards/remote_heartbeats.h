// Remembers heartbeats that arrived at shard 0 although another shard owns the broker's lease, for example because the
// connection has not been moved yet. Shard 0 forwards them to the other shard, but that shard may already have reported
// the lease as expired. In that case, shard 0 removes the broker from the report and grants the lease again (invariant
// L1).
// Owner: ShardSet. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/limits.h"
#include "engine/core/shard_effects.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class RemoteHeartbeats {
 public:
  explicit RemoteHeartbeats(std::int64_t session_timeout_ms) : session_ns_(ms_to_ns(session_timeout_ms)) {}

  void record(BrokerIncarnation broker, Offset metadata_offset, MonoTime arrival);
  // Removes from `expired` each broker whose last heartbeat arrived at this shard less than a session timeout ago, and
  // returns new leases for these brokers. `recorded` holds the metadata offset of each expired lease; heartbeats with a
  // lower offset do not count (KIP-631).
  std::vector<GrantLease> renew_live_brokers(LeasesExpired& expired, const std::vector<Offset>& recorded, MonoTime now);

 private:
  struct Heartbeat {
    BrokerEpoch epoch;
    Offset metadata_offset;
    MonoTime arrival;  // arrival of the last heartbeat; a heartbeat with a lower offset than before does not count
  };
  void remove_old(MonoTime now);

  std::int64_t session_ns_;
  MonoTime cleaned_at_{};  // when old heartbeats were last removed
  std::map<NodeId, Heartbeat> heartbeats_;
};

}  // namespace hayward::core
