// See early_fence.h.
#include "engine/core/control/brokers/early_fence.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

// Why the broker must stay in the ISR of this replicated partition; null if it need not.
const char* obstacle_in(const Partition& partition, NodeId broker, bool unclean, const Eligibility& eligibility) {
  if (!partition.in_isr(broker)) return nullptr;
  if (unclean && partition.isr().size() < partition.replicas().size())
    return " allows unclean elections and has a replica that is not in sync";
  const auto can_take_over = [&](NodeId other) { return other != broker && eligibility.may_lead(partition, other); };
  if (partition.has_leader() && std::ranges::none_of(partition.isr(), can_take_over)) return " would have no leader";
  return nullptr;
}

}  // namespace

bool CrashSuspect::is_outdated(const Cluster& cluster, const BrokerState& state) const {
  const BrokerRegistration* broker = cluster.broker(evidence_.broker.id);
  if (broker == nullptr || broker->epoch != evidence_.broker.epoch || broker->fenced) return true;
  return !state.leased || state.fenced_early() || state.last_contact > evidence_.closed_at;
}

std::optional<EarlyFence> CrashSuspect::decide(const HandlerContext& context, const BrokerState& state,
                                               WalkBudget& budget) {
  if (state.fenced_by_mistake) return EarlyFence{.obstacle = "this process was fenced by mistake before"};
  // If another broker has left since the last step, it may have been the successor in a partition that was read.
  const std::uint64_t broker_changes = context.image.cluster().broker_changes();
  if (std::exchange(begun_at_, broker_changes) != broker_changes) next_slot_ = 0;

  const Topics& topics = context.image.topics();
  const SlotSet& slots = topics.replica_of(evidence_.broker.id).slots();
  const ElectionConfigs configs(broker_layers(context));
  const Eligibility eligibility(context);
  const Topic* topic = nullptr;
  bool unclean = false;
  for (SlotSet::Iterator slot = slots.lower_bound(next_slot_); slot != slots.end(); ++slot) {
    if (budget.spent()) return std::nullopt;
    budget.charge(1);
    next_slot_ = *slot + 1;
    const Partition& partition = topics.at_slot(*slot);
    if (partition.replicas().size() == 1) continue;
    if (topic == nullptr || topic->ordinal != partition.topic) {
      topic = &topics.topic_of(partition);
      unclean = configs.unclean_election_enabled(&context.image.configs().of(ConfigResourceType::topic, topic->name));
    }
    if (unclean) allows_unclean_elections_ = true;
    if (const char* obstacle = obstacle_in(partition, evidence_.broker.id, unclean, eligibility))
      return EarlyFence{.obstacle = topic->name + "-" + std::to_string(partition.index.value) + obstacle};
  }
  // With unclean elections, the new process would be an outdated replica that can be elected.
  return EarlyFence{.replaceable = evidence_.refusing_port != 0 && !allows_unclean_elections_};
}

}  // namespace hayward::core
