// Predicts where each replica in a log directory will end when its broker has started.
//
// The other replicas cut their logs to the leader's, so a wrong prediction loses records. The files alone do not tell
// the end: at its start, a broker finishes an interrupted compaction, checks the segments that a crash may have torn,
// and drops what follows the first damage. This file follows the rules of Kafka's LogLoader, but changes nothing.
#pragma once

#include <map>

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

}  // namespace hayward::tools::recovery
