// NodeSettings: what the metadata log says about this controller's own listeners. The settings of its resource BROKER
// and the quotas for connections can change while it runs.
// Owner: the server. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "engine/base/properties.h"
#include "engine/core/node/node.h"

namespace hayward::tools {

struct NodeSettings {
  Properties own;       // the settings of the resource with this node's id
  Properties defaults;  // the settings of all nodes; `own` takes precedence
  // The quota connection_creation_rate of each client address. The key nullopt stands for all addresses without a quota
  // of their own.
  std::map<std::optional<std::string>, double> connection_rates;
  friend bool operator==(const NodeSettings&, const NodeSettings&) = default;
};

class CommittedSettings {
 public:
  // Call this between the events of the node. Returns the settings if committed records have changed them since the
  // last call, else nullptr. The image of a leader also has uncommitted records, so a change is returned only after it
  // is committed.
  const NodeSettings* take_changed(const core::Node& node, NodeId self);

 private:
  NodeSettings settings_;                 // the newest settings in the image
  Offset committed_from_{0};              // settings_ is committed as soon as the high watermark reaches this offset
  Offset looked_at_{-1};                  // the high watermark at the last call
  std::optional<std::uint64_t> read_at_;  // Image::node_setting_changes() when settings_ was read
  bool taken_ = true;
};

}  // namespace hayward::tools
