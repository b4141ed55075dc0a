// See probed_listeners.h.
#include "engine/core/node/brokers/probed_listeners.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "engine/base/text.h"

namespace hayward::core {

ProbedListeners::ProbedListeners(const Cluster& cluster, const NodeConfig& config) {
  if (const auto name = config.static_configs.find("inter.broker.listener.name"); name != config.static_configs.end()) {
    inter_broker_ = upper(trim(name->second));
  }
  for (const auto& [id, broker] : cluster.brokers()) {
    if (broker.fenced) continue;
    std::set<std::pair<std::string_view, std::uint16_t>> addresses;
    for (const Endpoint& listener : broker.endpoints) addresses.emplace(listener.host, listener.port);
    for (const auto& address : addresses) ++users_[address];
  }
}

std::vector<const Endpoint*> ProbedListeners::of(const BrokerRegistration& broker, std::uint16_t watched_port) const {
  // Without its name, the internal listener is taken to have the lowest port that needs no privileges, unlike 443.
  constexpr std::uint16_t first_unprivileged_port = 1024;
  const auto rank = [this](const Endpoint& listener) {
    return std::tuple(listener.listener != inter_broker_, listener.port < first_unprivileged_port, listener.port);
  };
  const Endpoint* watched = nullptr;
  const Endpoint* internal = nullptr;
  for (const Endpoint& listener : broker.endpoints) {
    // An answer from a shared address could come from any of its brokers.
    if (listener.host.empty() || listener.port == 0 || users_.at({listener.host, listener.port}) > 1) continue;
    if (listener.port == watched_port && (watched == nullptr || rank(listener) < rank(*watched))) watched = &listener;
    if (internal == nullptr || rank(listener) < rank(*internal)) internal = &listener;
  }
  std::vector<const Endpoint*> chosen;
  if (watched != nullptr) chosen.push_back(watched);
  if (internal != watched) chosen.push_back(internal);
  return chosen;
}

}  // namespace hayward::core
