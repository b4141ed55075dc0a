// See peers.h.
#include "net/outbound/peers.h"

#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/fetch_snapshot_request.h"
#include "schemas/messages/hayward_broker_addresses_request.h"

namespace hayward::net {

Peers::Peers(ring::Port& port, Resolver& resolver, PeersConfig config, driver::PeerEvents events, LogLine log)
    : port_(port),
      resolver_(resolver),
      config_(std::move(config)),
      events_(std::move(events)),
      report_(std::move(log)),
      background_(port) {
  if (config_.metrics == nullptr) config_.metrics = &own_metrics_;
  config_.background = &background_;
  config_.refused = [this](const core::Endpoint& peer, const std::string& what, const std::string& reason) {
    report_.peer_failed(port_.now_ns(), peer, what, reason);
  };
}

Peers::~Peers() = default;

Peers::Use Peers::use_of(std::int16_t api_key) {
  switch (api_key) {
    case messages::FetchRequest::api_key:
    case messages::FetchSnapshotRequest::api_key: return Use::fetches;
    case messages::ApiVersionsRequest::api_key: return Use::probes;
    case messages::HaywardBrokerAddressesRequest::api_key: return Use::addresses;
    default: return Use::requests;
  }
}

void Peers::send(core::SendToPeer&& request) {
  auto& link = links_[{request.peer, use_of(request.api_key)}];
  if (!link) {
    link = std::make_unique<PeerLink>(port_, resolver_, config_,
                                      [this](const core::PeerReply& reply) { events_.replied(reply); });
  }
  link->send(std::move(request));
}

void Peers::stop() {
  for (auto& [key, link] : links_) link->stop();
}

bool Peers::quiet() const {
  for (const auto& [key, link] : links_) {
    if (!link->quiet()) return false;
  }
  return true;
}

}  // namespace hayward::net
