// The unfenced brokers that have sent no heartbeat since this controller became active (invariant L15).
// Runs on shard 0.
//
// Such a broker may not have found this controller, and then acts on old metadata. That is harmless until one of its
// partitions changes: it does not know that it leads, whom it must follow, or that a replica has left its ISR. So
// elections avoid it.
#pragma once

#include <map>

#include "schemas/runtime/ids.h"

namespace hayward::core {

class AwaitedBrokers {
 public:
  void add(NodeId broker) { brokers_[broker] = {}; }
  void remove(NodeId broker) { brokers_.erase(broker); }
  bool empty() const { return brokers_.empty(); }
  bool has(NodeId broker) const;

  // A broker is overdue if its lease goes on, although Java's controller would have fenced it.
  void note_overdue(NodeId broker) { brokers_.at(broker).is_overdue = true; }
  bool is_overdue(NodeId broker) const;

 private:
  struct Awaited {
    bool is_overdue = false;
  };

  std::map<NodeId, Awaited> brokers_;
};

}  // namespace hayward::core
