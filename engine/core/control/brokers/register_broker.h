// BrokerRegistration (62): a broker registers after a start, or updates its registration.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <vector>

#include "engine/core/control/brokers/broker_lives.h"
#include "engine/core/control/brokers/pending_broker_changes.h"
#include "engine/core/control/request/context.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"

namespace hayward::core {

struct RegisterBrokerOutcome {
  messages::BrokerRegistrationResponse response;
  bool new_incarnation = false;  // if true, the caller must call BrokerLives::forget
  // A change of the old incarnation that must be completed in slices before the broker can register. Until then the
  // broker gets duplicate_broker_registration and tries again.
  BrokerChangeKind work = BrokerChangeKind::none;
  BrokerEpoch previous_epoch = no_broker_epoch;  // the epoch of the old incarnation
  // Directories of the old incarnation that are gone, but whose logs are in new ones. If the new process must wait,
  // these are all directories whose logs it has, because it may report its replicas meanwhile.
  std::vector<DirectoryId> copied_directories;
};

// Makes the same checks as Kafka in the same order. Then removes the old incarnation from ISRs and adds the
// RegisterBrokerRecord. `kraft_version` is the finalized level, which is not in the image. Errors:
// inconsistent_cluster_id, duplicate_broker_registration (another incarnation has a lease or is still being removed
// from ISRs), broker_id_not_registered (a ZooKeeper broker), invalid_registration, unsupported_version (features),
// invalid_request (negative id). Kafka 4.3.1 differs in two cases: it accepts negative ids, and it fails over to
// another controller if a security protocol is unknown.
RegisterBrokerOutcome register_broker(const HandlerContext& context, const BrokerLives& lives,
                                      std::int16_t kraft_version, const messages::BrokerRegistrationRequest& request,
                                      RecordList& records);

}  // namespace hayward::core
