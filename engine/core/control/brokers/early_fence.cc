// See early_fence.h.
#include "engine/core/control/brokers/early_fence.h"

#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

// The decision reads all replicas of the broker in one step, which must stay short.
constexpr std::size_t max_replicas_for_early_fence = 50'000;

}  // namespace

EarlyFence decide_early_fence(const HandlerContext& context, const BrokerState& state, const BrokerCrashed& crashed) {
  if (state.fenced_by_mistake) return {.obstacle = "this process was fenced by mistake before"};
  const Topics& topics = context.image.topics();
  const PartitionRange partitions = topics.replica_of(crashed.broker.id);
  if (partitions.size() > max_replicas_for_early_fence) {
    return {.obstacle = "it has more than " + std::to_string(max_replicas_for_early_fence) + " replicas"};
  }
  const ElectionConfigs configs(broker_layers(context));
  EarlyFence decision{.replaceable = crashed.refusing_port != 0};
  const Topic* topic = nullptr;
  bool unclean = false;
  for (const Partition& partition : partitions) {
    if (partition.replicas().size() == 1) continue;
    if (topic == nullptr || topic->ordinal != partition.topic) {
      topic = &topics.topic_of(partition);
      unclean = configs.unclean_election_enabled(&context.image.configs().of(ConfigResourceType::topic, topic->name));
    }
    if (!unclean) continue;
    decision.replaceable = false;  // the new process would be an outdated replica that can be elected
    if (partition.in_isr(crashed.broker.id) && partition.isr().size() < partition.replicas().size()) {
      return {.obstacle = topic->name + "-" + std::to_string(partition.index.value) +
                          " allows unclean elections and has a replica that is not in sync"};
    }
  }
  return decision;
}

}  // namespace hayward::core
