// See unregister_broker.h.
#include "engine/core/control/brokers/unregister_broker.h"

#include <string>

#include "engine/core/control/brokers/broker_change_records.h"
#include "engine/core/control/brokers/pending_broker_changes.h"
#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"

namespace hayward::core {

UnregisterBrokerOutcome unregister_broker(const HandlerContext& context,
                                          const messages::UnregisterBrokerRequest& request, RecordList& records) {
  UnregisterBrokerOutcome outcome;
  const BrokerRegistration* broker = context.image.cluster().broker(request.broker_id);
  if (broker == nullptr) {
    const std::string id = std::to_string(request.broker_id.value);
    outcome.response.error_code = ErrorCode::broker_id_not_registered;
    outcome.response.error_message = context.arena.copy("Broker ID " + id + " is not currently registered");
    return outcome;
  }
  outcome.response.error_message = "";
  const BrokerIncarnation incarnation{broker->id, broker->epoch};
  const Topics& topics = context.image.topics();
  const std::size_t in_isrs = topics.in_isr_of(broker->id).size();
  if (!fits_one_slice(context, in_isrs)) {
    outcome.in_slices = incarnation;
    return outcome;
  }
  // The broker stays in ELRs, as in Kafka. It may still have all committed records: this depends on whether it was shut
  // down cleanly, which only its next registration shows.
  const ChangedBrokers removed{.to_remove = {&incarnation.id, 1}};
  PartitionChanges changes(context, records);
  generate_leader_and_isr_updates(removed, changes);
  // Partitions that wait for this broker may allow an unclean election by now. Kafka holds it at once. If they are too
  // many for one step, the periodic scan finds them.
  if (fits_one_slice(context, in_isrs + topics.in_elr_of(broker->id).size())) {
    for (const Partition& partition : topics.in_elr_of(broker->id))
      if (partition.leader == no_node) update_leader_and_isr(partition, removed, changes);
  }
  add_unregister_records(context, incarnation, records);
  return outcome;
}

}  // namespace hayward::core
