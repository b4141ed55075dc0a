// A standby sees no heartbeats, so it asks the leader where the brokers are, and then keeps its own watch connections
// to them (control/brokers/broker_watch.h). It asks at once when an address is missing, and otherwise rarely. The
// request is Hayward's own, and is never sent to a leader that does not know it.
// Runs on shard 0.
#pragma once

#include <cstdint>

#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "schemas/messages/hayward_broker_addresses_response.h"
#include "schemas/runtime/arena.h"

namespace hayward::core {

class BrokerWatch;
struct NodeState;

messages::HaywardBrokerAddressesResponse broker_addresses(const BrokerWatch& watch, const ClientAddress& standby,
                                                          Arena& arena);

// For the same response (SettledOffset). Standbys ask every second until it has reached the last change of a role.
Offset confirm_settled_offset(NodeState& node);

class AddressRequests {
 public:
  // Call this after each event. Returns when to call it again.
  MonoTime poll(NodeState& node, const Time& now, Effects& out);
  void answered(NodeState& node, const PeerReply& reply, Effects& out);

 private:
  bool in_flight_ = false;
  MonoTime asked_at_{INT64_MIN / 2};
  std::int64_t pause_ns_ = 0;
  // When one of these two changes, the pauses begin anew.
  Epoch epoch_{-1};
  std::uint64_t addresses_missed_ = 0;
};

}  // namespace hayward::core
