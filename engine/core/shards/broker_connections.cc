// See broker_connections.h.
#include "engine/core/shards/broker_connections.h"

#include <utility>

#include "engine/core/shards/lease_updates.h"
#include "engine/core/shards/observer_fetches.h"
#include "schemas/messages/fetch_request.h"

namespace hayward::core {

const BrokerConnections::Known* BrokerConnections::find(ConnectionId connection) const {
  if (connection.slot >= by_slot_.size() || by_slot_[connection.slot].connection != connection) return nullptr;
  return &by_slot_[connection.slot];
}

bool BrokerConnections::may_be_news(const Request& request) const {
  const Known* known = find(request.connection);
  if (request.api_key == messages::FetchRequest::api_key) return known == nullptr;
  if (request.api_key != broker_heartbeat_api_key) return false;
  const std::optional<HeartbeatHead> head = read_heartbeat_head(request.body);
  if (!head) return false;
  return known == nullptr || (known->broker.id == head->broker.id && known->broker.epoch < head->broker.epoch);
}

std::optional<ConnectionNews> BrokerConnections::note(const Request& request) {
  ConnectionNews news{
      .connection = request.connection, .address = request.client_address, .window_scale = request.window_scale};
  if (request.api_key == messages::FetchRequest::api_key) {
    news.kind = ConnectionNews::Kind::fetches;
    news.broker.id = fetching_replica(request).value_or(no_node);
  } else if (const std::optional<HeartbeatHead> head = read_heartbeat_head(request.body)) {
    news.kind = ConnectionNews::Kind::heartbeats;
    news.broker = head->broker;
  }
  const std::size_t slot = request.connection.slot;
  if (slot >= by_slot_.size()) by_slot_.resize(slot + 1);
  by_slot_[slot] = {request.connection, news.broker};
  if (news.broker.id < NodeId{0}) return std::nullopt;
  return news;
}

std::optional<ConnectionNews> BrokerConnections::closed(ConnectionId connection) {
  if (find(connection) == nullptr) return std::nullopt;
  const BrokerIncarnation broker = std::exchange(by_slot_[connection.slot], Known{}).broker;
  if (broker.id < NodeId{0}) return std::nullopt;
  return ConnectionNews{.kind = ConnectionNews::Kind::closed, .connection = connection, .broker = broker};
}

}  // namespace hayward::core
