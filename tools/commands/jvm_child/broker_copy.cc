// See broker_copy.h.
#include "tools/commands/jvm_child/broker_copy.h"

#include "log/io/names.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools {
namespace {

namespace fs = std::filesystem;

Epoch last_epoch_of(const core::LogState& voter) {
  Epoch epoch = voter.snapshots.empty() ? Epoch{0} : voter.snapshots.back().id.epoch;
  for (const core::EpochStart& each : voter.epochs)
    if (each.start < voter.end) epoch = std::max(epoch, each.epoch);
  return epoch;
}

}  // namespace

void prepare_broker_copy(const fs::path& directory, const core::LogState& voter) {
  const fs::path folder = directory / log::combined_directory_name / log::partition_directory_name;
  recovery::hide_progress();
  if (recovery::is_broker_copy_ahead(directory, last_epoch_of(voter), voter.end)) return;
  // If this is interrupted, the next start does it again.
  fs::remove_all(folder);
  fs::create_directories(folder);
  if (voter.snapshots.empty() || voter.snapshots.back().id.end == Offset{0}) return;
  const std::string name = log::snapshot_file_name(voter.snapshots.back().id);
  fs::copy_file(directory / log::partition_directory_name / name, folder / name);
}

}  // namespace hayward::tools
