// See route.h.
#include "engine/host/driver/route.h"

#include "engine/core/shards/lease_updates.h"
#include "engine/core/shards/shard_of_broker.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/runtime/reader.h"

namespace hayward::driver {

std::optional<std::uint16_t> owner_of(const core::Request& request, std::uint16_t here, std::uint16_t shards) {
  const bool of_broker = request.api_key == core::broker_heartbeat_api_key ||
                         request.api_key == messages::BrokerRegistrationRequest::api_key;
  // A request that was cut cannot move with its connection, and the controller refuses it anyway.
  if (!of_broker || shards <= 1 || request.cut) return std::nullopt;
  Reader reader(request.body);
  const NodeId broker{reader.read_i32()};  // registrations and heartbeats begin with the broker id, in every version
  if (!reader.ok()) return std::nullopt;   // the request handler will refuse it
  const std::uint16_t owner = core::shard_of_broker(broker, shards);
  if (owner == here) return std::nullopt;
  return owner;
}

}  // namespace hayward::driver
