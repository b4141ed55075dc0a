#include "engine/core/control/topics/delete_topics.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/request/access.h"
#include "engine/core/image/record_list.h"
#include "schemas/batch/format.h"
#include "schemas/records/config_record.h"
#include "schemas/records/remove_topic_record.h"

namespace hayward::core {
namespace {

ApiError not_allowed() { return {ErrorCode::topic_authorization_failed, "Topic authorization failed."}; }

}  // namespace

messages::DeleteTopicsResponse delete_topics(const HandlerContext& context,
                                             const messages::DeleteTopicsRequest& request, RecordList& records) {
  return walk_at_once<TopicDeletion>(context, request, records);
}

TopicDeletion::TopicDeletion(const HandlerContext& context, const Request& request, Arena& arena)
    : request_(request),
      kept_(context, arena),
      may_delete_any_(is_allowed_on_cluster(context, AclOperation::remove, IfDenied::silent)),
      listed_(request.topic_names.size() + request.topics.size()) {
  response.responses.reserve(arena, listed_);
}

bool TopicDeletion::step(const HandlerContext& context, WalkBudget& budget, RecordList& records) {
  rules_.begin_step();
  for (; counted_ < listed_ && !budget.spent(); budget.charge(1)) count(wanted(counted_++));
  for (; handled_ < listed_ && !budget.spent(); budget.charge(1)) {
    const Topic* topic = check(wanted(handled_++));
    if (topic == nullptr) continue;
    const std::size_t before = records.size();
    answer(topic->name, topic->id, remove(context, *topic, records));
    budget.charge(records.size() - before);
  }
  records.set_atomic();
  return handled_ == listed_;
}

TopicDeletion::TopicToDelete TopicDeletion::wanted(std::size_t position) const {
  if (position < request_.topic_names.size()) return {request_.topic_names[position], {}};
  const auto& topic = request_.topics[position - request_.topic_names.size()];
  return {topic.name, topic.topic_id};
}

void TopicDeletion::count(const TopicToDelete& topic) {
  if (topic.is_malformed()) return;
  if (topic.name) {
    ++name_counts_[*topic.name];
  } else {
    ++id_counts_[topic.id];
  }
}

const Topic* TopicDeletion::check(const TopicToDelete& topic) {
  if (!kept_.get().config.delete_topic_enable) {
    const bool knows_error = kept_.get().request.api_version >= 3;
    answer(topic.name, topic.id,
           {knows_error ? ErrorCode::topic_deletion_disabled : ErrorCode::invalid_request, std::nullopt});
    return nullptr;
  }
  if (topic.is_malformed()) {
    const char* text =
        topic.name ? "You may not specify both topic name and topic id." : "Neither topic name nor id were specified.";
    answer(topic.name, topic.id, {ErrorCode::invalid_request, text});
    return nullptr;
  }
  int& occurrences = topic.name ? name_counts_[*topic.name] : id_counts_[topic.id];
  if (occurrences == 1) return topic.name ? check_name(*topic.name) : check_id(topic.id);
  if (std::exchange(occurrences, answered) != answered) {
    answer(topic.name, topic.id,
           {ErrorCode::invalid_request, topic.name ? "Duplicate topic name." : "Duplicate topic id."});
  }
  return nullptr;
}

const Topic* TopicDeletion::check_name(std::string_view name) {
  const Topic* topic = kept_.get().image.topics().find(name);
  // A client without permission to describe the topic must not learn whether it exists.
  if (!is_permitted(AclOperation::describe, name)) {
    answer(name, {}, not_allowed());
  } else if (topic == nullptr) {
    answer(name, {}, {ErrorCode::unknown_topic_or_partition, "This server does not host this topic-partition."});
  } else if (!is_permitted(AclOperation::remove, name)) {
    answer(name, {}, not_allowed());
  } else if (id_counts_.contains(topic->id)) {
    answer(name, topic->id,
           {ErrorCode::invalid_request, "The provided topic name maps to an ID that was already supplied."});
  } else {
    return topic;
  }
  return nullptr;
}

const Topic* TopicDeletion::check_id(TopicId id) {
  const Topic* topic = kept_.get().image.topics().find(id);
  if (topic == nullptr) {
    answer(std::nullopt, id, {ErrorCode::unknown_topic_id, "This server does not host this topic ID."});
    return nullptr;
  }
  if (!is_permitted(AclOperation::remove, topic->name)) {
    answer(is_permitted(AclOperation::describe, topic->name) ? Name(topic->name) : std::nullopt, id, not_allowed());
    return nullptr;
  }
  const auto named = name_counts_.find(topic->name);
  // If the request also lists the topic once by name, check_name() answers with an error. This is the only result for
  // the topic, so nothing is added here.
  return named != name_counts_.end() && named->second == 1 ? nullptr : topic;
}

bool TopicDeletion::is_permitted(AclOperation operation, std::string_view topic) const {
  return may_delete_any_ || is_allowed(kept_.get(), operation, ResourceType::topic, topic);
}

// `context` is that of the current step, because only that one has the client's quota.
ApiError TopicDeletion::remove(const HandlerContext& context, const Topic& topic, RecordList& records) {
  if (auto refusal = rules_.deletion(topic.name)) return *refusal;
  if (removed_ == max_records_per_user_operation) return too_many_records();
  if (auto error = charge_mutations(context, topic.slots.size())) return *error;
  remove_configs(topic, records);
  records::RemoveTopicRecord record;
  record.topic_id = topic.id;
  records.add(record);
  ++removed_;
  return {};
}

// Removes the configs with records of their own. Otherwise a Java broker can give them to a new topic with the same
// name, if it applies the creation of the old topic, its deletion and the creation of the new topic as one change.
// Kafka writes no such records, so they must not make a deletion too large: they only take the room that is left.
void TopicDeletion::remove_configs(const Topic& topic, RecordList& records) {
  constexpr std::size_t overhead = 20;       // of a record in a batch, at most
  constexpr std::size_t removal_bytes = 20;  // of a RemoveTopicRecord
  if (batch_is_full_) return;
  const std::size_t before = records.size();
  for (const auto& [key, value] : kept_.get().image.configs().of(ConfigResourceType::topic, topic.name)) {
    records.add(
        records::ConfigRecord{static_cast<std::int8_t>(ConfigResourceType::topic), topic.name, key, std::nullopt});
  }
  const std::size_t removals_left = std::min(listed_, max_records_per_user_operation) - removed_;
  const std::size_t bytes = batch_format::records_at + records.total_bytes() + records.size() * overhead +
                            removals_left * (removal_bytes + overhead);
  batch_is_full_ = bytes > max_batch_bytes || std::cmp_greater(bytes, kept_.get().config.max_batch_bytes);
  if (batch_is_full_) records.truncate(before);
}

void TopicDeletion::answer(Name name, TopicId id, const ApiError& error) {
  Arena& arena = kept_.get().arena;
  auto& item = response.responses.push_back(arena);
  item.name = std::nullopt;
  if (name) item.name = arena.copy(*name);
  item.topic_id = id;
  item.error_code = error.code;
  item.error_message = text_of(error, arena);
}

}  // namespace hayward::core
