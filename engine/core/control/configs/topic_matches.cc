// See topic_matches.h.
#include "engine/core/control/configs/topic_matches.h"

#include "engine/core/image/topics.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {

void count_matches(const BoundedPattern& pattern, const Topics& topics,
                   const std::function<bool(std::string_view)>& is_visible, TopicMatches& count) {
  // In the steps of BoundedPattern. A slice has at most 4,000 topics, and takes up to 5 ms.
  constexpr std::size_t steps_per_slice = 80'000, steps_per_topic = 20;
  HAYWARD_ASSERT(count.next.has_value(), "a complete count does not go on");
  WalkBudget budget(steps_per_slice);
  auto at = topics.all().lower_bound(*count.next);
  for (; at != topics.all().end() && !budget.spent(); ++at) {
    budget.charge(steps_per_topic);
    if (is_visible && !is_visible(at->second.name)) continue;
    std::size_t unused = max_pattern_steps_per_name;
    const std::optional<bool> matches = pattern.matches(at->second.name, unused);
    budget.charge(max_pattern_steps_per_name - unused);
    if (matches.has_value()) ++count.checked;
    if (matches == true) ++count.matched;
  }
  count.next = at == topics.all().end() ? std::nullopt : std::optional(at->first);
}

}  // namespace hayward::core
