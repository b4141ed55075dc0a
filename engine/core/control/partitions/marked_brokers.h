// The brokers that have one of the marks of marks.h. This is a view of the cluster-wide configs, so a failover or an
// undone record cannot leave it out of date. If no broker has the mark, has() is a single comparison.
// Valid until the next replay. Runs on shard 0.
#pragma once

#include <string_view>
#include <vector>

#include "engine/core/image/configs.h"
#include "engine/core/marks.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class MarkedBrokers {
 public:
  MarkedBrokers() = default;
  // `mark` is drain_mark or demote_mark.
  MarkedBrokers(const Configs& configs, std::string_view mark);

  bool has(NodeId broker) const { return configs_ != nullptr && is_in_configs(broker); }
  // Also true for a name that only looks like a mark.
  bool may_have_any() const { return configs_ != nullptr; }
  // In ascending order. A mark outlives its broker, so some of them may not be registered.
  std::vector<NodeId> all() const;

 private:
  bool is_in_configs(NodeId broker) const;

  const ConfigMap* configs_ = nullptr;  // null: no name begins with `mark_`
  std::string_view mark_;
};

}  // namespace hayward::core
