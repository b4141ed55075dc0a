// What a voter knows about the process of each unfenced broker, and whether this is evidence of its end (invariant
// L11). Runs on shard 0 of every voter, so that a new active controller knows it from its first moment.
//
// Silence proves nothing, because a paused JVM is silent too. So the voter asks the broker's kernel: it keeps one idle
// connection to the broker, the watch connection. When a process ends, its kernel closes that connection with FIN and
// accepts no new one. A firewall sends RST or nothing, and a paused JVM keeps it open.
//
// The watch connection goes to the address from which the heartbeats come, with a port of the registration. This needs
// no DNS, and a registration cannot send the controller to a third host.
//
// A proxy that restarts also closes with FIN and refuses, so the voter needs proof that the connections end in the
// broker's own process. The TCP handshakes have it. Kafka sets the size of the receive buffer on its listeners and on
// its connection for fetches, but not on the one for heartbeats, whereas a proxy opens all its connections alike. The
// size shows in the window scale. So the proof is that the scale of the fetches is below that of the heartbeats, and
// that the watch connection has the scale of the fetches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/core/event.h"
#include "engine/core/network_effects.h"
#include "engine/core/start.h"

namespace hayward::core {

class Cluster;
class Effects;  // engine/core/effect.h

// Why the end of a watch connection would prove nothing about the broker. HaywardStatusResponse has these numbers.
enum class MissingProof : std::int8_t {
  none = 0,
  of_connections = 1,  // the broker's heartbeats and fetches may come through a proxy
  of_port = 2,         // they do not, but the watch connection may end in one
};

struct CrashEvidence {
  enum class Kind : std::uint8_t {
    closed,  // the watch connection has ended with FIN, the port accepts no new one, and the broker has none of its own
    silent,  // neither the watch connection nor a new attempt was answered
  };
  BrokerIncarnation broker;
  Kind kind = Kind::closed;
  MonoTime since;       // only a broker that was heard after this time is known to live
  MonoTime tried_at;    // ... and only if it was connected at this time, when the suspect's port was tried
  MonoTime quiet_from;  // a later request of the suspect disproves the evidence
  ClientAddress address{};
  std::uint16_t port = 0;
  std::string_view doubt{};  // why a proxy could have caused this evidence; empty if none could
};

class BrokerWatch {
 public:
  // The cluster is a part of the node's image, and must outlive this object.
  explicit BrokerWatch(const Cluster& cluster) : cluster_(cluster) {}

  CrashDetection mode() const { return mode_; }
  bool counts_silence() const { return mode_ == CrashDetection::silent || mode_ == CrashDetection::observe; }
  // Also call this when the whole image was replaced.
  void follow_all(CrashDetection mode, Effects& out);
  // Call this when the registration of the broker has changed.
  void follow(NodeId id, Effects& out);
  void note(const ConnectionNews& news, MonoTime now, Effects& out);
  // Returns false if the news is about a watch connection that is no longer wanted.
  bool note(const WatchNews& news, MonoTime now);
  // A standby sees no heartbeats, so it learns the addresses and the proven scales from the leader.
  void learn_address(BrokerIncarnation broker, const ClientAddress& address, WindowScale proven_scale, Effects& out);
  // The leader has closed a connection of this standby with FIN. On a combined node, its broker ends with it.
  void note_end_of_leader(NodeId leader, MonoTime now);
  // A new active controller decides again on all evidence.
  void activate();

  // Returns what the last news of the broker's watch connection proves in the present mode.
  // A broker `is_awaited` if it has not found this controller yet.
  std::optional<CrashEvidence> evidence_of_watch(NodeId id, bool is_awaited, MonoTime now) const;
  bool still_holds(const CrashEvidence& evidence) const;
  // The evidence has been used. There is none against this broker until its watch connection is open again, or it has
  // connected.
  void settle(NodeId id);
  // Returns true only once for each end of a watch connection.
  bool take_first_doubt(NodeId id);

  // Whether the trouble that has caused this evidence against another broker has spared this one.
  bool was_spared(NodeId id, const CrashEvidence& evidence) const;
  WatchNews::State state_of(NodeId id) const;
  // Only call this if the broker has had a watch connection.
  MissingProof missing_proof(NodeId id) const;
  // The port of the broker's last watch connection, or 0 if it has had none.
  std::uint16_t watched_port(NodeId id) const {
    return state_of(id) == WatchNews::State::none ? 0 : brokers_.at(id).news.port;
  }
  // Where the watch connection should go. Returns nullptr if none is wanted, or if the broker's address is not known.
  const WatchBroker* wanted_watch(NodeId id) const {
    const Known* known = find(id);
    return known != nullptr && known->watch ? &*known->watch : nullptr;
  }
  bool has_address(BrokerIncarnation broker) const;
  template <class Visit>
  void for_each_address(Visit visit) const {
    for (const auto& [id, known] : brokers_) {
      if (known.watch) visit(known.watch->broker, known.watch->address, known.proven_scale);
    }
  }
  // Counts the unfenced brokers that have been found without an address or a proven scale since the start.
  std::uint64_t addresses_missed() const { return addresses_missed_; }
  bool misses_addresses() const { return !without_address_.empty(); }
  bool has_watch_connections() const { return !watched_endpoints_.empty(); }
  bool hears_heartbeats() const { return heartbeat_connections_ > 0; }

 private:
  // A broker uses one connection for heartbeats and one for fetches. An older one may never be closed, for example if
  // it belongs to an earlier life on a machine that has died. So only the newest of each kind can keep a
  // broker from being fenced. The older ones are kept, because the newest may be a second process with the same id.
  struct Link {
    ConnectionNews opened;
    MonoTime since;
    bool is_newest = true;
    WindowScale proven_scale = no_window_scale;  // only for heartbeats: that of the fetches, if it is a proof
  };
  struct Known {
    std::vector<Link> links;        // the oldest is first
    MonoTime connected_at{};        // since when it has, or had, one of the newest links without a break
    MonoTime gone_at{INT64_MIN};    // when the last of the newest links was closed
    BrokerEpoch address_epoch{-1};  // `address` and `proven_scale` belong to this incarnation
    ClientAddress address{};
    WindowScale proven_scale = no_window_scale;
    MonoTime leader_ended_at{INT64_MIN};  // the leader with the id of this broker
    std::optional<WatchBroker> watch;
    WatchNews news;  // the latest
    MonoTime watch_opened_at{};
    bool is_settled = false;
    bool has_doubted = false;

    bool is_connected() const;
    const Link* last(ConnectionNews::Kind kind) const;
    void compare_scales();
  };
  using WatchedEndpoint = std::pair<ClientAddress, std::uint16_t>;

  const Known* find(NodeId id) const;
  void open(Known& known, const ConnectionNews& news, MonoTime now);
  void forget(Known& known, ConnectionId connection);
  void close(Known& known, const ConnectionNews& news, MonoTime now);
  void set_news(Known& known, const WatchNews& news);
  std::string_view doubt_about_end(NodeId id) const;

  const Cluster& cluster_;
  CrashDetection mode_ = CrashDetection::off;
  std::map<NodeId, Known> brokers_;
  // How many brokers are, or have been, watched at this address and port.
  std::map<WatchedEndpoint, std::size_t> watched_endpoints_;
  std::set<NodeId> without_address_;
  std::uint64_t addresses_missed_ = 0;
  std::size_t heartbeat_connections_ = 0;
};

}  // namespace hayward::core
