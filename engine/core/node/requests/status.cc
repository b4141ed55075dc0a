// HaywardStatus: Hayward's own API for the command `hayward status`. It runs in every state of the node. The response
// is the node's report, and so also has uncommitted data, such as the end offset of the log.
#include <algorithm>
#include <functional>
#include <string_view>

#include "engine/core/control/configs/topic_matches.h"
#include "engine/core/control/request/access.h"
#include "engine/core/node/report.h"
#include "engine/core/node/requests/handlers.h"

namespace hayward::core {
namespace {

using messages::HaywardStatusResponse;

// Answers a request with RuleToCount. The response has only the count of one slice of the topics, and the place at
// which the next request goes on. The count stays at -1 if no such pattern is in force.
HaywardStatusResponse count_of_rule(NodeState& node, const messages::HaywardStatusRequest& request,
                                    const std::function<bool(std::string_view)>& may_describe) {
  HaywardStatusResponse response;
  if (!is_topic_rule(request.rule_to_count)) return response;
  const TopicRule* rule =
      node.topic_rules.in_force(request.rule_to_count, node.config.static_configs, node.image.configs());
  if (rule == nullptr || !rule->pattern) return response;
  TopicMatches count;
  count.next = static_cast<TopicOrdinal>(std::clamp<std::int64_t>(request.first_topic_to_count, 0, UINT32_MAX));
  count_matches(*rule->pattern, node.image.topics(), may_describe, count);
  response.matched_topics = static_cast<std::int32_t>(count.matched);
  response.checked_topics = static_cast<std::int32_t>(count.checked);
  if (count.next) response.next_topic_to_count = *count.next;
  return response;
}

}  // namespace

Outcome handle_status(HandlerCall& call) {
  messages::HaywardStatusRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  const auto may_describe = [&](std::string_view topic) {
    return is_allowed(call.handler(), AclOperation::describe, ResourceType::topic, topic, IfDenied::silent);
  };
  if (!request.rule_to_count.empty())
    return outcome_with(call, count_of_rule(call.node, request, may_describe), WaitFor::nothing);
  Report report = make_report(call.node, call.now);
  keep_topics(report, may_describe);
  // The node's own counts include topics that this caller may not describe, so it has to ask with RuleToCount.
  for (Report::TopicRule& rule : report.topic_rules) rule.matched_topics = rule.checked_topics = -1;
  return outcome_with<HaywardStatusResponse>(call, report, WaitFor::nothing);
}

}  // namespace hayward::core
