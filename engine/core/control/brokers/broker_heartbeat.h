// BrokerHeartbeat (63): a broker reports its metadata offset and may ask to be fenced, unfenced or shut down. The
// response says whether it is fenced and whether it may stop. This is the state machine of Kafka's
// BrokerHeartbeatManager. Steady heartbeats do not get here, because shards/steady_heartbeats.h answers them.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <optional>
#include <vector>

#include "engine/core/control/brokers/broker_lives.h"
#include "engine/core/control/brokers/pending_broker_changes.h"
#include "engine/core/control/request/context.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"

namespace hayward::core {

struct HeartbeatOutcome {
  messages::BrokerHeartbeatResponse response;
  std::optional<HeartbeatUpdate> update;           // for BrokerLives::apply(); nullopt if the response is an error
  BrokerChangeKind work = BrokerChangeKind::none;  // a change of the broker that must be made in slices
  std::vector<DirectoryId> lost_directories{};     // offline directories whose partitions must be changed in slices
};

// Error: stale_broker_epoch (the broker is not registered, has another epoch, or has shut down). If the metadata offset
// is lower than in an earlier heartbeat, the heartbeat changes nothing. While the broker is being removed from ISRs in
// slices, a heartbeat begins no other change, but its metadata offset is recorded. In both cases the response reports
// the current state.
HeartbeatOutcome broker_heartbeat(const HandlerContext& context, const BrokerLives& lives,
                                  const messages::BrokerHeartbeatRequest& request, RecordList& records);

// Handles a heartbeat that has waited too long and is answered with request_timed_out. The heartbeat still shows that
// the broker is alive, and its metadata offset is recorded. Returns nullopt if this incarnation of the broker is not
// registered.
std::optional<HeartbeatUpdate> note_late_heartbeat(const HandlerContext& context, const BrokerLives& lives,
                                                   const messages::BrokerHeartbeatRequest& request);

}  // namespace hayward::core
