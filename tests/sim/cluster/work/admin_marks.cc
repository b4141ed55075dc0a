// See admin.h. This file makes the requests that set and remove the marks of brokers.
#include "engine/core/marks.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"
#include "tests/sim/cluster/work/admin_call.h"
#include "tests/sim/cluster/work/mark_rules.h"

namespace hayward::sim {

// Usually one or two brokers have each mark, and sometimes all of them.
void Admin::change_marks() {
  constexpr std::int8_t of_brokers = 4, set_mark = 0, delete_mark = 1;
  // An operator retires a drained broker, or gives the wrong id.
  const NodeId some = any_brokers(1)[0];
  const std::string drain = core::mark_name(core::drain_mark, some);
  const bool is_draining = fresh_.image().configs().value(core::ConfigResourceType::broker, "", drain) != nullptr;
  if (is_draining && prng_.chance(1, fresh_.image().cluster().is_active(some) ? 20 : 2))
    return call<messages::UnregisterBrokerResponse>(messages::UnregisterBrokerRequest{some});

  messages::IncrementalAlterConfigsRequest request;
  if (is_draining || prng_.chance(1, 3)) {
    user_ = "admin";  // only a forwarded request can set a cordon
    auto& broker = request.resources.push_back(arena_, {of_brokers, arena_.copy(std::to_string(some.value))});
    broker.configs.push_back(arena_, {cordon_key, set_mark, prng_.chance(3, 4) ? "*" : "/data"});
  }
  auto& cluster = request.resources.push_back(arena_, {of_brokers, ""});
  cluster.configs.push_back(arena_, {key_of_administrators, set_mark, "1000"});
  for (const NodeId broker : any_brokers(1 + prng_.below(2))) {
    const std::string name = core::mark_name(prng_.chance(1, 2) ? core::drain_mark : core::demote_mark, broker);
    const bool sets = prng_.chance(2, 5);
    if (story_.is_told) story_.tell("an administrator " + std::string(sets ? "sets " : "deletes ") + name);
    cluster.configs.push_back(arena_, {arena_.copy(name), sets ? set_mark : delete_mark, "true"});
  }
  call<messages::IncrementalAlterConfigsResponse>(request);
}

}  // namespace hayward::sim
