// What a stopped broker has on its disks. A listing is a small text, which the operator carries to the controller:
//   hayward-replicas 1 CLUSTER BROKER TIME_MS
//   directory ID
//   replica TOPIC PARTITION TOPIC_ID LAST_EPOCH END_OFFSET HIGHEST_PRODUCER_ID     (in the directory above it)
//   gap OFFSET                                                                     (if the replica above it has one)
//   end CRC32C                                                                     (of all lines above it)
// If the cluster id is not printable ASCII, the version is 2, and the id is escaped as in a properties file.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "schemas/runtime/ids.h"
#include "tools/lib/base/disk.h"

namespace hayward::tools::recovery {

struct LoadedLog {
  std::int32_t epoch = -1;  // the leader epoch of the last record; -1 if the broker knows of no record
  std::int64_t end = 0;
  std::int64_t producer_id = -1;  // the highest in the segments that were read
  // From this offset on, some records are missing or damaged, but the broker keeps the later ones. Only the segments
  // that the broker checks and the last one are searched, because a disk can have terabytes.
  std::optional<std::int64_t> gap;
};

// Predicts where each replica in a log directory will end when its broker has started (broker_disk.cc).
class BrokerDisk {
 public:
  using Partition = std::pair<std::string, std::int32_t>;
  using Offsets = std::map<Partition, std::int64_t>;

  explicit BrokerDisk(const fs::path& directory);
  // Refuses if the broker could not load the log, or would append to a broken segment.
  LoadedLog load(const fs::path& folder, const Partition& partition) const;

 private:
  bool stopped_cleanly_;
  Offsets recovery_points_, log_starts_, compacted_ends_;
};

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
