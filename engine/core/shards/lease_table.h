// The leases of the brokers that one shard owns: which brokers have sent heartbeats, until when each lease lasts, and
// which leases have expired. The controller changes leases by the effects ResetLeases, GrantLease and DropLease;
// expired leases go to shard 0, which decides whether they have had their time (deaf_time.h).
// In each loop iteration the shard must call, in this order:
//   touch(...)         for each heartbeat as soon as it has been read, before it waits in any queue (invariant L1);
//   expire(now)        after all waiting input has been read; send the result to shard 0;
//   next_wake()        to set the shard's timer.
// Only the monotonic clock is used (invariant L8). Only grant() and expire() allocate memory; expire() does so only if
// leases have expired.
// Owner: ShardLeases. Runs on any shard.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/shards/timing_wheel.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class LeaseTable {
 public:
  // What a heartbeat did to the lease.
  enum class Touch : std::uint8_t {
    renewed,       // the lease now lasts a full session from the heartbeat's arrival
    lower_offset,  // the heartbeat was ignored, because its metadata offset is below the recorded one (KIP-631)
    no_lease,      // nothing was renewed, because this broker epoch has no lease (invariant L5)
  };

  struct Lease {
    BrokerIncarnation broker;
    MonoTime last_contact;  // when the last heartbeat arrived; before the first one: when the lease began
    Offset offset;          // the metadata offset recorded for this broker epoch; -1 if none
    MonoTime deadline;
  };

  // `session_timeout_ns` is broker.session.timeout.ms and must be positive. A lease is reported as expired at most one
  // tick (1/256 session, between 1 and 10 ms) after its deadline, if the shard wakes up as next_wake() demands.
  LeaseTable(std::int64_t session_timeout_ns, MonoTime now);

  // Handles a heartbeat of `broker` that arrived at `arrival`. `metadata_offset` is its CurrentMetadataOffset. Never
  // shortens a lease. `log_end` is the end (exclusive) of the metadata log as far as this shard knows: a heartbeat with
  // an offset at or above `log_end` renews the lease, but its offset is not recorded.
  Touch touch(BrokerIncarnation broker, Offset metadata_offset, Offset log_end, MonoTime arrival);

  // Removes all leases. Later expirations are reported with `controller_epoch` (invariant L9). The arrival times of
  // past heartbeats are kept, because the controller may not have handled these heartbeats yet; they extend the next
  // lease of the same broker (invariant L1).
  void reset(Epoch controller_epoch);

  // Creates a lease that lasts a full session from `from`, or from a later heartbeat of the same broker epoch that has
  // already arrived (invariant L1). Replaces a lease of an older broker epoch. Never shortens a lease of the same epoch
  // or lowers its recorded offset, and never touches a lease of a newer epoch. `recorded` is the known metadata offset
  // of this broker epoch; -1 if none.
  void grant(BrokerIncarnation broker, Offset recorded, MonoTime from, std::int64_t extra_ns = 0);

  // Removes the lease of this broker id without reporting an expiration.
  void drop(NodeId broker);

  // Removes and returns the leases whose deadline was before `now`, in ascending order of broker id. Returns nullopt if
  // there are none.
  std::optional<LeasesExpired> expire(MonoTime now);
  // The leases that the last call of expire() removed, in the same order.
  const std::vector<Lease>& last_expired() const { return last_expired_; }

  // Returns the leases that were renewed since the last call, in no particular order; nullopt if there are none.
  std::optional<BrokerContacts> take_contacts();

  // The latest time at which the next loop iteration must start; mono_never if there are no leases.
  MonoTime next_wake() const;

  // Returns whether a heartbeat of `broker` with this offset would renew a lease now.
  bool would_renew(BrokerIncarnation broker, Offset metadata_offset) const;

  // Returns nullopt if this broker id has no lease.
  std::optional<Lease> find(NodeId broker) const;

  std::size_t size() const { return by_id_.size(); }
  std::uint64_t ignored_heartbeats() const { return ignored_heartbeats_; }
  std::int64_t tick_ns() const { return wheel_.tick_ns(); }

 private:
  void keep_last_heartbeat(std::uint32_t index);
  void record_early_heartbeat(BrokerIncarnation broker, Offset metadata_offset, Offset log_end, MonoTime arrival);
  struct EarlyHeartbeat;
  // Returns the remembered heartbeat of this broker epoch if its metadata offset is at least `recorded`, otherwise
  // nullptr.
  const EarlyHeartbeat* find_early_heartbeat(BrokerIncarnation broker, Offset recorded) const;
  std::uint32_t insert(BrokerIncarnation broker);
  void remove(std::uint32_t index);

  std::int64_t session_ns_;
  Epoch controller_epoch_{0};
  std::uint64_t ignored_heartbeats_ = 0;

  struct Entry {
    Lease lease;
    bool renewed = false;  // the lease was renewed after the last take_contacts(); renewed_ contains its index
  };
  std::vector<Entry> entries_;  // free_ lists the unused entries
  std::vector<std::uint32_t> free_;
  std::unordered_map<NodeId, std::uint32_t> by_id_;  // only for lookups: its order is not deterministic
  TimingWheel wheel_;
  std::vector<std::uint32_t> due_;  // a member, so that its memory is reused
  std::vector<Lease> last_expired_;
  std::vector<std::uint32_t> renewed_;  // always has capacity for every entry, so that touch() does not allocate

  // The last heartbeat of each broker that had no lease when the heartbeat arrived. Each broker id maps to one of 1024
  // places. If two ids map to the same place, only the later heartbeat is remembered. The next lease of the broker
  // whose heartbeat was forgotten may end a little too early.
  struct EarlyHeartbeat {
    BrokerIncarnation broker{no_node, BrokerEpoch{-1}};
    Offset offset = no_offset;  // as sent
    // The highest metadata offset below the log end that the broker has sent. Heartbeats with a lower offset are
    // ignored (KIP-631).
    Offset recorded = no_offset;
    MonoTime arrival{};
  };
  static constexpr std::size_t early_heartbeat_slots = 1024;
  static std::size_t early_heartbeat_slot(NodeId id) {
    return static_cast<std::uint32_t>(id.value) % early_heartbeat_slots;
  }
  std::vector<EarlyHeartbeat> early_heartbeats_;
};

}  // namespace hayward::core
