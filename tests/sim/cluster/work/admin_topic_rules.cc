// See admin.h. This file changes the protection and the rules for topics, and sends more of the requests that they
// refuse. Every name pattern allows the topics of the TopicClient.
#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/alter_configs_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/sim/cluster/work/admin_call.h"

namespace hayward::sim {
namespace {

struct RuleValues {
  std::string_view name;
  std::string_view values[4];  // the first one turns the setting off, and the last one is invalid
};
constexpr RuleValues rule_values[] = {
    {"hayward.topics.protected", {"", "data-.*", "data-2,risky-1", "data-*"}},
    {"hayward.topics.min.replication.factor", {"0", "2", "3", "three"}},
    {"hayward.topics.max.partitions", {"0", "2", "5", "-1"}},
    {"hayward.topics.name.pattern", {"", "topic-.*|data-.*", "topic-.*,data-1|risky-.*", "*"}},
};

}  // namespace

void Admin::test_topic_rules(bool calm) {
  const std::uint64_t choice = prng_.below(10);
  if (choice < 3) return change_topic_rule();
  if (choice < 5) return create_topic();
  if (choice < 6) return create_partitions();
  if (choice < 7) return delete_topic();
  if (choice > 7 && !calm) return reassign();
  messages::DeleteTopicsRequest request;
  request.timeout_ms = admin_timeout_ms;
  request.topics.push_back(arena_).name = any_topic();
  call<messages::DeleteTopicsResponse>(request, [this](const messages::DeleteTopicsResponse& response) {
    if (first_error(response) == ErrorCode::policy_violation) story_.count("deletion of a protected topic");
  });
}

void Admin::change_topic_rule() {
  constexpr std::int8_t all_brokers = 4, set = 0, remove = 1;
  const RuleValues& rule = any_of(rule_values);
  const std::string_view value = any_of(rule.values);
  if (prng_.chance(1, 8)) {  // the old request also removes the other settings
    messages::AlterConfigsRequest request;
    auto& configs = request.resources.push_back(arena_, {all_brokers, ""}).configs;
    configs.push_back(arena_, {rule.name, value});
    configs.push_back(arena_, {"min.insync.replicas", "1"});  // with ELR, it cannot be removed
    return call<messages::AlterConfigsResponse>(request);
  }
  const std::int8_t operation = prng_.chance(1, 5) ? remove : set;
  const bool is_invalid = operation == set && value == rule.values[3];
  messages::IncrementalAlterConfigsRequest request;
  request.resources.push_back(arena_, {all_brokers, ""}).configs.push_back(arena_, {rule.name, operation, value});
  call<messages::IncrementalAlterConfigsResponse>(
      request, [this, is_invalid](const messages::IncrementalAlterConfigsResponse& response) {
        if (is_invalid && first_error(response) == ErrorCode::none) judge_.report("T2: an invalid rule is accepted");
      });
}

}  // namespace hayward::sim
