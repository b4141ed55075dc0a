// The second copy of the metadata log on a combined node, which its broker fetches.
//
// Under Java, that broker starts from the voter's newest snapshot, and takes its dynamic configs from there before it
// opens a listener. A copy that is missing, damaged or left from an earlier switch must not change that. So each start
// rebuilds the copy from that snapshot and the batches after it. Only a copy with metadata that the voter lacks stays:
// it may be the last one. The safety of the partitions does not depend on the copy; see CatchUp.java in tools/java.
#pragma once

#include <filesystem>
#include <optional>

#include "engine/core/start.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

struct BrokerCopy {
  Epoch epoch;  // of the last record
  Offset end;
  std::optional<Copy> intact;  // a broker does not sync its copy, so a power cut can damage it
};
// Finds the copy if `directory` belongs to a combined node whose broker has records after this position.
std::optional<BrokerCopy> find_copy_ahead(const std::filesystem::path& directory, Epoch epoch, Offset end);
// Whether those records change anything, or may do so. An idle leader writes NoOpRecords all the time, so a backup that
// copies one log after the other has more of them in the second.
bool copy_has_more_metadata(const std::filesystem::path& directory, Epoch epoch, Offset end);

// Finds a replica whose topic this metadata lacks. A broker that started from it would rename that folder.
std::optional<std::filesystem::path> find_unknown_replica(const std::vector<std::filesystem::path>& log_dirs,
                                                          const core::Image& image);

// Returns the new place of the copy, if there is one.
std::optional<std::filesystem::path> keep_broker_copy_aside(const std::filesystem::path& directory);

// The broker of the only voter has all its records from that voter. If it has more, the voter has lost them, and would
// make the broker drop them, and then its partitions. So this refuses such a start. In a larger quorum, it returns
// whether the copy has more metadata.
bool check_broker_copy(const std::filesystem::path& directory, const core::NodeConfig& node,
                       const core::LogState& voter);

// Makes that check first. `voter` is the intact log in `directory`, which the caller has locked. A copy that must stay,
// but on which the broker cannot start, is set aside; the result is then its place. Throws; see tools/lib/base/stop.h.
std::optional<std::filesystem::path> prepare_broker_copy(const std::filesystem::path& directory,
                                                         const core::NodeConfig& node, const core::LogState& voter);

}  // namespace hayward::tools::recovery
