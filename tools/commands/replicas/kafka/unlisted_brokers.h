// Finds out whether a broker that DescribeCluster leaves out is registered.
//
// A broker lists only the brokers that have the listener on which it is asked. So a missing one may be unregistered,
// or healthy, or fenced, and only the first may lose its replicas. Being in the ISR of a partition with a leader proves
// a registration. Being an observer of the quorum proves nothing, because an unregistered broker stays one for minutes.
//
// No request that only reads tells the other cases apart. But the controller refuses every assignment that names a
// broker twice, and its reason says whether that broker is registered. This changes nothing, but needs the right Alter.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>

#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/kafka/connections.h"

namespace hayward::tools::replicas {

class UnlistedBrokers {
 public:
  explicit UnlistedBrokers(Connections& connections) : connections_(connections) {}

  // Gives each unregistered broker the state no_listener, unless it is proved to be unregistered. A full reading also
  // adds the `observers` that are registered. Returns whether a broker has this state that did not have it last time.
  bool identify(Cluster& cluster, const Nodes& observers, bool may_alter, Reading reading);
  // Kafka 3.9 also leaves out the fenced brokers. Call this after identify(): a registered broker counts as fenced if
  // it is in sync nowhere, and is not `fetching` the metadata.
  void find_fenced(Cluster& cluster, const Nodes& fetching) const;

 private:
  enum class Registration : std::uint8_t { unknown, exists, none };

  void ask_controller(const Topic& topic, const std::set<NodeId>& brokers);

  Connections& connections_;
  std::map<NodeId, Registration> answers_;
  std::chrono::steady_clock::time_point answers_expire_;
  std::set<NodeId> without_listener_;
};

}  // namespace hayward::tools::replicas
