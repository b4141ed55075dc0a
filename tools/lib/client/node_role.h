// Finds out whether a node is a broker. DescribeCluster lists the controllers, but needs the right ALTER, and a
// controller can be a broker too.
// Hayward's status lists the brokers, and needs only DESCRIBE. Java's controller does not have it.
#pragma once

#include <algorithm>
#include <optional>

#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

struct NodeRole {
  std::optional<bool> is_broker;  // nullopt: unknown
  std::string cluster_id;         // empty: unknown
};

inline NodeRole find_role(const LeaderSearchOptions& options, const Leader& leader, NodeId id) {
  NodeRole role{std::nullopt, leader.view.cluster_id};
  const ReplicaView* node = leader.view.find(id);
  if (leader.told_cluster_id && node != nullptr && !node->voter && node->address.empty())
    return {true, role.cluster_id};
  auto client = Client::connect(leader.address, options.timeout_ms, options.security);
  if (!client) return role;
  if (const auto peer = client->peer(); !peer || peer->implementation() != Implementation::hayward) return role;
  const auto status = client->call<messages::HaywardStatusResponse>(messages::HaywardStatusRequest{}, 0);
  if (!status || status->error_code != ErrorCode::none) return role;
  role.cluster_id = status->cluster_id;
  const bool listed = std::ranges::any_of(status->brokers, [&](const auto& broker) { return broker.id == id; });
  if (listed || status->is_active) role.is_broker = listed;
  return role;
}

}  // namespace hayward::tools
