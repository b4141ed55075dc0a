// The brokers that can get new replicas, by rack. Cluster keeps this between requests, so that placing a topic does not
// visit every broker.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "schemas/runtime/ids.h"

namespace hayward::core {

class Cluster;

struct RackLayout {
  struct Rack {
    std::vector<NodeId> active;
    std::vector<NodeId> inactive;  // fenced or leaving the cluster; used only after the active ones
    std::size_t first = 0;         // the number of active brokers in the racks before this one

    // The broker for the `nth` follower in this rack, or no_node. `leader` is an index of `active` to leave out.
    NodeId follower(std::size_t nth, std::size_t shift, const std::size_t* leader) const;
  };

  // `ineligible` brokers count as inactive, and `unregistering` ones are left out. Both lists are in ascending order.
  explicit RackLayout(const Cluster& cluster, std::span<const NodeId> ineligible = {},
                      std::span<const NodeId> unregistering = {});

  std::vector<Rack> racks;                 // in the order of their names; brokers without a rack share one entry
  std::vector<std::size_t> leading_racks;  // the racks with active brokers
  std::vector<std::uint32_t> indexes;      // of each active broker in its rack, one rack after the other
  std::size_t brokers = 0;
};

}  // namespace hayward::core
