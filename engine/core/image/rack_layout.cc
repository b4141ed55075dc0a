// See rack_layout.h.
#include "engine/core/image/rack_layout.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "engine/core/image/cluster.h"

namespace hayward::core {

RackLayout::RackLayout(const Cluster& cluster, std::span<const NodeId> ineligible,
                       std::span<const NodeId> unregistering) {
  std::map<std::optional<std::string>, Rack> by_name;
  for (const auto& [id, broker] : cluster.brokers()) {
    if (!broker.has_uncordoned_dirs() || std::ranges::binary_search(unregistering, id)) continue;
    Rack& rack = by_name[broker.rack];
    const bool is_active = broker.active() && !std::ranges::binary_search(ineligible, id);
    (is_active ? rack.active : rack.inactive).push_back(id);
    ++brokers;
  }
  for (auto& [name, rack] : by_name) {
    if (!rack.active.empty()) leading_racks.push_back(racks.size());
    rack.first = indexes.size();
    for (std::size_t i = 0; i < rack.active.size(); ++i) indexes.push_back(static_cast<std::uint32_t>(i));
    racks.push_back(std::move(rack));
  }
}

NodeId RackLayout::Rack::follower(std::size_t nth, std::size_t shift, const std::size_t* leader) const {
  const std::size_t usable = active.size() - (leader == nullptr ? 0 : 1);
  const std::size_t from = leader == nullptr ? 0 : *leader + 1;
  if (nth < usable) return active[(from + (shift + nth) % usable) % active.size()];
  return nth - usable < inactive.size() ? inactive[(shift + nth) % inactive.size()] : no_node;
}

}  // namespace hayward::core
