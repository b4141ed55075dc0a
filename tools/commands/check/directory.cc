// Recovers and replays the log directory of a node in memory, with the code of a real start, while its controller may
// be writing to it.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/counted.h"
#include "engine/core/kafka_3.h"
#include "engine/core/node/node.h"
#include "log/io/files.h"
#include "log/io/names.h"
#include "log/log.h"
#include "schemas/batch/batch_reader.h"
#include "tools/commands/check/check.h"
#include "tools/commands/check/dry_run_port.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/client/peer.h"
#include "tools/lib/log_copy/broker_copy.h"
#include "tools/lib/log_copy/copy.h"
#include "tools/server/run/directories.h"
#include "tools/server/run/log_doubts.h"
#include "tools/server/run/server.h"

namespace hayward::tools::check {
namespace {

namespace fs = std::filesystem;

// The running controller can delete or truncate a file while it is read. Real damage is there every time.
constexpr int read_attempts = 3;
// How many ACLs, configs or quotas are named that Hayward does not obey for the same reason.
constexpr std::size_t subjects_per_reason = 100;

// Ends the rehearsal after an error of the log.
template <class T>
void require(const log::Result<T>& result, const config::LogSettings& settings) {
  if (result) return;
  const log::LogError& error = result.error();
  struct stat status{};
  if (!error.found.contains("(EACCES)") || ::stat(error.path.c_str(), &status) != 0 || status.st_uid == ::geteuid())
    refuse("{}", error.to_line());
  // Another owner would take the directory away from the controller that runs.
  if (const RunningController running = find_running_controller(settings.metadata_dir);
      running.exists && !running.process)
    refuse("{}: {}. It belongs to user {}. Run this as the user of the controller that runs now, or as root",
           error.path, error.found, status.st_uid);
  refuse(
      "{}: {}. It belongs to user {}. Run this as the controller's user, or, if that is user {}, run as root: "
      "chown -R {}:{} {}",
      error.path, error.found, status.st_uid, ::geteuid(), ::geteuid(), ::getegid(), settings.metadata_dir.string());
}

// Loads the log into a controller, whose first effects are not carried out.
void rehearse_start(const core::NodeConfig& config, log::Log& log, const ring::Port& port,
                    const config::LogSettings& settings) {
  core::Node node(config, log.state());
  require(log.replay_now([&](Bytes batch) { return node.load_snapshot(batch); },
                         [&](Bytes batch) { return node.load_batch(batch); }),
          settings);
  core::Effects effects;
  node.start({{port.now_ns()}, port.wall_ms()}, effects);
  for (const core::Effect& effect : effects)
    if (const auto* failure = std::get_if<core::Fail>(&effect)) refuse("{}", failure->reason);
}

// A controller replays the records after the snapshot only when it learns that they are committed. This replays all.
void replay_all_records(log::Log& log, const config::LogSettings& settings, recovery::Metadata& metadata,
                        LogDoubts& doubts) {
  const fs::path folder = settings.metadata_dir / log::partition_directory_name;
  const Offset start = log.state().snapshots.empty() ? Offset{0} : log.state().snapshots.back().id.end;
  const auto load_from = [&](core::ReplaySource source) {
    return [&, source](Bytes batch) -> std::expected<void, std::string> {
      const BatchHeader header = *parse_batch_header(batch);
      doubts.load_batch(batch);
      try {
        metadata.add(folder, start, source, header, batch);
      } catch (const Stop& stop) {  // no exception may pass through the log's coroutines
        return std::unexpected(stop.what());
      }
      return {};
    };
  };
  const auto loaded = log.replay_now(load_from(core::ReplaySource::snapshot), load_from(core::ReplaySource::log));
  if (!loaded && loaded.error().kind == log::LogError::Kind::record) refuse("{}", loaded.error().found);
  require(loaded, settings);
}

// After its start, a controller replaces its small files at each election, writes snapshots, and deletes old files.
void rehearse_later_writes(DryRunPort& port, const core::LogState& state, const config::LogSettings& settings,
                           Findings& findings) {
  const fs::path folder = settings.metadata_dir / log::partition_directory_name;
  for (const auto name : {log::quorum_state_name, log::quorum_state_copy_name, log::epoch_checkpoint_name})
    require(log::wait(port, log::replace_file(port, folder, std::string(name), Buffer(1))), settings);
  const std::int64_t wanted = settings.segment_bytes + (state.snapshots.empty() ? 0 : state.snapshots.back().size);
  if (port.free_bytes() < wanted) {
    findings.note("directory", fmt::format("only {} free, and the next segment and snapshot can take {}. Hayward stops "
                                           "when the disk is full, so free some space",
                                           counted(port.free_bytes(), "byte is", "bytes are"), wanted));
  }
  int ignored = 0;
  for (const std::string& name : port.list_directory(folder.c_str(), ignored)) {
    if (log::parse_segment_file_name(name, log::log_suffix) || log::parse_snapshot_file_name(name))
      require(log::wait(port, log::remove_file(port, folder / name)), settings);
  }
}

// The other voters tell their releases themselves, and their registrations may be left over.
void check_releases(NodeId self, const core::Cluster& cluster, Findings& findings) {
  const auto check = [&](const char* role, const auto& node) {
    const std::int16_t level = core::highest_level_of(node);
    if (level == 0 || level >= core::kafka_3_9.level) return;
    findings.problem(exit_refused, "metadata",
                     fmt::format("{} {}: expected Kafka 3.9 or later, found {}; upgrade it first", role, node.id.value,
                                 release_with_level(level)));
  };
  if (const auto* own = cluster.controller(self)) check("controller", *own);
  for (const auto& [id, broker] : cluster.brokers()) {
    if (!broker.fenced) check("broker", broker);
  }
}

// A power cut can shorten the broker's copy too, so the replicas are a second witness. But only under Hayward can a
// broker get ahead of its voter.
bool has_replica_ahead(const config::LogSettings& settings, const core::Image& image) {
  const bool has_run_hayward = fs::exists(settings.metadata_dir / log::combined_directory_name) ||
                               fs::exists(settings.metadata_dir / log::own_lock_name);
  return has_run_hayward && recovery::find_unknown_replica(settings.log_dirs, image);
}

// Takes the steps of a start in their order. Returns the end of the log.
Offset replay(const config::ServerConfig& settings, std::optional<int> brokers_ms, Stored& stored, Findings& findings) {
  const auto identity = read_identity(settings.log, settings.node.node_id);
  if (!identity) refuse("{}", identity.error());
  const auto bootstrap = read_bootstrap_records(settings.log);
  if (!bootstrap) refuse("{}", bootstrap.error());
  core::NodeConfig config = settings.node;
  config.cluster_id = stored.cluster_id = identity->cluster_id;
  config.directory_id = stored.directory_id = identity->directory_id;
  config.bootstrap_records = *bootstrap;
  const fs::path folder = settings.log.metadata_dir / log::partition_directory_name;
  const bool was_running = settings.has_broker && find_running_controller(settings.log.metadata_dir).exists;
  DryRunPort port(fs::exists(folder) ? folder : settings.log.metadata_dir);
  const auto opened = log::Log::open(port, log_options(settings.log, false));
  require(opened, settings.log);
  log::Log& log = **opened;
  for (const std::string& note : log.notes())
    findings.note("directory", "nothing was changed, but a start would say: " + note);
  // The copy of a broker that has run in between has grown since the voter's log was read.
  const bool has_stopped_broker =
      settings.has_broker && !was_running && !find_running_controller(settings.log.metadata_dir).exists;
  const bool is_copy_ahead =
      has_stopped_broker && recovery::check_broker_copy(settings.log.metadata_dir, config, log.state());
  rehearse_start(config, log, port, settings.log);
  require(store_directory_ids(port, *identity), settings.log);
  recovery::Metadata metadata;
  LogDoubts doubts(settings, [&](bool severe, const std::string& line) {
    if (severe) findings.problem(exit_refused, "metadata", line);
    else findings.note("metadata", line);
  });
  replay_all_records(log, settings.log, metadata, doubts);
  doubts.loaded(subjects_per_reason);
  if (is_copy_ahead || (has_stopped_broker && has_replica_ahead(settings.log, metadata.image)))
    findings.problem(exit_refused, "directory",
                     "the voter is behind its broker, or a topic was deleted just before the stop. Start this node "
                     "with Hayward, because under Java's controller, the broker could rename its newest replicas to "
                     "*-stray");
  // The only voter has nobody to fetch from, and its operator has accepted the loss.
  if (log.state().refetch_to > log.state().end && std::max(metadata.voters.size(), config.static_voters.size()) > 1)
    findings.problem(exit_refused, "directory",
                     "this node has not yet fetched the records that it has lost. Let it run with Hayward until it "
                     "has caught up, because Java's controller would vote without them");
  stored.voters = metadata.voters;
  if (const auto conflict = settings.has_broker ? find_alias_conflict(config, metadata.image) : std::nullopt)
    findings.problem(exit_refused, "metadata", *conflict);
  check_releases(config.node_id, metadata.image.cluster(), findings);
  const auto& own = metadata.image.configs().of(core::ConfigResourceType::broker, std::to_string(config.node_id.value));
  stored.node_settings = Properties(own.begin(), own.end());
  // The log cannot be replayed after this.
  rehearse_later_writes(port, log.state(), settings.log, findings);
  check_brokers(config, metadata.image, brokers_ms, findings);
  return log.state().end;
}

}  // namespace

Stored check_directory(const config::ServerConfig& settings, std::optional<int> brokers_ms, Findings& findings) {
  Stored stored;
  std::string failure;
  for (int attempt = 0; attempt < read_attempts; ++attempt) {
    try {
      Findings extended = findings;  // an attempt that fails must leave no findings
      const Offset end = replay(settings, brokers_ms, stored, extended);
      stored.is_replayed = true;
      findings = std::move(extended);
      findings.ok("directory", fmt::format("replayed {} of cluster {} up to offset {}",
                                           settings.log.metadata_dir.string(), stored.cluster_id, end.value));
      return stored;
    } catch (const std::runtime_error& error) {  // Stop, or an error of std::filesystem
      failure = error.what();
    }
  }
  findings.problem(exit_refused, "directory", failure);
  return stored;
}

}  // namespace hayward::tools::check
