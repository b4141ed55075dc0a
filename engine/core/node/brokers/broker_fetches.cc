// See broker_fetches.h.
#include "engine/core/node/brokers/broker_fetches.h"

#include "engine/core/broker_alias.h"
#include "engine/core/node/node_state.h"
#include "engine/core/node/own_incarnation.h"

namespace hayward::core {

NodeId broker_of_replica(const NodeState& node, NodeId replica) {
  const auto is_controller = [&](NodeId id) {
    return node.raft.voters.last().find(id) != nullptr || node.image.cluster().controller(id) != nullptr;
  };
  const NodeId owner = node_with_alias(replica);
  if (owner == no_node || !is_controller(owner)) return replica;
  return node.image.cluster().broker(replica) != nullptr || is_controller(replica) ? replica : owner;
}

std::optional<MonoTime> last_fetch_under_alias(const NodeState& node, NodeId broker) {
  const raft::Leader* leader = node.raft.quorum.leading();
  if (leader == nullptr || broker_of_replica(node, alias_of(broker)) != broker) return std::nullopt;
  return leader->last_fetch_of(alias_of(broker));
}

std::optional<MonoTime> last_fetch_by_process_of(const NodeState& node, NodeId broker) {
  const raft::Leader* leader = node.raft.quorum.leading();
  if (leader == nullptr) return std::nullopt;
  const auto under_alias = last_fetch_under_alias(node, broker);
  const ControllerRegistration* controller = node.image.cluster().controller(broker);
  const bool is_beside_hayward =
      leader->voter(broker) != nullptr && controller != nullptr && is_hayward(controller->incarnation_id);
  return is_beside_hayward ? under_alias : std::max(under_alias, leader->last_fetch_of(broker));
}

void note_connection(NodeState& node, ConnectionNews news, MonoTime now, Effects& out) {
  using Kind = ConnectionNews::Kind;
  if (news.kind == Kind::fetches) news.broker.id = broker_of_replica(node, news.broker.id);
  node.brokers.watch.note(news, now, out);
  if (news.kind == Kind::fetches || news.kind == Kind::heartbeats) return;
  // The registrations may have changed since the connection was opened, so its end is told under both ids.
  news.broker.id = node_with_alias(news.broker.id);
  if (news.broker.id != no_node) node.brokers.watch.note(news, now, out);
}

}  // namespace hayward::core
