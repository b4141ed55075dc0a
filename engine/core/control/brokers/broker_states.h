// What the active controller knows about brokers beyond the image: their last reported metadata offsets, their
// controlled shutdowns, and whether they have a lease. This state is not in the log, so each new active controller
// begins without it. Handlers only read it; the node changes it after each handler. The leases are stored in the shards
// (shards/lease_table.h). This class begins and ends leases through effects.
// Owner: the node. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/control/partitions/awaited_brokers.h"
#include "engine/core/control/request/context.h"
#include "engine/core/event.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class Cluster;
class Effects;  // engine/core/effect.h

// The state of one broker incarnation.
struct BrokerState {
  BrokerEpoch epoch{-1};
  Offset metadata_offset = no_offset;  // the highest offset that the broker has reported; never decreases (KIP-631)
  // The offset of the last record of the broker's controlled shutdown. no_offset if no controlled shutdown is in
  // progress.
  Offset shutdown_offset = no_offset;
  bool leased = false;
  bool may_stop = false;    // the controller has allowed the broker to stop
  MonoTime last_contact{};  // when the last heartbeat arrived
  MonoTime contested_at{};  // when another process last tried to register with this id
  std::uint64_t ignored_heartbeats = 0;
  // When the broker was fenced on evidence of a crash. Only a heartbeat that arrives later shows that it lives.
  MonoTime fenced_early_at = mono_never;
  bool fell_silent = false;        // the evidence was that its machine does not answer
  bool replaceable = false;        // a new process with the same log directories need not wait for the lease
  bool fenced_by_mistake = false;  // it came back after an early fence, so only the lease may fence it again

  bool fenced_early() const { return fenced_early_at != mono_never; }
  bool has_session() const { return leased && !fenced_early(); }
  bool in_controlled_shutdown() const { return shutdown_offset != no_offset; }
};

// How a heartbeat changes the lease of its broker.
enum class LeaseChange : std::uint8_t {
  begin,  // grants a lease if the broker has none
  wait,   // grants no lease yet, because the broker is still being fenced after its previous lease expired
  end,  // ends the lease because the broker may stop now; then a new process can register with the same id immediately
};

// How a heartbeat changes a BrokerState. broker_heartbeat() creates it, and BrokerStates::apply() applies it.
struct BrokerStateUpdate {
  BrokerIncarnation broker;
  MonoTime arrival;
  bool ignored = false;  // the heartbeat changes nothing, because its metadata offset is lower than an earlier one
  Offset metadata_offset = no_offset;
  Offset shutdown_offset = no_offset;
  LeaseChange lease = LeaseChange::begin;
};

class BrokerStates {
 public:
  // Grants a new lease to every unfenced broker when this node becomes the active controller. Fenced brokers get no
  // lease (invariant L3). For `unknown_for_ns` see ResetLeases.
  void activate(const Cluster& cluster, Epoch controller_epoch, MonoTime now, Effects& out,
                std::int64_t unknown_for_ns = 0);
  // Removes all states and leases when this node is no longer the active controller (invariant L9).
  void deactivate(Effects& out);

  // The state of this incarnation, or a default state if nothing is known yet.
  BrokerState of(BrokerIncarnation broker) const;
  bool has_lease(BrokerIncarnation broker) const { return of(broker).leased; }
  // Whether this incarnation has a session, and has sent a heartbeat since this node became active and since another
  // process last tried to replace it.
  bool is_known_to_run(BrokerIncarnation broker) const;
  // The lowest metadata offset of all active brokers (unfenced and not in controlled shutdown). A broker that has not
  // reported an offset counts as -1. INT64_MAX if no broker is active.
  // An overdue broker does not count, or a controlled shutdown could take much longer than under Java.
  Offset lowest_active_offset(const Cluster& cluster) const;

  // Applies the result of a heartbeat. Logs only the first ignored heartbeat of each incarnation.
  void apply(const BrokerStateUpdate& update, Effects& out);
  // Sets the shutdown offset after a controlled shutdown in slices has written its last record. Later calls change
  // nothing.
  void set_shutdown_offset(BrokerIncarnation broker, Offset offset);
  // Removes the state and the lease of a broker that was unregistered or has registered a new incarnation.
  void forget(NodeId broker, Effects& out);
  // Updates offsets and times from heartbeats that other shards have answered.
  void note_contacts(const BrokerContacts& contacts);
  // Ends expired leases and returns their brokers, which the caller must fence. Ignores leases that an earlier active
  // controller granted or that belong to an old incarnation.
  std::vector<BrokerIncarnation> take_expired(const LeasesExpired& expired);

  // Another process has tried to register with the id of this broker, and must wait.
  void note_successor(NodeId broker, MonoTime arrival);
  // See RegisterBrokerOutcome. This is known until another process tries to register, or until a failover.
  void note_copied(NodeId broker, std::span<const DirectoryId> directories);
  std::span<const LostDirectory> copied_directories() const { return copied_; }

  AwaitedBrokers& awaited() { return awaited_; }
  const AwaitedBrokers& awaited() const { return awaited_; }

  // The broker, which has a lease, is being fenced on evidence of a crash.
  void note_early_fence(NodeId broker, MonoTime now, bool replaceable, bool fell_silent);
  // Both count from the start of this process.
  std::uint64_t early_fences() const { return early_fences_; }
  std::uint64_t mistaken_fences() const { return mistaken_fences_; }
  // When this node became active.
  MonoTime activated_at() const { return activated_at_; }

 private:
  void note_heartbeat(NodeId broker, BrokerState& state, MonoTime arrival);

  MonoTime activated_at_{};
  std::uint64_t early_fences_ = 0;
  std::uint64_t mistaken_fences_ = 0;
  Epoch controller_epoch_{-1};
  std::map<NodeId, BrokerState> states_;
  AwaitedBrokers awaited_;
  std::vector<LostDirectory> copied_;  // ascending
};

}  // namespace hayward::core
