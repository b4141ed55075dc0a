// See admin.h. This file makes the requests that set and remove the marks of brokers.
#include "engine/core/marks.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/sim/cluster/work/admin_call.h"

namespace hayward::sim {

// Usually one or two brokers have each mark, and sometimes all of them.
void Admin::change_marks() {
  constexpr std::int8_t of_brokers = 4, set_mark = 0, delete_mark = 1;
  messages::IncrementalAlterConfigsRequest request;
  auto& cluster = request.resources.push_back(arena_, {of_brokers, ""});
  for (const NodeId broker : any_brokers(1 + prng_.below(2))) {
    const std::string name = core::mark_name(prng_.chance(1, 2) ? core::drain_mark : core::demote_mark, broker);
    const bool sets = prng_.chance(2, 5);
    if (story_.is_told) story_.tell("an administrator " + std::string(sets ? "sets " : "deletes ") + name);
    cluster.configs.push_back(arena_, {arena_.copy(name), sets ? set_mark : delete_mark, "true"});
  }
  call<messages::IncrementalAlterConfigsResponse>(request);
}

}  // namespace hayward::sim
