#include "engine/core/control/topics/alter_partition_reassignments.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/control/partitions/new_partition.h"
#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/control/partitions/reassignment.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/topics/topic_name.h"
#include "schemas/batch/format.h"

namespace hayward::core {
namespace {

using messages::AlterPartitionReassignmentsRequest;
using messages::AlterPartitionReassignmentsResponse;

std::optional<ApiError> cancel(const Topic& topic, const Partition& partition, PartitionChanges& changes) {
  const Partition& now = changes.now(partition);
  if (!now.is_reassigning()) return ApiError{ErrorCode::no_reassignment_in_progress, std::nullopt};
  const RevertedReassignment reverted = revert_reassignment(now);
  const Election election = changes.election_of(topic);
  if (reverted.replicas.empty()) {
    return ApiError{ErrorCode::invalid_replica_assignment,
                    "Invalid replica assignment: addingReplicas contains all replicas."};
  }
  const Eligibility eligibility(changes.context());
  const bool drops_records = !now.adding_replicas().empty() && eligibility.lack_their_directories(now, reverted.isr);
  if ((reverted.unclean || drops_records) && election != Election::unclean) {
    return ApiError{ErrorCode::invalid_replica_assignment, "Unable to revert partition assignment for " + topic.name +
                                                               ":" + std::to_string(now.index.value) +
                                                               " because it would require an unclean leader election."};
  }
  PartitionChangeBuilder builder(now, topic.id, eligibility, changes.rules_of(topic));
  builder.election(election)
      .target_isr(reverted.isr)
      .target_replicas(reverted.replicas)
      .target_removing({})
      .target_adding({});
  changes.add(partition, builder);
  return std::nullopt;
}

std::optional<ApiError> check_target(const HandlerContext& context, const Partition& now,
                                     std::span<const NodeId> target, bool allow_factor_change) {
  if (auto fault = check_replicas(context.image.cluster(), target, now.replicas())) return fault;
  const std::size_t factor =
      now.replicas().size() - static_cast<std::size_t>(std::ranges::count_if(
                                  now.removing_replicas(), [&](NodeId node) { return now.is_replica(node); }));
  if (!allow_factor_change && factor != target.size()) {
    return ApiError{
        ErrorCode::invalid_replication_factor,
        "The replication factor is changed from " + std::to_string(factor) + " to " + std::to_string(target.size())};
  }
  return std::nullopt;
}

// During a reassignment, a partition has two replication factors: that of its target, and the one that a cancellation
// restores. A further target makes it worse only if it is below both.
std::size_t lower_factor(const Partition& now) {
  const std::size_t changing = std::max(now.adding_replicas().size(), now.removing_replicas().size());
  return now.replicas().size() - std::min(changing, now.replicas().size());
}

std::optional<ApiError> reassign(const Topic& topic, const Partition& partition, std::span<const NodeId> target,
                                 bool allow_factor_change, RuleChecks& rules, PartitionChanges& changes) {
  const Partition& now = changes.now(partition);
  if (auto fault = check_target(changes.context(), now, target, allow_factor_change)) return fault;
  if (auto refusal = rules.reassignment(topic.name, lower_factor(now), target.size())) return refusal;
  const Reassignment wanted = start_reassignment(now, target);
  const Eligibility eligibility(changes.context());
  PartitionChangeBuilder builder(now, topic.id, eligibility, changes.rules_of(topic));
  builder.target_replicas(wanted.replicas).target_removing(wanted.removing).target_adding(wanted.adding);
  changes.add(partition, builder);
  return std::nullopt;
}

// Between two slices of a fence or a shutdown, an ISR can still have leaving brokers. If they counted as in sync, the
// request could remove all other replicas at once.
void remove_leaving_brokers(const Partition& partition, PartitionChanges& changes) {
  const Partition& now = changes.now(partition);
  const Eligibility eligibility(changes.context());
  if (now.has_leader() && !std::ranges::all_of(now.isr(), [&](NodeId node) { return eligibility.is_active(node); }))
    update_leader_and_isr(partition, {.to_remove = changes.context().ineligible_brokers}, changes);
}

ApiError unknown(std::string text) { return {ErrorCode::unknown_topic_or_partition, std::move(text)}; }

std::optional<ApiError> alter(std::string_view topic_name,
                              const AlterPartitionReassignmentsRequest::ReassignablePartition& wanted,
                              bool allow_factor_change, RuleChecks& rules, PartitionChanges& changes) {
  const Topic* topic = changes.topics().find(topic_name);
  if (topic == nullptr) return unknown("Unable to find a topic named " + name_in_error_text(topic_name) + ".");
  const Partition* partition = changes.topics().partition(*topic, wanted.partition_index);
  if (partition == nullptr) {
    return unknown("Unable to find partition " + topic->name + ":" + std::to_string(wanted.partition_index.value) +
                   ".");
  }
  if (changes.records().size() >= max_records_per_user_operation) return too_many_records();
  remove_leaving_brokers(*partition, changes);
  if (wanted.replicas.is_null()) return cancel(*topic, *partition, changes);
  return reassign(*topic, *partition, wanted.replicas, allow_factor_change, rules, changes);
}

}  // namespace

AlterPartitionReassignmentsResponse alter_partition_reassignments(const HandlerContext& context,
                                                                  const AlterPartitionReassignmentsRequest& request,
                                                                  RecordList& records) {
  if (request.topics.empty()) return {};
  ReassignmentChanges changes(context, request, context.arena);
  WalkBudget unlimited(SIZE_MAX);
  changes.step(context, unlimited, records);
  return changes.response;
}

ReassignmentChanges::ReassignmentChanges(const HandlerContext& context, const Request& request, Arena& arena)
    : request_(request), kept_(context, arena) {
  response.error_message = std::nullopt;
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  response.responses.reserve(arena, request.topics.size());
}

bool ReassignmentChanges::step(const HandlerContext&, WalkBudget& budget, RecordList& records) {
  using Wanted = Request::ReassignableTopic;
  Arena& arena = kept_.get().arena;
  if (!changes_) changes_.emplace(kept_.get(), records);
  records.set_atomic();
  const auto begin_topic = [&](const Wanted& topic) {
    auto& answer = response.responses.push_back(arena);
    answer.name = topic.name;
    answer.partitions.reserve(arena, topic.partitions.size());
  };
  const auto change = [&](const Wanted& topic, const Request::ReassignablePartition& wanted) {
    // The caller refuses the whole request if the records exceed a batch, so further results would never be sent.
    if (records.total_bytes() > max_batch_bytes) return;
    constexpr std::size_t replicas_per_unit = 10;
    budget.charge(wanted.replicas.size() / replicas_per_unit);
    const ApiError fault =
        alter(topic.name, wanted, request_.allow_replication_factor_change, rules_, *changes_).value_or(ApiError{});
    auto& answer = response.responses[response.responses.size() - 1].partitions.push_back(arena);
    answer.partition_index = wanted.partition_index;
    answer.error_code = fault.code;
    answer.error_message = text_of(fault, arena);
  };
  return position_.walk(request_.topics, &Wanted::partitions, budget, begin_topic, change);
}

}  // namespace hayward::core
