// Chooses the directory of `hayward container`, and decides whether to format it.
//
// A container formats without being asked, and with a cluster id that the brokers accept. If it overlooks existing
// metadata, it leads an empty cluster, and the brokers delete the partitions that this cluster does not know. So it
// first looks where the usual images of Kafka keep their data.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "engine/base/properties.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

// If the settings name no directory, sets log.dirs to the volume of the image. But if Kafka's default directory exists,
// it goes before a volume without metadata. The error is one line.
std::expected<void, std::string> choose_container_directory(Properties& properties, std::vector<std::string>& notes);

// Returns whether the metadata directory must be formatted. Refuses if the metadata of this node is in another one.
bool container_must_format(const config::ServerConfig& config, const std::string& cluster_id);

}  // namespace hayward::tools
