// Puts the news of the watch connections beside the fences in the log. It makes no system call and reads no clock.
//
// The clocks of other machines can be wrong, so a fence counts at the moment when its record arrives here. That is
// only right while the log arrives promptly. Any other fence says nothing about the port.
#pragma once

#include <map>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/image/cluster.h"
#include "tools/commands/watch/findings.h"

namespace hayward::tools::watch {

class CrashLedger {
 public:
  // Call this whenever all committed records of the leader with this epoch have arrived.
  void note_current(Epoch epoch, MonoTime now);
  // For an image whose last records were not seen one by one.
  void follow_all(const core::Cluster& cluster, const Time& now);
  // The record at `at`, which has arrived at `now`, has changed the registration of this broker.
  void follow(const core::Cluster& cluster, NodeId id, Stamp at, bool by_java, const Time& now);
  void note(const core::WatchNews& news, const Time& now);

  struct Order {
    core::BrokerIncarnation broker;
    std::optional<core::Endpoint> endpoint;  // nullopt: close the watch connection
    std::size_t round = 0;                   // how often this endpoint was tried, to choose one of its addresses
  };
  // Returns the watch connections that should change. A broker that cannot be reached gets its listeners in turn.
  std::vector<Order> take_orders(MonoTime now);
  bool wants(core::BrokerIncarnation broker) const;

  Crashes crashes(MonoTime now) const;

 private:
  struct Broker {
    BrokerEpoch epoch;
    std::vector<core::Endpoint> endpoints;
    PortState port = PortState::unknown;
    Time since{};  // when the watch connection ended, or the broker was unfenced
    bool was_open = false;
    bool is_shutting_down = false;
    std::size_t tries = 0;
    MonoTime next_try{INT64_MIN};

    BrokerPort named(NodeId id) const;
  };

  bool is_prompt(MonoTime now) const;
  void add(const core::BrokerRegistration& broker, const Time& now);
  void note_fence(NodeId id, const Broker& broker, Stamp at, bool by_java, MonoTime now);
  void note_going_on(NodeId id, Broker& broker);

  std::map<NodeId, Broker> brokers_;  // the unfenced ones
  std::vector<core::BrokerIncarnation> gone_;
  Epoch epoch_{-1};
  std::optional<MonoTime> current_at_;
  MonoTime steady_since_{};  // the log has arrived promptly from one leader
  Crashes crashes_;
};

}  // namespace hayward::tools::watch
