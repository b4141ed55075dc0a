// Lets one broker read the end of the log a little earlier than the others.
//
// A follower that fetches before its new leader is ready backs off for a second, and only a new leader epoch ends that
// sooner. So a step of a planned move is followed by a batch that raises the epochs again. The new leader reads both at
// once, and the others read the second batch when it has had time. The step itself reaches all brokers at once, because
// an old leader would otherwise go on to acknowledge records (acks=1) that nobody copies.
// Any later commit ends the head start, so nothing else ever waits for it.
// Owner: PlannedMoves (node/planned_moves.h), which publishes a copy to each shard. A plain value.
#pragma once

#include <cstdint>

#include "engine/core/broker_alias.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct HeadStart {
  // The next step usually ends the wait a little earlier.
  static constexpr std::int32_t longest_wait_ms = 350;

  NodeId broker = no_node;
  Offset begin = no_offset;  // of the records that the other brokers read later
  Offset end = no_offset;

  bool is_in_force(Offset high_watermark) const { return high_watermark == end; }
  bool delays(NodeId replica, Offset high_watermark) const {
    return is_in_force(high_watermark) && replica != broker && replica != alias_of(broker);
  }
  // Whether a fetch waits although there are records for it. It gets them when its time is over.
  bool holds(NodeId replica, Offset fetch_offset, Offset high_watermark) const {
    return fetch_offset == begin && delays(replica, high_watermark);
  }
  Offset end_of_response(NodeId replica, Offset fetch_offset, Offset high_watermark) const {
    return fetch_offset < begin && delays(replica, high_watermark) ? begin : high_watermark;
  }
};

}  // namespace hayward::core
