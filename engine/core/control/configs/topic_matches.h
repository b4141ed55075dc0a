// Counts the topics that a pattern matches, so that an operator sees whether a rule does what was meant. Matching a
// million names would stop the controller for a second. So one call counts only a slice, and the caller keeps the
// position. Topics that come or go between two slices may be counted or not.
// Runs on the thread that owns the pattern and the topics.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "engine/core/control/configs/topic_rules.h"

namespace hayward::core {

// The work of patterns, in the steps of BoundedPattern. A name whose match needs more is refused.
inline constexpr std::size_t max_pattern_steps_per_name = 25'000;
inline constexpr std::size_t max_pattern_steps_per_request = 1'000'000;

// Adds the next slice to `count`, which must not be complete. It leaves out the topics that `is_visible` denies, if
// there is such a function, and the names for which the pattern needs too many steps.
void count_matches(const BoundedPattern& pattern, const Topics& topics,
                   const std::function<bool(std::string_view)>& is_visible, TopicMatches& count);

}  // namespace hayward::core
