// Says who is stopped by a partition that is below its minimum ISR. Its leader refuses acks=all, and does not advance
// the high watermark, so consumers do not even get the records that it still accepts with acks=0 or acks=1. The brokers
// write to their internal topics with acks=all, so one of those also stops the clients of healthy topics.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace hayward::core {

struct InternalTopic {
  std::string_view name;
  std::string_view work;  // what needs to write to it
};

inline constexpr std::array<InternalTopic, 4> internal_topics{{
    {"__consumer_offsets", "offset commits and the rebalances of groups"},
    {"__transaction_state", "transactions"},
    {"__share_group_state", "the acknowledgements of share groups"},
    {"__remote_log_metadata", "uploads to tiered storage"},
}};

inline constexpr std::string_view stopped_clients = "producers with acks=all and all consumers";

// A sentence to append to another, such as ". In __transaction_state, this stops transactions". It is empty for the
// topic of a user.
inline std::string stopped_work_text(std::string_view topic) {
  for (const auto& [name, work] : internal_topics) {
    if (name == topic) return ". In " + std::string(name) + ", this stops " + std::string(work);
  }
  return {};
}

}  // namespace hayward::core
