// See rule_counts.h.
#include "tools/commands/status/rule_counts.h"

#include <algorithm>

#include "schemas/messages/hayward_status_request.h"

namespace hayward::tools::status {

void count_rule_matches(Report& report, const LeaderSearchOptions& options, int most_slices) {
  const auto& rules = report.values.topic_rules;
  if (report.is_java() || !report.why_no_metadata.empty()) return;
  if (std::ranges::none_of(rules, &Values::TopicRule::can_be_counted)) return;
  // Another request on the report's own connection would overwrite the texts of the report.
  auto client = Client::connect(report.address, options.timeout_of_one_ms(), options.security);
  if (!client) return;
  for (const Values::TopicRule& rule : rules) {
    if (!rule.can_be_counted) continue;
    messages::HaywardStatusRequest request;
    request.rule_to_count = rule.name;
    for (int slice = 0; slice < most_slices && request.first_topic_to_count >= 0; ++slice) {
      const auto answer = client->call<Values>(request, 0);
      if (!answer || answer->checked_topics < 0) break;
      RuleCount& count = report.rule_counts[std::string(rule.name)];
      count.matched += answer->matched_topics;
      count.checked += answer->checked_topics;
      request.first_topic_to_count = answer->next_topic_to_count;
    }
  }
}

}  // namespace hayward::tools::status
