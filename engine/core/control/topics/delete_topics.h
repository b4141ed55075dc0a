// DeleteTopics (20): deletes topics by name or id, together with their partitions and configs.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "engine/core/control/topics/rule_checks.h"
#include "engine/core/image/image.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"

namespace hayward::core {

// Errors of a topic: invalid_request (the request gives both name and id, or neither, or lists the topic twice),
// unknown_topic_id, unknown_topic_or_partition, topic_authorization_failed, throttling_quota_exceeded,
// policy_violation (the topic is protected, or the request has already deleted 10,000 topics). If
// delete.topic.enable is false, every topic gets topic_deletion_disabled (invalid_request below version 3). If the
// client may not describe a topic, the response must not reveal whether a topic with a given name exists, or which name
// belongs to a given id. The order of the results could reveal this, too, so the response has the order of the request.
messages::DeleteTopicsResponse delete_topics(const HandlerContext& context,
                                             const messages::DeleteTopicsRequest& request, RecordList& records);

// The same in steps (node/requests/walk_in_parts.h). The image must not change until the response is encoded.
class TopicDeletion {
 public:
  using Request = messages::DeleteTopicsRequest;
  using Response = messages::DeleteTopicsResponse;
  static constexpr auto list = &Response::responses;
  static constexpr bool repeats_items = true;
  static constexpr bool checks_size_itself = true;
  static constexpr std::int16_t quota_error_since = 5;

  TopicDeletion(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  using Name = std::optional<std::string_view>;

  // One topic of the request, given by name or by id.
  struct TopicToDelete {
    Name name;
    TopicId id;
    bool is_malformed() const { return name.has_value() == !id.is_zero(); }
  };

  TopicToDelete wanted(std::size_t position) const;
  void count(const TopicToDelete& topic);
  // These return the topic if it is to be removed. Otherwise they answer.
  const Topic* check(const TopicToDelete& topic);
  const Topic* check_name(std::string_view name);
  const Topic* check_id(TopicId id);
  bool is_permitted(AclOperation operation, std::string_view topic) const;
  ApiError remove(const HandlerContext& context, const Topic& topic, RecordList& records);
  void remove_configs(const Topic& topic, RecordList& records);
  void answer(Name name, TopicId id, const ApiError& error);

  // This value in name_counts_ or id_counts_ means: the request lists this name or id several times, and the response
  // already contains its only result.
  static constexpr int answered = -1;

  const Request& request_;
  const KeptContext kept_;
  RuleChecks rules_{kept_.get()};
  const bool may_delete_any_;
  const std::size_t listed_;
  std::size_t counted_ = 0;
  std::size_t handled_ = 0;
  std::size_t removed_ = 0;
  bool batch_is_full_ = false;
  std::map<std::string_view, int> name_counts_;
  std::map<TopicId, int> id_counts_;
};

}  // namespace hayward::core
