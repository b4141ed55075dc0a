// Everything that one shard does for the heartbeats of its brokers: it keeps the leases, answers steady heartbeats, and
// makes sure that no lease expires while unread input may contain a heartbeat. In each loop iteration the shard calls:
//   begin_iteration(now)  first; then it applies the effects that the controller has sent;
//   touch(request)        for each request as soon as it has been read, before it waits in any queue;
//   answer(request)       when it is the request's turn on its connection; if the result is nullptr, the shard sends
//                         first the result of take_contacts() and then the request to the controller;
//   end_iteration(...)    after all input has been handled; the result goes to shard 0.
// Between two iterations the loop must not wait while is_reading_queued_input() is true, and never longer than until
// next_wake(). Owner: the shard. Runs on any shard.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/shards/cluster_access.h"
#include "engine/core/shards/deaf_time.h"
#include "engine/core/shards/lease_table.h"
#include "engine/core/shards/steady_heartbeats.h"

namespace hayward::core {

class ShardLeases {
 public:
  // The arguments are broker.session.timeout.ms and controller.quorum.fetch.timeout.ms.
  ShardLeases(std::int64_t session_timeout_ms, std::int64_t fetch_timeout_ms, MonoTime now);
  ShardLeases(const ShardLeases&) = delete;
  ShardLeases& operator=(const ShardLeases&) = delete;

  // A gap of more than a quarter of a session between two iterations is a pause, which the caller must add to shard 0's
  // DeafTime. An idle loop is not mistaken for a paused one, because next_wake() asks for an iteration every eighth.
  std::optional<Pause> begin_iteration(MonoTime now);
  // Returns whether the client of `request` may do CLUSTER_ACTION, which every heartbeat needs.
  bool allows(const Request& request) { return access_.allows(request); }
  // `log_end` is the end (exclusive) of the metadata log as far as this shard knows.
  void touch(const Request& request, Offset log_end);
  // Handles a heartbeat that arrived at another shard, which has already checked the access rules.
  void touch(BrokerIncarnation broker, Offset metadata_offset, Offset log_end, MonoTime arrival) {
    leases_.touch(broker, metadata_offset, log_end, arrival);
  }
  const SteadyHeartbeats::Answer* answer(const Request& request, MonoTime now) {
    return access_.allows(request) ? steady_.answer(request, now) : nullptr;
  }
  // Applies an effect that concerns leases, published state or access rules; returns false for any other effect.
  bool apply(const Effect& effect);

  struct Mail {
    std::optional<BrokerContacts> contacts;
    std::optional<LeasesExpired> expired;
  };
  // `completions` is the number of completions that this iteration has handled.
  Mail end_iteration(unsigned completions, MonoTime now);
  std::optional<BrokerContacts> take_contacts() { return leases_.take_contacts(); }

  // Returns whether the last SignOfLife of the controller is recent enough.
  bool controller_is_alive(MonoTime now) const { return steady_.controller_is_alive(now); }
  bool is_reading_queued_input() const { return drain_until_.has_value(); }
  MonoTime next_wake() const { return std::min(leases_.next_wake(), iteration_start_ + pause_ns_ / 2); }
  std::int64_t paused_ns() const { return paused_ns_; }  // total length of all pauses
  const LeaseTable& leases() const { return leases_; }
  const SteadyHeartbeats& steady() const { return steady_; }

 private:
  LeaseTable leases_;
  SteadyHeartbeats steady_;
  ClusterAccess access_;
  MonoTime iteration_start_;
  std::int64_t pause_ns_;  // a longer gap between two iterations is a pause
  std::int64_t paused_ns_ = 0;
  std::int64_t drain_limit_ns_;
  std::int64_t long_iteration_ns_;       // if an iteration takes longer, unread input may be waiting
  std::optional<MonoTime> drain_until_;  // while set, no lease expires, because input may be waiting (invariant L4)
  MonoTime contacts_sent_at_;            // when renewed leases were last reported to the controller
};

}  // namespace hayward::core
