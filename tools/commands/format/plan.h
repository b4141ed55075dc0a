// Plans what `hayward format` will write. The whole plan is checked before anything is written.
// Owner: tools. Runs on the main thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/metadata_version.h"
#include "engine/core/types.h"
#include "tools/commands/format/scram.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

// The options of `hayward format`. `kafka-storage format` has the same options.
struct FormatArguments {
  std::string cluster_id;               // -t
  bool standalone = false;              // -s
  std::string initial_controllers;      // -I id@host:port:directoryId,...
  bool no_initial_controllers = false;  // -N
  std::string release_version;          // -r
  std::vector<std::string> features;    // -f name=level
  std::vector<std::string> scram;       // -S
};

struct FormatPlan {
  std::string cluster_id;
  core::MetadataVersion metadata_version;
  std::map<std::string, std::int16_t>
      features;  // metadata.version, and the other features with a level above 0, by name
  std::int16_t kraft_version = 0;
  std::vector<core::Voter> voters;      // written to the first checkpoint (0-0); empty if the settings name the voters
  DirectoryId metadata_directory_id{};  // written to meta.properties of the metadata directory
  std::vector<ScramCredential> scram;
  config::Faults wrong_hosts;  // those in --initial-controllers that no machine can have, one line each

  // The encoded records with which the new log begins: first metadata.version, then the other features by name, then
  // SCRAM credentials.
  std::vector<Buffer> bootstrap_records() const;
};

// `new_directory_id` is used if the arguments do not contain a directory id. Throws Stop.
FormatPlan plan_format(const FormatArguments& arguments, const config::ServerConfig& config,
                       DirectoryId new_directory_id);

// Whether `text`, such as "4.5" or "4.5-IV0", names one of the next releases of Kafka after that of `version`.
bool is_later_release(std::string_view text, core::MetadataVersion version);

}  // namespace hayward::tools
