// Collects evidence that the process of a broker has ended, so that the controller need not wait for the lease.
// Owner: the driver. Runs on shard 0.
//
// Silence proves nothing, because a paused JVM is silent too. But when a process ends, its kernel closes its
// connections and refuses new ones. So a broker counts as crashed if all of this is true (invariant L11):
//   1. One of its ports has accepted a connection from this controller in this broker epoch.
//   2. It has no connection for heartbeats or fetches on any shard, and the peer has closed the last one.
//   3. Since then, that port has refused two connections in a row, 50 ms apart.
// A proxy or firewall can produce the same evidence, but usually for many brokers at once (invariant L12). So after
// the first refusal, the ports of a few other brokers are probed, too. If a second broker is away, has not answered
// that probe, or has refused within the last session, the port must refuse for half a second. If three have refused,
// the network is the more likely cause. Everything else is left to the lease. A probe goes to the address from which
// the heartbeats come, with a port of the registration. This needs no DNS, and a registration cannot send the
// controller to a third host.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "engine/core/shard_effects.h"
#include "engine/core/shards/broker_connections.h"
#include "engine/core/start.h"

namespace hayward::core {

// One attempt to open a TCP connection. Nothing is sent on it.
struct PortProbe {
  enum class Result : std::uint8_t { accepted, refused, unknown };
  NodeId broker = no_node;
  std::uint64_t number = 0;
  ClientAddress address{};
  std::uint16_t port = 0;
};

class CrashDetector {
 public:
  // The limit for probes at the same time. Half of them are reserved for brokers that have lost their connections.
  static constexpr std::size_t max_probes = 16;

  CrashDetector(CrashDetection mode, std::int64_t session_timeout_ms)
      : mode_(mode), session_ns_(ms_to_ns(session_timeout_ms)) {}

  // These three follow the effects ResetLeases, PublishBroker and DropLease. Only unfenced brokers are watched.
  void reset(Epoch controller_epoch);
  void publish(const PublishBroker& registration, MonoTime now);
  void forget(NodeId id);

  void note(const ConnectionNews& news, MonoTime now);
  // Call this exactly once for each probe that poll() has returned.
  void probed(const PortProbe& probe, PortProbe::Result result, MonoTime now);

  struct Due {
    std::vector<PortProbe> probes;
    std::vector<BrokerCrashed> crashed;
    bool blames_network = false;  // too many ports have begun to refuse since the last call
  };
  // Call this at the end of each loop iteration, when all input has been handled, and not later than next_wake().
  Due poll(MonoTime now);
  MonoTime next_wake() const;
  // The number of brokers with a port that has accepted.
  std::size_t open_ports() const { return open_ports_; }

 private:
  struct Watched {
    BrokerIncarnation broker{};
    std::vector<std::uint16_t> ports{};
    std::optional<ClientAddress> address{};  // known when the broker has both sent heartbeats and fetched
    std::size_t failed_searches = 0;
    std::uint16_t open_port = 0;      // the port that has accepted; 0: none yet
    MonoTime gone_at = mono_never;    // when the peer closed the last connection; never: there is no suspicion
    int refusals = 0;                 // in a row, since gone_at
    bool just_refused = false;        // its next step is a decision, not a probe
    int other_results = 0;            // since gone_at
    int absent_looks = 0;             // since gone_at; a pause of this controller counts as one, however long it was
    MonoTime next_look = mono_never;  // its place in absences_
    MonoTime next_step = mono_never;  // its place in searches_ or checks_
    std::uint64_t awaited_probe = 0;  // the results of all other probes are outdated
  };
  struct Refusal {
    BrokerEpoch epoch;
    MonoTime at;
  };
  using Queue = std::set<std::pair<MonoTime, NodeId>>;

  void schedule(Queue& queue, Watched& watched, MonoTime at);
  void cancel_step(Watched& watched);
  void search_open_port(Watched& watched, MonoTime now);
  void learn_address(Watched& watched, MonoTime now);
  void suspect(Watched& watched, MonoTime now);
  void end_suspicion(Watched& watched, MonoTime now);
  void note_refusal(const Watched& watched, MonoTime now);
  void witness_probed(Watched& witness, PortProbe::Result result, MonoTime now);
  void probe_witnesses(NodeId suspect, MonoTime now);
  void forget_old_refusals(MonoTime now);
  void check(Watched& watched, MonoTime now, Due& due);
  void look_at_absence(Watched& watched, MonoTime now, Due& due);
  std::size_t brokers_in_trouble() const;
  Watched* take_due(Queue& queue, MonoTime now);
  PortProbe begin_probe(Watched& watched, std::uint16_t port);
  BrokerCrashed report(Watched& watched, std::uint16_t refusing_port);

  CrashDetection mode_;
  std::int64_t session_ns_;
  Epoch controller_epoch_{-1};
  std::map<NodeId, std::map<ConnectionId, ConnectionNews>> connections_;  // kept when the leader changes
  std::map<NodeId, Watched> watched_;
  std::set<NodeId> suspects_;
  std::set<NodeId> awaited_witnesses_;  // their probes have no result yet
  // The brokers whose open port has refused within the last session. A new registration shows that the crash was real,
  // and removes the entry. Of a large crowd, only the newest are kept.
  std::map<NodeId, Refusal> refusing_;
  bool blames_network_ = false;  // for the next Due
  Queue searches_;               // for an open port of a living broker
  Queue checks_;                 // of the open port of a suspect, or of a witness
  Queue absences_;               // when to look whether a suspect is still away, for CrashDetection::disconnected
  std::size_t open_ports_ = 0;
  std::size_t running_probes_ = 0;
  std::uint64_t last_probe_ = 0;
  MonoTime next_absence_report_{INT64_MIN};
};

}  // namespace hayward::core
