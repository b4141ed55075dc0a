// The marks that `hayward replicas` leaves in a cluster. Each mark is a cluster-wide broker config, because Java's
// controllers and brokers store such a config without knowing it. DescribeConfigs hides the value of an unknown config,
// so only the name has a meaning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/base/parse_number.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// With a broker's id behind it: the broker gets no new partitions.
inline constexpr std::string_view drain_mark = "hayward.drain.";
// With a broker's id behind it: the broker leads only where no other replica can.
inline constexpr std::string_view demote_mark = "hayward.demote.";
// `hayward replicas` has set throttles, and has not yet removed them.
inline constexpr std::string_view moving_mark = "hayward.moving";

// `hayward replicas elect` has compared the logs, and has put the best replica first. So an unclean election that is
// requested with this client id takes that replica or none.
inline constexpr std::string_view choosing_client_id = "hayward-replicas-elect";

inline std::string mark_name(std::string_view mark, NodeId broker) {
  return std::string(mark) + std::to_string(broker.value);
}

// Returns the broker that the config `name` marks. A name like hayward.drain.07 marks no broker, because removing the
// mark of broker 7 would leave it behind.
inline std::optional<NodeId> marked_broker(std::string_view mark, std::string_view name) {
  if (!name.starts_with(mark)) return std::nullopt;
  const auto id = parse_number<std::int32_t>(name.substr(mark.size()));
  if (!id || *id < 0 || name != mark_name(mark, NodeId{*id})) return std::nullopt;
  return NodeId{*id};
}

}  // namespace hayward::core
