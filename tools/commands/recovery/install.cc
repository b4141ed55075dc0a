// See install.h.
#include "tools/commands/recovery/install.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "engine/base/prng.h"
#include "engine/core/snapshots/snapshot_writer.h"
#include "log/formats/quorum_state.h"
#include "log/io/names.h"
#include "schemas/runtime/assert.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/client/find_leader.h"
#include "tools/lib/log_copy/broker_copy.h"
#include "tools/server/process/random_seed.h"

namespace hayward::tools::recovery {
namespace {

constexpr int patience_ms = 3000;

// Controllers build the index files at their start.
void write_log(const Plan& plan, const fs::path& folder) {
  const Copy& newest = plan.newest();
  if (newest.snapshot) {
    const fs::path path = newest.path_of(*newest.snapshot);
    copy_bytes(folder / log::snapshot_file_name(*newest.snapshot), path, 0,
               static_cast<std::int64_t>(fs::file_size(path)));
  }
  for (const Segment& segment : newest.segments)
    copy_bytes(folder / log::segment_file_name(segment.base, log::log_suffix), segment.path, 0, segment.size);
  const Offset base = newest.segments.empty() ? newest.end : newest.segments.back().base;
  File last(folder / log::segment_file_name(base, log::log_suffix), O_WRONLY | O_CREAT | O_APPEND);
  for (const Buffer& batch : plan.batches) last.write(batch);
  last.sync();
}

// A broker without a metadata log can take the first snapshot or fetch that it gets for the present state, and sets
// aside every replica that this state lacks. It gets the newest snapshot first, so that one must have the listings.
void write_last_snapshot(const Copy& written, Metadata& replayed) {
  const core::SnapshotMeta meta{written.epoch, written.time_ms, written.time_ms, replayed.kraft_version,
                                replayed.voters};
  File file(written.path_of({written.end, written.epoch}), O_WRONLY | O_CREAT | O_EXCL);
  for (const Buffer& batch : core::write_snapshot(replayed.image, meta)) file.write(batch);
  file.sync();
}

}  // namespace

bool check_controllers_stopped(const Plan& plan, const std::vector<std::string>& assumed_down,
                               const std::string& security_file, bool accept_leader) {
  std::vector<std::string> open;
  for (const std::string& address : plan.addresses)
    if (Client::connect(address, patience_ms, {})) open.push_back(address);
  if (open.empty()) return true;
  auto security = load_client_security(security_file);
  if (!security) throw Stop(exit_usage, "cannot ask " + open.front() + " whether it leads: " + security.error());
  LeaderSearchOptions search;
  search.servers = fmt::format("{}", fmt::join(open, ","));
  search.timeout_ms = patience_ms * static_cast<int>(open.size());
  search.security = std::move(*security);
  const auto leader = find_leader(search);
  if (leader && accept_leader) return false;
  if (leader)
    refuse(
        "expected no leader, found that {} leads at {}. A quorum with a leader needs no recovery. If it has the wrong "
        "metadata, stop all controllers first",
        leader->view.leader.value, leader->address);
  for (const std::string& address : open)
    if (std::ranges::count(assumed_down, address) == 0)
      refuse(
          "expected that all controllers are stopped, found that {0} accepts connections. Stop it. If it is no "
          "controller, for example a proxy, add --assume-down {0}",
          address);
  return true;
}

std::optional<log::MetaProperties> check_log_directory(const fs::path& directory, const config::ServerConfig& config) {
  fs::path existing = fs::absolute(directory);
  while (!fs::exists(existing)) existing = existing.parent_path();
  struct stat status{};
  if (::geteuid() == 0 && ::stat(existing.c_str(), &status) == 0 && status.st_uid != 0)
    refuse("{} belongs to user {}, who could not write to files of root. Run the command as that user",
           existing.string(), status.st_uid);
  if (cluster_of_backup(directory))
    refuse("{}: expected a log directory, found a backup. Name it with `recover --from`", directory.string());
  if (directory != config.log.metadata_dir && fs::exists(directory / log::partition_directory_name))
    refuse("expected the metadata log in {}, found one in {}. Correct metadata.log.dir",
           config.log.metadata_dir.string(), directory.string());
  auto meta = read_meta(directory);
  if (meta && meta->node_id != config.node.node_id)
    refuse("{}: expected node.id {} as in the settings, found {}", directory.string(), config.node.node_id.value,
           meta->node_id.value_or(no_node).value);
  return meta;
}

fs::path work_directory(const config::ServerConfig& config) {
  return config.has_broker ? config.log.metadata_dir / log::combined_directory_name : config.log.metadata_dir;
}

void install(const Plan& plan, const config::ServerConfig& config) {
  HAYWARD_ASSERT(!plan.copies.empty() && plan.end >= plan.newest().end, "the new log has all of the newest copy");
  HAYWARD_ASSERT(plan.epoch >= plan.newest().epoch, "the node knows each epoch of its log");
  const fs::path folder = begin_stage(work_directory(config));
  write_log(plan, folder);
  const Copy written = read_log(folder);
  if (written.end != plan.end || written.torn)
    throw Stop(exit_failed, plan.newest().folder.string() + " has changed since the plan was made. Repeat the command");
  Metadata replayed(written);  // refuses a log on which no controller could start
  if (plan.has_listings) write_last_snapshot(written, replayed);
  core::QuorumState state;
  state.epoch = plan.epoch;
  if (!replayed.voters.empty()) state.kraft_version = 1;
  else
    for (const auto& voter : plan.voters) state.voters.push_back(voter.id);
  write_whole(folder / log::quorum_state_name, as_bytes(log::render_quorum_state(state)));
  write_whole(folder / log::quorum_state_copy_name, as_bytes(log::render_quorum_state_copy(state)));
  write_whole(folder / log::epoch_checkpoint_name, as_bytes(log::render_epoch_checkpoint(written.epochs)));
  write_whole(folder / log::partition_metadata_name, as_bytes(log::render_partition_metadata(metadata_topic_id)));
  finish_stage(config.log.metadata_dir, log::meta_properties_name, work_directory(config));
  // The node gets the identity of a voter only after it has the log.
  for (const fs::path& directory : config.log.log_dirs) {
    const bool has_log = directory == config.log.metadata_dir;
    if (!has_log && read_meta(directory)) {
      sync_path(directory);  // a command that was killed may have written the file
      continue;
    }
    const log::MetaProperties meta{1, plan.cluster_id, config.node.node_id,
                                   has_log ? plan.directory_id : DirectoryId{Prng(random_seed()).uuid()}};
    make_directories(directory);
    write_whole(directory / log::meta_properties_name, as_bytes(log::render_meta_properties(meta)));
  }
  // The broker of a combined node must start from the new log, also if its own copy is longer.
  if (config.has_broker) keep_broker_copy_aside(config.log.metadata_dir);
}

}  // namespace hayward::tools::recovery
