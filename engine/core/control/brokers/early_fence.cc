// See early_fence.h.
#include "engine/core/control/brokers/early_fence.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/image/image.h"

namespace hayward::core {

std::optional<EarlyFence> CrashSuspect::obstacle_in(const Partition& partition, bool unclean,
                                                    const Eligibility& eligibility, const IsWitness& is_witness) {
  const NodeId broker = evidence_.broker.id;
  if (!partition.in_isr(broker)) return std::nullopt;
  if (unclean && partition.isr().size() < partition.replicas().size())
    return EarlyFence{.obstacle = " allows unclean elections and has a replica that is not in sync"};
  if (!partition.has_leader()) return std::nullopt;
  bool has_successor = false;
  for (const NodeId other : partition.isr()) {
    if (other == broker || !eligibility.may_lead(partition, other)) continue;
    has_successor = true;
    const auto [known, is_new] = witnesses_.try_emplace(other);
    if (is_new) known->second = is_witness(other);
    if (known->second) return std::nullopt;
  }
  if (!has_successor) return EarlyFence{.obstacle = " would have no leader"};
  return EarlyFence{.obstacle = " would have no leader that has been heard since", .lacks_witness = true};
}

// A witness can fail during a long walk. A broker without replicated partitions needs any witness, unless it is alone.
bool CrashSuspect::has_witnesses(const Cluster& cluster, const IsWitness& is_witness, WalkBudget& budget) const {
  if (!witnesses_.empty())
    return std::ranges::all_of(witnesses_, [&](const auto& known) { return !known.second || is_witness(known.first); });
  bool is_alone = true;
  for (const auto& [id, other] : cluster.brokers()) {
    if (id == evidence_.broker.id || other.fenced) continue;
    if (is_witness(id)) return true;
    budget.charge(1);
    is_alone = false;
  }
  return is_alone;
}

std::optional<EarlyFence> CrashSuspect::decide(const HandlerContext& context, bool was_fenced_by_mistake,
                                               const IsWitness& is_witness, WalkBudget& budget) {
  if (!evidence_.doubt.empty()) return EarlyFence{.obstacle = std::string(evidence_.doubt)};
  if (was_fenced_by_mistake) return EarlyFence{.obstacle = "this process was fenced by mistake before"};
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
    if (std::optional<EarlyFence> found = obstacle_in(partition, unclean, eligibility, is_witness)) {
      found->obstacle.insert(0, topic->name + "-" + std::to_string(partition.index.value));
      return found;
    }
  }
  if (!has_witnesses(context.image.cluster(), is_witness, budget))
    return EarlyFence{.obstacle = "the other brokers have not been heard since", .lacks_witness = true};
  // With unclean elections, the new process would be an outdated replica that can be elected.
  return EarlyFence{.replaceable = evidence_.kind == CrashEvidence::Kind::closed && !allows_unclean_elections_};
}

}  // namespace hayward::core
