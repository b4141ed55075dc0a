// See handlers.h: requests about topics, partitions, configs and quotas.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "engine/core/control/configs/alter_client_quotas.h"
#include "engine/core/control/configs/alter_configs.h"
#include "engine/core/control/configs/config_changes.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/configs/describe_configs.h"
#include "engine/core/control/configs/incremental_alter_configs.h"
#include "engine/core/control/topics/allocate_producer_ids.h"
#include "engine/core/control/topics/alter_partition.h"
#include "engine/core/control/topics/alter_partition_reassignments.h"
#include "engine/core/control/topics/assign_replicas_to_dirs.h"
#include "engine/core/control/topics/create_partitions.h"
#include "engine/core/control/topics/create_topics.h"
#include "engine/core/control/topics/delete_topics.h"
#include "engine/core/control/topics/elect_leaders.h"
#include "engine/core/control/topics/list_partition_reassignments.h"
#include "engine/core/node/events/event_notes.h"
#include "engine/core/node/requests/answer_in_parts.h"
#include "engine/core/node/requests/handlers.h"
#include "engine/core/node/requests/walk_in_parts.h"

namespace hayward::core {
namespace {

using namespace messages;

// Brokers end the moves of a reassignment as fast as they are answered. But each broker takes its own time to apply
// such a change, so during a quick series, they name different leaders, and consumers of librdkafka 2.3 can stall.
// So these requests take turns at regular times. With twice the linger, they make about as few batches as under Java.
// Other ISRs of the same request wait too, and so does a controller that stops, so a long linger has no such effect.
MonoTime turn_of_moves(const HandlerCall& call, const AlterPartitionRequest& request) {
  const Topics& topics = call.node.image.topics();
  const MonoTime arrival = call.context.arrival;
  const std::int64_t period_ns = 2 * ms_to_ns(std::min(call.node.config.linger_ms, 25));
  if (period_ns == 0 || topics.reassigning().empty()) return arrival;
  std::size_t left = call.node.config.partitions_per_scan;
  for (const auto& topic : request.topics) {
    for (const auto& item : topic.partitions) {
      if (left-- == 0) return arrival;
      const Partition* partition = topics.partition(topic.topic_id, item.partition_index);
      if (partition != nullptr && partition->is_reassigning()) return arrival + (period_ns - arrival.ns % period_ns);
    }
  }
  return arrival;
}

// Splits long AlterPartition requests. If a broker fails, each remaining broker removes it from the ISRs of the
// partitions that the remaining broker leads. This can be very many partitions in one request.
class AlterPartitionParts {
 public:
  using Request = AlterPartitionRequest;
  using Response = AlterPartitionResponse;

  static bool is_long(const HandlerCall& call, const Request& request) {
    std::size_t items = 0;
    for (const auto& topic : request.topics) items += std::max<std::size_t>(topic.partitions.size(), 1);
    return items > call.node.config.partitions_per_slice;
  }
  bool take(const HandlerCall& call, const Request& whole, Request& part) {
    part = whole;
    part.topics = {};
    std::size_t left = call.node.config.partitions_per_slice;
    while (left > 0 && next_topic_ < whole.topics.size()) {
      Request::TopicData topic = whole.topics[next_topic_];
      const std::span<const Request::PartitionData> all(topic.partitions.begin(), topic.partitions.size());
      const auto taken = all.subspan(next_partition_, std::min(left, all.size() - next_partition_));
      topic.partitions = taken;
      part.topics.push_back(call.node.arena, topic);
      left -= std::max<std::size_t>(taken.size(), 1);
      next_partition_ += taken.size();
      if (next_partition_ < all.size()) break;
      ++next_topic_;
      next_partition_ = 0;
    }
    return !part.topics.empty();
  }
  static Outcome handle(HandlerCall& call, const Request& part, std::size_t& items) {
    if (!call.is_active()) return refuse_request(call, part, ErrorCode::not_controller);
    const Response response = alter_partition(call.handler(), part, call.records);
    items = response.topics.size();
    return encode_and_append(call, part, response);
  }

 private:
  std::size_t next_topic_ = 0;
  std::size_t next_partition_ = 0;  // in the topic next_topic_
};

class DescribeConfigsParts {
 public:
  using Request = DescribeConfigsRequest;
  using Response = DescribeConfigsResponse;
  static bool is_long(const HandlerCall& call, const Request& request) {
    return request.resources.size() > call.node.config.resources_per_step;
  }
  // Skips resources that an earlier part has described.
  bool take(const HandlerCall& call, const Request& whole, Request& part) {
    part = whole;
    part.resources = {};
    for (; next_ < whole.resources.size() && part.resources.size() < call.node.config.resources_per_step; ++next_) {
      const auto& resource = whole.resources[next_];
      if (described_.emplace(resource.resource_type, resource.resource_name).second) {
        part.resources.push_back(call.node.arena, resource);
      }
    }
    return !part.resources.empty();
  }
  static Outcome handle(HandlerCall& call, const Request& part, std::size_t& items) {
    const Response response = describe_configs(call.handler(), part, &call.node.loggers);
    items = response.results.size();
    return outcome_with(call, response, WaitFor::commit);
  }

 private:
  std::size_t next_ = 0;
  std::set<std::pair<std::int8_t, std::string_view>> described_;
};

template <class Parts>
Outcome handle_in_parts_if_long(HandlerCall& call, const typename Parts::Request& request) {
  if (Parts::is_long(call, request)) return handle_in_parts<Parts>();
  std::size_t items = 0;
  return Parts::handle(call, request, items);
}

bool is_logger(const IncrementalAlterConfigsRequest::AlterConfigsResource& resource) {
  return resource.resource_type == broker_logger_resource_type;
}

// Decodes a long IncrementalAlterConfigs in steps, and then walks through it.
class LongConfigChanges final : public RequestParts {
 public:
  bool holds_image() const override { return walk_ && walk_->holds_image(); }

  bool next(HandlerCall& call, Outcome& outcome) override {
    if (walk_) return walk_->next(call, outcome);
    if (!decoder_) decoder_.emplace(call.body, call.context.api_version);
    std::optional<Outcome> refusal = decode_further(call);
    if (refusal) outcome = std::move(*refusal);
    return refusal.has_value();
  }

 private:
  std::optional<Outcome> decode_further(const HandlerCall& call) {
    using Progress = LongConfigDecoder::Progress;
    WalkBudget budget(call.node.config.records_per_step);
    switch (decoder_->step(budget)) {
      case Progress::unfinished: return std::nullopt;
      case Progress::malformed: return malformed_request();
      case Progress::too_large: return refuse_without_response(call, denial_or_limit(call, Limit::request_size));
      case Progress::complete: break;
    }
    const LongConfigRequest& request = decoder_->request();
    if (request.most_configs > max_records_per_user_operation || std::ranges::any_of(request.resources, is_logger))
      return refuse_at_limit(call, request, Limit::request_items);
    walk_.emplace(call.node.config.records_per_step, request);
    return std::nullopt;
  }

  std::optional<LongConfigDecoder> decoder_;
  std::optional<PartsOfWalk<ConfigChangesInSteps, Walked::image>> walk_;
};

// The levels of loggers have no records, so their events come from the response.
IncrementalAlterConfigsResponse alter_configs_and_loggers(NodeState& node, const HandlerContext& context,
                                                          const IncrementalAlterConfigsRequest& request,
                                                          RecordList& records) {
  if (std::ranges::none_of(request.resources, is_logger))
    return incremental_alter_configs(context, request, records, &node.loggers);
  const Loggers before = node.loggers;
  IncrementalAlterConfigsResponse response = incremental_alter_configs(context, request, records, &node.loggers);
  if (request.validate_only) return response;
  std::set<std::string_view> changed;
  for (const auto& item : response.responses) {
    if (item.resource_type == broker_logger_resource_type && item.error_code == ErrorCode::none)
      changed.insert(item.resource_name);
  }
  for (const auto& resource : request.resources) {
    if (resource.resource_type != broker_logger_resource_type || !changed.contains(resource.resource_name)) continue;
    for (const auto& config : resource.configs) {
      events::note_request(
          node, context.request, events::Kind::logger, no_offset,
          [&] {
            const bool is_set = static_cast<ConfigOperation>(config.config_operation) == ConfigOperation::set;
            return "logger " + events::quote(config.name) + " was set to " +
                   std::string(is_set ? config.value.value_or("") : "the level of its parent");
          },
          name(before.level_of(config.name)));
    }
  }
  return response;
}

}  // namespace

// Requests that clients send to change metadata.
Outcome handle_create_topics(HandlerCall& call) {
  return change_metadata<CreateTopicsRequest>(call, create_topics, {.quota_error_since = 6});
}
Outcome handle_delete_topics(HandlerCall& call) {
  return change_listed_metadata<TopicDeletion>(
      call, delete_topics, {.max_records = SIZE_MAX, .quota_error_since = TopicDeletion::quota_error_since});
}
Outcome handle_create_partitions(HandlerCall& call) {
  return change_metadata<CreatePartitionsRequest>(call, create_partitions, {.quota_error_since = 3});
}
Outcome handle_incremental_alter_configs(HandlerCall& call) {
  constexpr std::size_t decoded_at_once_bytes = 1 << 20;
  if (call.body.size() > decoded_at_once_bytes && !call.cut && call.access == Decision::allowed)
    return continue_in_parts(std::make_unique<LongConfigChanges>());
  IncrementalAlterConfigsRequest whole;
  if (auto refused = decode_request(call, whole)) return std::move(*refused);
  // A change of a logger cannot be undone, so such a request is never a walk.
  const bool has_loggers = std::ranges::any_of(whole.resources, is_logger);
  if (has_loggers && configs_in(whole) > max_records_per_user_operation)
    return refuse_at_limit(call, whole, Limit::request_items);
  if (!call.is_active()) {  // a controller can change its own log level even if it is not active
    if (!has_loggers || !std::ranges::all_of(whole.resources, is_logger))
      return refuse_request(call, whole, ErrorCode::not_controller);
    return outcome_with(call, alter_configs_and_loggers(call.node, call.handler(), whole, call.records),
                        WaitFor::nothing);
  }
  if (!has_loggers && configs_in(whole) > call.node.config.records_per_step)
    return continue_in_parts(std::make_unique<LongConfigChanges>());
  if (has_loggers) call.broker_free_at = call.now.mono;  // after a wait, the loggers would be changed again
  return decide_and_append(
      call, whole,
      [&call](const HandlerContext& context, const IncrementalAlterConfigsRequest& request, RecordList& records) {
        return alter_configs_and_loggers(call.node, context, request, records);
      },
      checks_size_itself);
}
Outcome handle_alter_configs(HandlerCall& call) {
  return change_listed_metadata<ConfigReplacementsInSteps>(call, alter_configs, checks_size_itself);
}
Outcome handle_elect_leaders(HandlerCall& call) {
  ElectLeadersRequest request;
  if (auto refused = decode_change(call, request)) return std::move(*refused);
  const std::size_t per_step = call.node.config.partitions_per_scan;
  if (ElectionsEverywhere::work_of(call.node.image.topics(), request) > per_step)
    return walk_in_parts<ElectionsEverywhere, Walked::image>(per_step);
  if (items_in(request) > per_step && ListedElections::has_known_type(request))
    return walk_in_parts<ListedElections, Walked::image>(per_step);
  return decide_and_append(call, request, elect_leaders);
}
Outcome handle_alter_partition_reassignments(HandlerCall& call) {
  AlterPartitionReassignmentsRequest request;
  if (auto refused = decode_change(call, request)) return std::move(*refused);
  const std::size_t per_step = call.node.config.partitions_per_scan;
  if (items_in(request) > per_step) return walk_in_parts<ReassignmentChanges, Walked::image>(per_step);
  return decide_and_append(call, request, alter_partition_reassignments);
}

// Requests that brokers send to change metadata.
Outcome handle_allocate_producer_ids(HandlerCall& call) {
  return change_metadata<AllocateProducerIdsRequest>(call, allocate_producer_ids, broker_change);
}
Outcome handle_assign_replicas_to_dirs(HandlerCall& call) {
  const auto decide = [&](const HandlerContext& context, const auto& request, RecordList& records) {
    const BrokerLives& lives = call.node.brokers.lives;
    const auto has_session = [&](BrokerIncarnation broker) { return lives.of(broker).has_session(); };
    const BrokerIncarnation named{request.broker_id, request.broker_epoch};
    const Sender sender = lives.is_known_to_run(named)  ? Sender::registered_process
                          : lives.of(named).has_lease() ? Sender::unknown
                                                        : Sender::without_lease;
    return assign_replicas_to_dirs(context, request, records, has_session, sender);
  };
  return change_metadata<AssignReplicasToDirsRequest>(call, decide, broker_change);
}
Outcome handle_alter_partition(HandlerCall& call) {
  AlterPartitionRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  if (const MonoTime turn = turn_of_moves(call, request); call.now.mono < turn) return wait_for_busy_broker(turn);
  return handle_in_parts_if_long<AlterPartitionParts>(call, request);
}

// Requests that only read.
Outcome handle_list_partition_reassignments(HandlerCall& call) {
  ListPartitionReassignmentsRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  const std::size_t per_step = call.node.config.partitions_per_scan;
  if (request.topics.is_null() && call.node.image.topics().reassigning().size() > per_step)
    return walk_in_parts<AllReassignments, Walked::image>(per_step);
  if (items_in(request) > per_step) return walk_in_parts<ListedReassignments, Walked::image>(per_step);
  return outcome_with(call, list_partition_reassignments(call.handler(), request), WaitFor::commit);
}
Outcome handle_describe_configs(HandlerCall& call) {
  DescribeConfigsRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  return handle_in_parts_if_long<DescribeConfigsParts>(call, request);
}

Outcome handle_alter_client_quotas(HandlerCall& call) {
  return change_listed_metadata<QuotaAlteration>(call, alter_client_quotas);
}

}  // namespace hayward::core
