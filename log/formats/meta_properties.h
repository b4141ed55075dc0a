// The file meta.properties, which says to which cluster and node a log directory belongs. Hayward writes version 1 and
// also reads version 0 (broker.id; cluster.id is optional).
// Owner: the log. Runs on any shard.
#pragma once

#include <optional>
#include <string>

#include "log/io/error.h"
#include "schemas/runtime/ids.h"

namespace hayward::log {

struct MetaProperties {
  int version = 1;
  std::optional<std::string> cluster_id;  // always set in version 1
  std::optional<NodeId> node_id;          // always set in version 1
  std::optional<DirectoryId> directory_id;
  friend bool operator==(const MetaProperties&, const MetaProperties&) = default;
};

// Error messages contain `path`.
Result<MetaProperties> parse_meta_properties(std::string_view text, const std::string& path);
std::string render_meta_properties(const MetaProperties& meta);

}  // namespace hayward::log
