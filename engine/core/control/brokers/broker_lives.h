// The lives of all brokers (broker_life.h). Handlers only read them; the node changes them after each handler. The
// timers of the leases are in the shards (shards/lease_table.h), so this class begins and ends them through effects.
// Owner: the node. Runs on shard 0.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "engine/core/control/brokers/broker_life.h"

namespace hayward::core {

// How a heartbeat changes a BrokerLife. broker_heartbeat() creates it, and BrokerLives::apply() applies it.
struct HeartbeatUpdate {
  BrokerIncarnation broker;
  MonoTime arrival;
  bool ignored = false;  // the heartbeat changes nothing, because its metadata offset is lower than an earlier one
  Offset metadata_offset = no_offset;
  Offset shutdown_offset = no_offset;
  std::optional<Cause> lease = Cause::grant;  // or Cause::shutdown
};

// What the mode `observe` has found since the start of this process.
struct ObservedCounts {
  std::uint64_t fences = 0;
  std::uint64_t mistakes = 0;  // the same process sent a heartbeat afterwards
  std::int64_t saved_ns = 0;   // from the others until the end of their leases
};

class BrokerLives final : public AwaitedBrokers {
 public:
  // Grants a new lease to every unfenced broker when this node becomes the active controller. Fenced brokers get no
  // lease (invariant L3). For `unknown_for_ns` see ResetLeases.
  void activate(const Cluster& cluster, Epoch controller_epoch, MonoTime now, Effects& out,
                std::int64_t unknown_for_ns = 0);
  // Removes all lives and leases when this node is no longer the active controller (invariant L9).
  void deactivate(Effects& out);
  MonoTime activated_at() const { return activated_at_; }

  // Both return an unleased life if nothing is known yet.
  const BrokerLife& of(NodeId broker) const;
  const BrokerLife& of(BrokerIncarnation broker) const;
  BrokerLife* find(NodeId broker);
  BrokerLife* find(BrokerIncarnation broker);
  bool any_is_late() const { return late_ > 0; }
  bool is_awaited(NodeId broker) const override { return of(broker).stage == Stage::late || is_overdue(broker); }
  bool is_overdue(NodeId broker) const override { return of(broker).stage == Stage::overdue; }
  // Whether this incarnation has a session, and has sent a heartbeat since this node became active and since another
  // process last tried to replace it.
  bool is_known_to_run(BrokerIncarnation broker) const;
  // The lowest metadata offset of all active brokers (unfenced and not in controlled shutdown). A broker that has not
  // reported an offset counts as -1. INT64_MAX if no broker is active.
  // An overdue broker does not count, or a controlled shutdown could take much longer than under Java.
  Offset lowest_active_offset(const Cluster& cluster) const;

  // Applies the result of a heartbeat. Logs only the first ignored heartbeat of each incarnation.
  void apply(const HeartbeatUpdate& update, Effects& out);
  // Updates offsets and times from heartbeats that other shards have answered.
  void note_contacts(const BrokerContacts& contacts, Effects& out);
  // Sets the shutdown offset after a controlled shutdown in slices has written its last record. Later calls change
  // nothing.
  void set_shutdown_offset(BrokerIncarnation broker, Offset offset);
  // Removes the life and the lease of a broker that was unregistered or has registered a new incarnation.
  void forget(NodeId broker, Effects& out);
  // Extends or ends these leases, and returns the brokers that the caller must fence. Ignores leases that an earlier
  // active controller granted or that belong to an old incarnation.
  std::vector<BrokerIncarnation> expire(const LeasesExpired& expired, const std::function<Expiry(NodeId)>& expiry_of,
                                        Effects& out);

  void note_fetch(NodeId broker);
  // Another process has tried to register with the id of this broker, and must wait.
  void note_successor(NodeId broker, MonoTime arrival);
  // See RegisterBrokerOutcome. This is known until another process tries to register, or until a failover.
  void note_copied(NodeId broker, std::span<const DirectoryId> directories);
  std::span<const LostDirectory> copied_directories() const { return copied_; }

  // A decision that is under way goes on, or a broker with very many partitions would never get one.
  void suspect(const CrashEvidence& evidence);
  bool has_suspects() const { return !suspects_.empty(); }
  // The broker that has waited longest for its decision.
  BrokerLife& first_suspect() { return lives_.at(suspects_.front()); }
  // Ends that decision. With a `crash`, the caller must fence the broker, unless it `only_observes`.
  void decide(std::optional<BrokerLife::Crash> crash, bool only_observes = false);

  // All three count from the start of this process.
  std::uint64_t early_fences() const { return early_fences_; }
  std::uint64_t mistaken_fences() const { return mistaken_fences_; }
  const ObservedCounts& observed(CrashEvidence::Kind kind) const { return observed_.at(std::to_underlying(kind)); }

 private:
  void advance(BrokerLife& life, Cause cause);

  MonoTime activated_at_{};
  Epoch controller_epoch_{-1};
  std::map<NodeId, BrokerLife> lives_;
  std::size_t late_ = 0;
  std::deque<NodeId> suspects_;
  std::vector<LostDirectory> copied_;  // ascending
  std::uint64_t early_fences_ = 0;
  std::uint64_t mistaken_fences_ = 0;
  std::array<ObservedCounts, 2> observed_{};
};

}  // namespace hayward::core
