// Compares what brokers delete under different configs of a topic. The values in the brokers' files are not in the log,
// so a comparison must hold for any of them.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string_view>

namespace hayward::tools::history {

// nullopt: the value comes from the next level, and at last from the broker's file.
using Inherited = std::optional<std::string_view>;

// The configs of a topic that decide together which records are deleted, and their effective values.
inline constexpr std::array<std::string_view, 5> retention_keys{"cleanup.policy", "retention.ms", "retention.bytes",
                                                                "min.compaction.lag.ms", "delete.retention.ms"};
using Retention = std::array<Inherited, retention_keys.size()>;

// Whether `tried` may delete a record that each of `others` keeps.
bool may_delete_more(const Retention& tried, std::span<const Retention> others);

}  // namespace hayward::tools::history
