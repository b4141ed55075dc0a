// Reads the log directories before the controller starts: the cluster id, the directory id, and the records with which
// an empty log begins. Only store_directory_ids() changes a directory.
// Owner: tools. Runs at start-up.
#pragma once

#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "engine/core/image/image.h"
#include "engine/host/ring/ring.h"
#include "log/formats/meta_properties.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

struct Identity {
  std::string cluster_id;
  DirectoryId directory_id{};  // the id of the metadata directory
  // Kafka 3.6 and older wrote no directory.id. These directories lack it, each with its completed meta.properties.
  std::vector<std::pair<std::string, log::MetaProperties>> without_id;
};

// Checks meta.properties of every log directory, like Kafka does at start. The metadata directory must have this file,
// and all of these files must name the same cluster and our node id. The error is one line.
std::expected<Identity, std::string> read_identity(const config::LogSettings& log, NodeId node_id);

// Writes the new ids of `identity.without_id`, as Kafka does at start. Call this while the log is locked, and before
// another node can learn the id. Only the metadata directory must be writable, because a controller uses no other.
log::Result<void> store_directory_ids(ring::Port& port, const Identity& identity);

// Returns the encoded records of bootstrap.checkpoint; an empty list if there is no such file. The error is one line.
std::expected<std::vector<Buffer>, std::string> read_bootstrap_records(const config::LogSettings& log);

// Where a combined node reaches its own controller.
const core::Endpoint& own_endpoint(const core::NodeConfig& node);

// For a combined node: why its broker cannot fetch under its alias, as far as `image` knows the other nodes.
std::optional<std::string> find_alias_conflict(const core::NodeConfig& node, const core::Image& image);

}  // namespace hayward::tools
