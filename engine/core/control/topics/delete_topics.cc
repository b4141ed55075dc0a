#include "engine/core/control/topics/delete_topics.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/core/control/request/access.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/topics/rule_checks.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"
#include "schemas/batch/format.h"
#include "schemas/records/config_record.h"
#include "schemas/records/remove_topic_record.h"

namespace hayward::core {
namespace {

using messages::DeleteTopicsRequest;
using messages::DeleteTopicsResponse;
using Name = std::optional<std::string_view>;

ApiError not_allowed() { return {ErrorCode::topic_authorization_failed, "Topic authorization failed."}; }

// One topic of the request, given by name or by id.
struct TopicToDelete {
  Name name;
  TopicId id;
};

std::vector<TopicToDelete> wanted_topics(const DeleteTopicsRequest& request) {
  std::vector<TopicToDelete> wanted;
  for (std::string_view name : request.topic_names) wanted.push_back({name, {}});
  for (const auto& topic : request.topics) wanted.push_back({topic.name, topic.topic_id});
  return wanted;
}

class TopicDeletion {
 public:
  TopicDeletion(const HandlerContext& context, RecordList& records)
      : context_(context),
        records_(records),
        rules_(context),
        may_delete_any_(is_allowed_on_cluster(context, AclOperation::remove, IfDenied::silent)) {}

  std::size_t removed() const { return removed_; }
  DeleteTopicsResponse run(const std::vector<TopicToDelete>& wanted) {
    listed_ = wanted.size();
    for (const TopicToDelete& topic : wanted) count(topic);
    for (const TopicToDelete& topic : wanted) handle(topic);
    return response_;
  }

 private:
  static bool is_malformed(const TopicToDelete& topic) { return topic.name.has_value() == !topic.id.is_zero(); }

  void count(const TopicToDelete& topic) {
    if (is_malformed(topic)) return;
    if (topic.name) {
      ++name_counts_[*topic.name];
    } else {
      ++id_counts_[topic.id];
    }
  }

  void handle(const TopicToDelete& topic) {
    if (is_malformed(topic)) {
      const char* text = topic.name ? "You may not specify both topic name and topic id."
                                    : "Neither topic name nor id were specified.";
      answer(topic.name, topic.id, {ErrorCode::invalid_request, text});
      return;
    }
    int& occurrences = topic.name ? name_counts_[*topic.name] : id_counts_[topic.id];
    if (occurrences > 1) {
      answer(topic.name, topic.id,
             {ErrorCode::invalid_request, topic.name ? "Duplicate topic name." : "Duplicate topic id."});
      occurrences = answered;
    } else if (occurrences == 1) {
      topic.name ? remove_by_name(*topic.name) : remove_by_id(topic.id);
    }
  }

  void remove_by_name(std::string_view name) {
    const Topic* topic = context_.image.topics().find(name);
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
      remove(*topic);
    }
  }

  void remove_by_id(TopicId id) {
    const Topic* topic = context_.image.topics().find(id);
    if (topic == nullptr) {
      answer(std::nullopt, id, {ErrorCode::unknown_topic_id, "This server does not host this topic ID."});
      return;
    }
    if (!is_permitted(AclOperation::remove, topic->name)) {
      answer(is_permitted(AclOperation::describe, topic->name) ? Name(topic->name) : std::nullopt, id, not_allowed());
      return;
    }
    const auto named = name_counts_.find(topic->name);
    // If the request also lists the topic once by name, remove_by_name() answers with an error. This is the only result
    // for the topic, so nothing is added here.
    if (named != name_counts_.end() && named->second == 1) return;
    remove(*topic);
  }

  bool is_permitted(AclOperation operation, std::string_view topic) const {
    return may_delete_any_ || is_allowed(context_, operation, ResourceType::topic, topic);
  }

  void remove(const Topic& topic) {
    if (auto refusal = rules_.deletion(topic.name)) {
      answer(topic.name, topic.id, *refusal);
      return;
    }
    if (auto error = charge_mutations(context_, topic.slots.size())) {
      answer(topic.name, topic.id, *error);
      return;
    }
    remove_configs(topic);
    records::RemoveTopicRecord record;
    record.topic_id = topic.id;
    records_.add(record);
    ++removed_;
    answer(topic.name, topic.id, {});
  }

  // Removes the configs with records of their own. Otherwise a Java broker can give them to a new topic with the same
  // name, if it applies the creation of the old topic, its deletion and the creation of the new topic as one change.
  // Kafka writes no such records, so they must not make a deletion too large: they only take the room that is left.
  void remove_configs(const Topic& topic) {
    constexpr std::size_t overhead = 20;       // of a record in a batch, at most
    constexpr std::size_t removal_bytes = 20;  // of a RemoveTopicRecord
    if (batch_is_full_) return;
    const std::size_t before = records_.size();
    for (const auto& [key, value] : context_.image.configs().of(ConfigResourceType::topic, topic.name)) {
      records_.add(
          records::ConfigRecord{static_cast<std::int8_t>(ConfigResourceType::topic), topic.name, key, std::nullopt});
    }
    const std::size_t removals =
        std::min(listed_, max_records_per_user_operation) - std::min(removed_, max_records_per_user_operation);
    const std::size_t bytes = batch_format::records_at + records_.total_bytes() + records_.size() * overhead +
                              removals * (removal_bytes + overhead);
    batch_is_full_ = bytes > max_batch_bytes || std::cmp_greater(bytes, context_.config.max_batch_bytes);
    if (batch_is_full_) records_.truncate(before);
  }

  void answer(Name name, TopicId id, const ApiError& error) {
    auto& item = response_.responses.push_back(context_.arena);
    item.name = std::nullopt;
    if (name) item.name = context_.arena.copy(*name);
    item.topic_id = id;
    item.error_code = error.code;
    item.error_message = text_of(error, context_.arena);
  }

  // This value in name_counts_ or id_counts_ means: the request lists this name or id several times, and the response
  // already contains its only result.
  static constexpr int answered = -1;

  const HandlerContext& context_;
  RecordList& records_;
  RuleChecks rules_;
  bool may_delete_any_;
  DeleteTopicsResponse response_;
  std::size_t listed_ = 0;
  std::size_t removed_ = 0;
  bool batch_is_full_ = false;
  std::map<std::string_view, int> name_counts_;
  std::map<TopicId, int> id_counts_;
};

DeleteTopicsResponse all_failed(const HandlerContext& context, const std::vector<TopicToDelete>& wanted,
                                ErrorCode code) {
  DeleteTopicsResponse response;
  for (const TopicToDelete& topic : wanted) {
    auto& item = response.responses.push_back(context.arena);
    item.name = topic.name;
    item.topic_id = topic.id;
    item.error_code = code;
    item.error_message = std::nullopt;
  }
  return response;
}

}  // namespace

DeleteTopicsResponse delete_topics(const HandlerContext& context, const DeleteTopicsRequest& request,
                                   RecordList& records) {
  const std::vector<TopicToDelete> wanted = wanted_topics(request);
  if (!context.config.delete_topic_enable) {
    const bool knows_error = context.request.api_version >= 3;
    return all_failed(context, wanted, knows_error ? ErrorCode::topic_deletion_disabled : ErrorCode::invalid_request);
  }
  const std::size_t before = records.size();
  TopicDeletion deletion(context, records);
  DeleteTopicsResponse response = deletion.run(wanted);
  if (deletion.removed() > max_records_per_user_operation) {
    records.truncate(before);
    return all_failed(context, wanted, ErrorCode::policy_violation);
  }
  records.set_atomic();
  return response;
}

}  // namespace hayward::core
