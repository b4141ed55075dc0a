// After a failover, waits for the first heartbeat of brokers that have not found this controller yet (invariant L13).
// Owner: the node. Runs on shard 0 of the active controller.
//
// A broker cannot be told who leads. It asks the controllers at random, also a dead one, and its JVM keeps the old
// address of a restarted pod for 30 s. A connection to such an address hangs for up to 30 s more. So a healthy broker
// can be much later than its lease allows. Its first lease goes on, for at most max_reconnect_sessions more sessions:
//   - while its line is open or being renewed, because then its process lives;
//   - if it never had a line, until one session after the first heartbeat of any broker, and in a rolling restart
//     for as long as it can be stuck at the old address of this node.
// A broker whose line does not come back gets no more time than Java's controller would give it. Nor does one that
// holds up a partition (awaited_brokers.h).
#pragma once

#include <set>

#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "schemas/messages/broker_registration_request.h"

namespace hayward::core {

class AwaitedBrokers;
struct NodeState;

// Returns nullptr if no broker is awaited, or if this node knows no more about the brokers than Java's controller.
AwaitedBrokers* awaited_brokers_for_elections(NodeState& node);

class LateBrokers {
 public:
  // Extends the leases of the brokers that are worth waiting for, and returns the others.
  LeasesExpired review(NodeState& node, const LeasesExpired& expired, MonoTime now, Effects& out);

  // A restarted broker must not wait longer than under Java. If this returns true, the request must be handled again
  // after take_given_up().
  bool is_replaced_by(const messages::BrokerRegistrationRequest& request, const NodeState& node);
  // Call this after each event. Ends the extended leases of replaced brokers. Those without a line go with them:
  // perhaps the whole cluster was down, and a broker that never returns must not remain the last one in its ISRs.
  LeasesExpired take_given_up(const NodeState& node, MonoTime now, Effects& out);

 private:
  bool is_worth_waiting_for(const NodeState& node, BrokerIncarnation broker, MonoTime now) const;

  std::set<BrokerIncarnation> replaced_;
  bool has_seen_restart_ = false;
};

}  // namespace hayward::core
