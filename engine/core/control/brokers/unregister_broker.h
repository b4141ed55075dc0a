// UnregisterBroker (64): removes the registration of a broker, whether the broker is running or not.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <optional>

#include "engine/core/control/request/context.h"
#include "engine/core/types.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"

namespace hayward::core {

struct UnregisterBrokerOutcome {
  messages::UnregisterBrokerResponse response;
  // Set if the broker has too many partitions for one event. Then the broker is removed from their ISRs in slices, and
  // the response waits until the last slice is written.
  std::optional<BrokerIncarnation> in_slices;
};

// Removes the broker from all ISRs, then adds the UnregisterBrokerRecord. If this succeeds without slices, the caller
// must call BrokerLives::forget. Error: broker_id_not_registered.
UnregisterBrokerOutcome unregister_broker(const HandlerContext& context,
                                          const messages::UnregisterBrokerRequest& request, RecordList& records);

}  // namespace hayward::core
