// The names of the settings that protect topics and set rules for them (control/configs/topic_rules.h).
#pragma once

#include <array>
#include <string_view>

namespace hayward::core {

inline constexpr std::string_view protected_topics_key = "hayward.topics.protected";
inline constexpr std::string_view min_replication_factor_key = "hayward.topics.min.replication.factor";
inline constexpr std::string_view max_partitions_key = "hayward.topics.max.partitions";
inline constexpr std::string_view topic_name_pattern_key = "hayward.topics.name.pattern";

inline constexpr std::array topic_rule_keys = {protected_topics_key, min_replication_factor_key, max_partitions_key,
                                               topic_name_pattern_key};

}  // namespace hayward::core
