// What a stopped broker has on its disks. A listing is a small text, which the operator carries to the controller:
//   hayward-replicas 1 CLUSTER BROKER TIME_MS
//   directory ID
//   replica TOPIC PARTITION TOPIC_ID LAST_EPOCH END_OFFSET HIGHEST_PRODUCER_ID     (in the directory above it)
//   gap OFFSET                                                                     (if the replica above it has one)
//   end CRC32C                                                                     (of all lines above it)
// If the cluster id is not printable ASCII, the version is 2, and the id is escaped as in a properties file.
#pragma once

#include <string>
#include <vector>

#include "schemas/runtime/ids.h"
#include "tools/commands/recovery/broker_disk.h"

namespace hayward::tools::recovery {

struct Replica : LoadedLog {
  NodeId broker;
  DirectoryId directory;
  std::string topic;
  std::int32_t partition = 0;
  TopicId topic_id;
};

struct Listing {
  std::string cluster_id;
  NodeId broker;
  std::int64_t time_ms = 0;
  std::vector<DirectoryId> directories;
  std::vector<Replica> replicas;
};

// `directories` are all log directories of one broker. Changes nothing in them.
std::string list_replicas(const std::vector<std::string>& directories);
Listing read_listing(const std::string& path);

}  // namespace hayward::tools::recovery
