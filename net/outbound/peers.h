// The connections to the other controllers of the quorum. Implements driver::PeerPort.
// Owner: the server. All calls and callbacks run on the thread of shard 0.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "engine/host/driver/ports.h"
#include "net/inbound/report.h"
#include "net/outbound/peer_link.h"

namespace hayward::net {

class Peers final : public driver::PeerPort {
 public:
  Peers(ring::Port& port, Resolver& resolver, PeersConfig config, driver::PeerEvents events, LogLine log = {});
  // This object may be destroyed only if no operation is running: after stop() has finished, or when the port will not
  // run again.
  ~Peers() override;

  void send(core::SendToPeer&& request) override;
  void stop() override;
  bool quiet() const;

 private:
  // The id of a peer, and what the connection is for. Fetches have a connection of their own: the peer may
  // delay the response to a fetch, and later requests on the same connection would have to wait for it.
  // Probes of the leader must wait for no other request, and no vote must wait for the addresses of brokers.
  enum class Use : std::uint8_t { requests, fetches, probes, addresses };
  static Use use_of(std::int16_t api_key);
  using Key = std::pair<NodeId, Use>;

  ring::Port& port_;
  Resolver& resolver_;
  metrics::PeerMetrics own_metrics_;
  PeersConfig config_;
  driver::PeerEvents events_;
  Report report_;
  Background background_;
  std::map<Key, std::unique_ptr<PeerLink>> links_;  // up to four for each peer; never removed
};

}  // namespace hayward::net
