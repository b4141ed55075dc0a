// Remembers heartbeats that arrived at shard 0 although another shard owns the broker's lease, for example because the
// connection has not been moved yet. Shard 0 forwards them to the other shard, but that shard may already have reported
// the lease as expired. In that case, shard 0 corrects the time of the last heartbeat in the report (invariant L1).
// Owner: ShardSet. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/limits.h"
#include "engine/core/shards/lease_table.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class RemoteHeartbeats {
 public:
  explicit RemoteHeartbeats(std::int64_t session_timeout_ms) : session_ns_(ms_to_ns(session_timeout_ms)) {}

  void record(BrokerIncarnation broker, Offset metadata_offset, MonoTime arrival);
  // Updates the last contact of a lease that was reported as expired. Heartbeats with a lower metadata offset than the
  // recorded one do not count (KIP-631).
  void update(LeaseTable::Lease& lease) const;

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
