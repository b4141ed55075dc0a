#include "engine/core/control/topics/alter_partition.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <ranges>
#include <span>
#include <vector>

#include "engine/core/control/partitions/broker_epoch.h"
#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

using messages::AlterPartitionRequest;
using messages::AlterPartitionResponse;
using BrokerState = AlterPartitionRequest::BrokerState;

// The partition state that the leader asks for, independent of the request's version.
struct RequestedState {
  std::vector<BrokerState> isr;
  std::vector<NodeId> members;
  LeaderEpoch leader_epoch;
  PartitionEpoch partition_epoch;
  std::int8_t recovery_state = 0;
};

// Copies at most `replicas` + 1 members of the ISR. This is enough to see that an ISR has too many members.
void read_state(const AlterPartitionRequest::PartitionData& data, std::int16_t version, std::size_t replicas,
                RequestedState& state) {
  state.isr.clear();
  state.members.clear();
  state.leader_epoch = data.leader_epoch;
  state.partition_epoch = data.partition_epoch;
  state.recovery_state = data.leader_recovery_state;
  const auto limited = std::views::take(replicas + 1);
  if (version >= 3) {
    std::ranges::copy(data.new_isr_with_epochs | limited, std::back_inserter(state.isr));
  } else {
    for (NodeId node : data.new_isr | limited) state.isr.push_back({node, BrokerEpoch{-1}});
  }
  for (const BrokerState& member : state.isr) state.members.push_back(member.broker_id);
}

bool are_distinct_replicas(const Partition& partition, std::span<const NodeId> members) {
  if (members.size() > partition.replicas().size()) return false;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (!partition.is_replica(members[i]) || Partition::contains(members.first(i), members[i])) return false;
  }
  return true;
}

// Whether a broker may be in the ISR. It must be active, and must not have restarted since the leader saw it catch up
// (KIP-841, KIP-903).
bool is_eligible(const HandlerContext& context, const Eligibility& eligibility, const BrokerState& member) {
  if (!eligibility.is_active(member.broker_id)) return false;
  if (member.broker_epoch == BrokerEpoch{-1}) return true;
  return is_current_broker(context.image.cluster(), member.broker_id, member.broker_epoch);
}

ErrorCode check(const HandlerContext& context, NodeId sender, const Partition& partition, const RequestedState& state) {
  // If the partition's leader knows a newer epoch than this node, the epoch comes from a newer controller. So this node
  // is no longer the active controller.
  if (state.leader_epoch > partition.leader_epoch) return ErrorCode::not_controller;
  if (state.partition_epoch > partition.partition_epoch) return ErrorCode::not_controller;
  if (state.leader_epoch < partition.leader_epoch) return ErrorCode::fenced_leader_epoch;
  if (sender != partition.leader) return ErrorCode::invalid_request;
  if (state.partition_epoch < partition.partition_epoch) return ErrorCode::invalid_update_version;
  if (!are_distinct_replicas(partition, state.members)) return ErrorCode::invalid_request;
  if (!Partition::contains(state.members, partition.leader)) return ErrorCode::invalid_request;
  if (state.recovery_state != 0 && state.recovery_state != 1) return ErrorCode::invalid_request;
  const bool recovering = state.recovery_state == 1;
  if (recovering && state.members.size() > 1) return ErrorCode::invalid_request;
  if (recovering && partition.leader_recovery_state == LeaderRecoveryState::recovered)
    return ErrorCode::invalid_request;
  const Eligibility eligibility(context);
  for (const BrokerState& member : state.isr) {
    // A follower that waits for a slice of its shutdown must not keep others in or out of the ISR.
    const NodeId id = member.broker_id;
    if (is_eligible(context, eligibility, member)) continue;
    if (id == partition.leader || !partition.in_isr(id) || !eligibility.is_stopping(id))
      return ErrorCode::ineligible_replica;
  }
  return ErrorCode::none;
}

// A broker names each partition once, but other clients may repeat one.
bool repeats_a_partition(const AlterPartitionRequest& request) {
  std::vector<TopicId> topics;
  std::vector<PartitionIndex> indexes;
  const auto repeats = [](auto& items) {
    if (!std::ranges::is_sorted(items)) std::ranges::sort(items);
    return std::ranges::adjacent_find(items) != items.end();
  };
  for (const auto& topic : request.topics) {
    topics.push_back(topic.topic_id);
    indexes.clear();
    for (const auto& data : topic.partitions) indexes.push_back(data.partition_index);
    if (repeats(indexes)) return true;
  }
  return repeats(topics);
}

// A rolling restart waits for this, for each partition, and it calls dozens of small functions.
[[gnu::flatten]] void alter(NodeId sender, const Topic& topic, const Partition& partition, const RequestedState& state,
                            PartitionChanges& changes, AlterPartitionResponse::PartitionData& answer) {
  const Partition& before = changes.now(partition);
  answer.error_code = check(changes.context(), sender, before, state);
  if (answer.error_code != ErrorCode::none) return;
  const Eligibility eligibility(changes.context());
  PartitionChangeBuilder builder(before, topic.id, eligibility, changes.rules_of(topic));
  builder.election(changes.election_of(topic))
      .target_isr(state.members)
      .target_recovery_state(static_cast<LeaderRecoveryState>(state.recovery_state));
  const LeaderEpoch epoch_before = before.leader_epoch;
  const Partition& now = changes.add_and_get(partition, builder);
  if (now.leader_epoch != epoch_before && now.leader != sender) {
    answer.error_code = ErrorCode::new_leader_elected;
    return;
  }
  answer.leader_id = now.leader;
  answer.leader_epoch = now.leader_epoch;
  answer.isr = Array<NodeId>::copy(changes.context().arena, now.isr());
  answer.leader_recovery_state = static_cast<std::int8_t>(now.leader_recovery_state);
  answer.partition_epoch = now.partition_epoch;
}

}  // namespace

AlterPartitionResponse alter_partition(const HandlerContext& context, const AlterPartitionRequest& request,
                                       RecordList& records) {
  AlterPartitionResponse response;
  if (request.topics.empty()) return response;  // as in Kafka, this is no error even if the epoch is stale
  if (!is_current_broker(context.image.cluster(), request.broker_id, request.broker_epoch)) {
    response.error_code = ErrorCode::stale_broker_epoch;
    return response;
  }
  PartitionChanges changes(context, records);
  if (!repeats_a_partition(request)) changes.change_each_partition_once();
  RequestedState state;
  for (const auto& topic_data : request.topics) {
    auto& topic_answer = response.topics.push_back(context.arena);
    topic_answer.topic_id = topic_data.topic_id;
    const Topic* topic = context.image.topics().find(topic_data.topic_id);
    for (const auto& data : topic_data.partitions) {
      auto& answer = topic_answer.partitions.push_back(context.arena);
      answer.partition_index = data.partition_index;
      const Partition* partition =
          topic == nullptr ? nullptr : context.image.topics().partition(*topic, data.partition_index);
      if (topic == nullptr) {
        answer.error_code = ErrorCode::unknown_topic_id;
      } else if (partition == nullptr) {
        answer.error_code = ErrorCode::unknown_topic_or_partition;
      } else {
        read_state(data, context.request.api_version, partition->replicas().size(), state);
        alter(request.broker_id, *topic, *partition, state, changes, answer);
      }
    }
  }
  return response;
}

}  // namespace hayward::core
