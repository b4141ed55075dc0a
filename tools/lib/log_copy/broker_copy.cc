// See broker_copy.h.
#include "tools/lib/log_copy/broker_copy.h"

#include "log/io/names.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/client/addresses.h"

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

void refuse_if_only_voter(const fs::path& directory, const core::NodeConfig& node, Offset end, const CopyAhead& ahead) {
  if (node.static_voters.size() > 1) return;
  std::vector<core::Voter> voters =
      Metadata(ahead.intact ? *ahead.intact : read_log(directory / log::partition_directory_name)).voters;
  if (voters.empty()) voters = node.static_voters;
  const auto is_own = [&](const core::Endpoint& server) {
    return address_of(server) == address_of(node.advertised.at(0));
  };
  // The voters of a dynamic quorum are lost with the log.
  const bool is_alone = voters.empty() ? std::ranges::all_of(node.bootstrap_servers, is_own)
                                       : voters.size() == 1 && voters.front().id == node.node_id;
  if (!is_alone) return;
  const std::string place = directory / log::combined_directory_name;
  const std::string advice =
      ahead.intact ? "To get the log back, run: hayward recover -c CONFIG --from " + place + " --ignore-own-log"
                   : "The broker's copy is damaged. To keep the partitions, follow \"Only a backup is left\" in "
                     "docs/operating/backups.md";
  refuse(
      "lost metadata: the log of the only voter ends at offset {}, but its broker has records up to {}. Do not start "
      "Java, which would delete the partitions that it does not know. {}. To give up those records and their topics, "
      "move {} out of the directory",
      end.value, ahead.end.value, advice, place);
}

}  // namespace

std::optional<CopyAhead> find_copy_ahead(const fs::path& directory, Epoch epoch, Offset end) {
  std::optional<Copy> intact;
  std::pair<Epoch, Offset> reach;
  try {
    intact = read_log(broker_copy_in(directory));
    reach = {intact->epoch, intact->end};
  } catch (const Stop&) {
    reach = reach_of_damaged_log(broker_copy_in(directory));
  }
  if (reach <= std::pair(epoch, end)) return std::nullopt;
  return CopyAhead{reach.second, std::move(intact)};
}

std::optional<fs::path> keep_broker_copy_aside(const fs::path& directory) {
  const fs::path copy = broker_copy_in(directory);
  if (!fs::exists(copy)) return std::nullopt;
  fs::path kept = place_for_old_log(copy.parent_path());
  make_directories(kept);
  write_whole(kept / log::meta_properties_name,
              as_bytes(read_whole(directory / log::meta_properties_name).value_or("")));
  rename_durably(copy, kept / log::partition_directory_name);
  return kept;
}

void check_only_voter(const fs::path& directory, const core::NodeConfig& node, const core::LogState& voter) {
  if (const auto ahead = find_copy_ahead(directory, last_epoch_of(voter), voter.end))
    refuse_if_only_voter(directory, node, voter.end, *ahead);
}

std::optional<fs::path> prepare_broker_copy(const fs::path& directory, const core::NodeConfig& node,
                                            const core::LogState& voter) {
  const fs::path folder = broker_copy_in(directory);
  std::optional<fs::path> aside;
  if (const auto ahead = find_copy_ahead(directory, last_epoch_of(voter), voter.end)) {
    refuse_if_only_voter(directory, node, voter.end, *ahead);
    if (ahead->intact) return std::nullopt;
    aside = keep_broker_copy_aside(directory);
  }
  // If this is interrupted, the next start does it again.
  fs::remove_all(folder);
  fs::create_directories(folder);
  if (!voter.snapshots.empty() && voter.snapshots.back().id.end > Offset{0}) {
    const std::string name = log::snapshot_file_name(voter.snapshots.back().id);
    fs::copy_file(directory / log::partition_directory_name / name, folder / name);
  }
  return aside;
}

}  // namespace hayward::tools::recovery
