#include "engine/core/control/topics/elect_leaders.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/error_responses.h"
#include "engine/core/control/topics/topic_name.h"
#include "engine/core/marks.h"

namespace hayward::core {
namespace {

using messages::ElectLeadersRequest;
using messages::ElectLeadersResponse;
using TopicResult = ElectLeadersResponse::ReplicaElectionResult;

std::optional<Election> election_of_type(std::int8_t type) {
  switch (type) {
    case 0: return Election::preferred;
    case 1: return Election::unclean;
    default: return std::nullopt;
  }
}

bool is_needed(const Partition& partition, Election election) {
  return election == Election::preferred ? !partition.has_preferred_leader() : !partition.has_leader();
}

ErrorCode elect(const Partition& partition, const ElectLeadersRequest& request, PartitionChanges& changes) {
  Election election = *election_of_type(request.election_type);
  if (!is_needed(changes.now(partition), election)) return ErrorCode::election_not_needed;
  if (election == Election::preferred) {
    const bool is_elected = elect_preferred_leader(partition, changes);
    return is_elected ? ErrorCode::none : ErrorCode::preferred_leader_not_available;
  }
  if (changes.context().request.client_id == choosing_client_id) election = Election::chosen;
  return elect_leader(partition, election, changes) ? ErrorCode::none : ErrorCode::eligible_leaders_not_available;
}

std::optional<std::string_view> text_of(ErrorCode error) {
  switch (error) {
    case ErrorCode::none: return std::nullopt;
    case ErrorCode::election_not_needed: return "Leader election not needed for topic partition.";
    case ErrorCode::preferred_leader_not_available: return "The preferred leader was not available.";
    default: return "Eligible topic partition leaders are not available.";
  }
}

std::optional<std::string_view> text_of(ErrorCode error, const Partition& partition, const MarkedBrokers& demoted) {
  if (error == ErrorCode::preferred_leader_not_available && !partition.replicas().empty() &&
      demoted.has(partition.replicas().front())) {
    return "The preferred leader is demoted.";
  }
  return text_of(error);
}

void add_result(Arena& arena, PartitionIndex partition, ErrorCode error, std::optional<std::string_view> text,
                TopicResult& topic) {
  auto& item = topic.partition_result.push_back(arena);
  item.partition_id = partition;
  item.error_code = error;
  item.error_message = text;
}

TopicResult& topic_result(Arena& arena, std::string_view topic, ElectLeadersResponse& response) {
  auto& result = response.replica_election_results.push_back(arena);
  result.topic = topic;
  return result;
}

PartitionRange partitions_that_need(Election election, const Topics& topics) {
  return election == Election::preferred ? topics.imbalanced() : topics.leaderless();
}

ElectLeadersResponse unknown_election_type(const ElectLeadersRequest& request, Arena& arena) {
  ElectLeadersResponse response = error_response(request, ErrorCode::invalid_request, arena);
  const std::string_view text = arena.copy("Unknown election type " + std::to_string(request.election_type));
  for (auto& topic : response.replica_election_results) {
    for (auto& partition : topic.partition_result) partition.error_message = text;
  }
  return response;
}

}  // namespace

ElectLeadersResponse elect_leaders(const HandlerContext& context, const ElectLeadersRequest& request,
                                   RecordList& records) {
  ElectLeadersResponse response;
  if (!request.topic_partitions.is_null() && request.topic_partitions.empty()) return response;
  const auto election = election_of_type(request.election_type);
  if (!election) return unknown_election_type(request, context.arena);
  if (request.topic_partitions.is_null()) {
    ElectionsEverywhere elections(context, request, context.arena);
    WalkBudget unlimited(SIZE_MAX);
    elections.step(context, unlimited, records);
    return elections.response;
  }
  ListedElections elections(context, request, context.arena);
  WalkBudget unlimited(SIZE_MAX);
  elections.step(context, unlimited, records);
  return elections.response;
}

bool ListedElections::has_known_type(const Request& request) {
  return election_of_type(request.election_type).has_value();
}

ListedElections::ListedElections(const HandlerContext& context, const Request& request, Arena& arena)
    : request_(request), kept_(context, arena) {
  HAYWARD_ASSERT(has_known_type(request), "the caller refuses unknown types of election");
  response.replica_election_results.reserve(arena, request.topic_partitions.size());
}

bool ListedElections::step(const HandlerContext&, WalkBudget& budget, RecordList& records) {
  using Wanted = Request::TopicPartitions;
  if (!changes_) changes_.emplace(kept_.get(), records);
  const bool is_complete = position_.walk(
      request_.topic_partitions, &Wanted::partitions, budget, [&](const Wanted& wanted) { begin_topic(wanted); },
      [&](const Wanted&, PartitionIndex index) { elect_partition(index); });
  // If there are too many records, the caller refuses the whole request.
  return is_complete || records.size() > max_records_per_user_operation;
}

void ListedElections::begin_topic(const Request::TopicPartitions& wanted) {
  Arena& arena = kept_.get().arena;
  topic_result(arena, wanted.topic, response).partition_result.reserve(arena, wanted.partitions.size());
  topic_ = changes_->topics().find(wanted.topic);
  if (topic_ == nullptr) no_such_topic_ = arena.copy("No such topic as " + name_in_error_text(wanted.topic));
  // Brokers do not tell who the controller is. So this client asks about a name that no topic can have.
  if (wanted.topic.empty() && kept_.get().request.client_id == choosing_client_id) no_such_topic_ = choosing_client_id;
}

void ListedElections::elect_partition(PartitionIndex index) {
  constexpr ErrorCode missing = ErrorCode::unknown_topic_or_partition;
  Arena& arena = kept_.get().arena;
  TopicResult& result = response.replica_election_results[response.replica_election_results.size() - 1];
  if (topic_ == nullptr) return add_result(arena, index, missing, no_such_topic_, result);
  const Partition* partition = changes_->topics().partition(*topic_, index);
  if (partition == nullptr) {
    const std::string text = "No such partition as " + topic_->name + "-" + std::to_string(index.value);
    return add_result(arena, index, missing, arena.copy(text), result);
  }
  const ErrorCode error = elect(*partition, request_, *changes_);
  add_result(arena, index, error, text_of(error, *partition, changes_->demoted()), result);
}

std::size_t ElectionsEverywhere::work_of(const Topics& topics, const Request& request) {
  const auto election = election_of_type(request.election_type);
  if (!election || !request.topic_partitions.is_null()) return 0;
  return topics.all().size() + partitions_that_need(*election, topics).size();
}

ElectionsEverywhere::ElectionsEverywhere(const HandlerContext& context, const Request& request, Arena& arena)
    : request_(request),
      arena_(arena),
      ineligible_at_start_(context.ineligible_brokers.begin(), context.ineligible_brokers.end()) {
  HAYWARD_ASSERT(election_of_type(request.election_type).has_value(), "the caller refuses unknown types of election");
  response.replica_election_results.reserve(arena, context.image.topics().all().size());
  listed_.reserve(context.image.topics().all().size());
}

bool ElectionsEverywhere::step(const HandlerContext& context, WalkBudget& budget, RecordList& records) {
  const Topics& topics = context.image.topics();
  auto topic = listed_.empty() ? topics.all().begin() : topics.all().upper_bound(listed_.back());
  for (; topic != topics.all().end(); ++topic) {
    if (budget.spent()) return false;
    budget.charge(1);
    listed_.push_back(topic->first);
    topic_result(arena_, topic->second.name, response);
  }
  const Election election = *election_of_type(request_.election_type);
  const PartitionRange partitions = partitions_that_need(election, topics);
  HandlerContext at_start = context;
  at_start.ineligible_brokers = ineligible_at_start_;
  PartitionChanges changes(at_start, records);
  while (const auto slot = partitions.next_slot(next_slot_)) {
    // If there are too many records, the caller refuses the whole request.
    if (records.size() > max_records_per_user_operation) return true;
    if (budget.spent()) return false;
    budget.charge(1);
    next_slot_ = *slot + 1;
    const Partition& partition = topics.at_slot(*slot);
    const ErrorCode error = elect(partition, request_, changes);
    if (error == ErrorCode::election_not_needed) continue;
    const auto position =
        static_cast<std::size_t>(std::ranges::lower_bound(listed_, partition.topic) - listed_.begin());
    add_result(arena_, partition.index, error, text_of(error, partition, changes.demoted()),
               response.replica_election_results[position]);
  }
  return true;
}

}  // namespace hayward::core
