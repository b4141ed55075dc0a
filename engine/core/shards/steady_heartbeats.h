// Answers steady heartbeats, that is heartbeats that change nothing, on the shard of the broker, without the
// controller. A heartbeat is steady if all of this is true: the broker has a lease on this shard; its registration is
// published (committed, with no newer record); the heartbeat requests no change and reports no new offline or cordoned
// directory; the controller has recently shown that it is alive. Before calling answer(), the shard must check that the
// sender may do CLUSTER_ACTION, and must have renewed the lease. When a controller stops being active, it removes all
// leases (ResetLeases). So a broker's lease also proves that the controller is still active.
// Owner: ShardLeases. Runs on any shard.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <unordered_map>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/shard_effects.h"
#include "engine/core/shards/lease_table.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class SteadyHeartbeats {
 public:
  // Response header and body. The size is the same in every version.
  using Answer = std::array<std::byte, 15>;

  // `life_ns` is the time for which a SignOfLife is valid (controller.quorum.fetch.timeout.ms).
  SteadyHeartbeats(const LeaseTable& leases, std::int64_t life_ns);

  // Returns the response to a steady heartbeat, valid until the next call, or nullptr if the controller must answer.
  // Does not allocate memory.
  const Answer* answer(const Request& request, MonoTime now);

  // Whether the response tells a fenced broker that it has not caught up yet.
  static bool is_for_starting_broker(const Answer& answer);

  void publish(const PublishBroker& state) { published_.insert_or_assign(state.broker.id, state); }
  void withdraw(NodeId broker) { published_.erase(broker); }
  void set_controller_alive(MonoTime at) { alive_at_ = at; }
  bool controller_is_alive(MonoTime now) const { return now - alive_at_ <= life_ns_; }
  // Call this when the controller resets all leases.
  void reset();

  std::uint64_t answered() const { return answered_; }

 private:
  bool is_steady(const messages::BrokerHeartbeatRequest& heartbeat, const PublishBroker& state) const;

  const LeaseTable& leases_;
  std::int64_t life_ns_;
  MonoTime alive_at_;
  std::unordered_map<NodeId, PublishBroker> published_;  // only for lookups: its order is not deterministic
  Arena arena_;
  Answer answer_{};
  std::uint64_t answered_ = 0;
};

}  // namespace hayward::core
