// See broker_copy.h.
#include "tools/lib/log_copy/broker_copy.h"

#include "log/io/names.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {
namespace {

fs::path broker_copy_in(const fs::path& directory) {
  return directory / log::combined_directory_name / log::partition_directory_name;
}

Epoch last_epoch_of(const core::LogState& voter) {
  Epoch epoch = voter.snapshots.empty() ? Epoch{0} : voter.snapshots.back().id.epoch;
  for (const core::EpochStart& each : voter.epochs)
    if (each.start < voter.end) epoch = std::max(epoch, each.epoch);
  return epoch;
}

}  // namespace

bool is_broker_copy_ahead(const fs::path& directory, Epoch epoch, Offset end) {
  try {
    const Copy copy = read_log(broker_copy_in(directory));
    return std::pair(copy.epoch, copy.end) > std::pair(epoch, end);
  } catch (const Stop&) {
    return false;
  }
}

void check_only_voter(const fs::path& directory, const core::NodeConfig& node, const core::LogState& voter) {
  if (node.static_voters.size() > 1 || !is_broker_copy_ahead(directory, last_epoch_of(voter), voter.end)) return;
  const Copy copy = read_log(broker_copy_in(directory));
  std::vector<core::Voter> voters = Metadata(copy).voters;
  if (voters.empty()) voters = node.static_voters;
  if (voters.size() != 1 || voters.front().id != node.node_id) return;
  refuse(
      "lost metadata: the log of the only voter ends at offset {0}, but its broker has records up to {1}. Do not start "
      "Java, which would delete the partitions that it does not know. To get the log back, run: hayward recover -c "
      "CONFIG --from {2} --ignore-own-log. If that copy is outdated, move {2} out of the directory",
      voter.end.value, copy.end.value, copy.folder.parent_path().string());
}

void prepare_broker_copy(const fs::path& directory, const core::LogState& voter) {
  const fs::path folder = broker_copy_in(directory);
  if (is_broker_copy_ahead(directory, last_epoch_of(voter), voter.end)) return;
  // If this is interrupted, the next start does it again.
  fs::remove_all(folder);
  fs::create_directories(folder);
  if (voter.snapshots.empty() || voter.snapshots.back().id.end == Offset{0}) return;
  const std::string name = log::snapshot_file_name(voter.snapshots.back().id);
  fs::copy_file(directory / log::partition_directory_name / name, folder / name);
}

}  // namespace hayward::tools::recovery
