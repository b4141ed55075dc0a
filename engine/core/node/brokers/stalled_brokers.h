// Names brokers that send heartbeats, but no longer apply the metadata log. This is what a disk that hangs looks like:
// the broker keeps its lease, while the producers of its partitions wait. A broker that is only slow looks the same, so
// the controller only warns. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <map>

#include "engine/core/effect.h"
#include "engine/core/event.h"

namespace hayward::core {

struct NodeState;

class StalledBrokers {
 public:
  void note(const NodeState& node, const BrokerContacts& contacts, Effects& out);
  // Call this when the registration of the broker has changed.
  void forget(NodeId id) { brokers_.erase(id); }
  bool is_stalled(NodeId id) const;

 private:
  struct Progress {
    Offset offset = no_offset;
    MonoTime heard_at{};
    std::int64_t standing_ns = 0;  // for this long, its heartbeats have named `offset` although the log has more
    bool is_stalled = false;
  };
  std::map<NodeId, Progress> brokers_;
};

}  // namespace hayward::core
