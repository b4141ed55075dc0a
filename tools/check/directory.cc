// See directory.h.
#include "tools/check/directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "engine/core/node/node.h"
#include "log/formats/lost_data.h"
#include "log/formats/quorum_state.h"
#include "log/io/names.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/records/frame.h"
#include "schemas/records/zk_migration_state_record.h"
#include "tools/check/rules.h"
#include "tools/inspect/file_bytes.h"
#include "tools/recovery/copy.h"
#include "tools/recovery/stop.h"
#include "tools/server/run/directories.h"

namespace hayward::tools::check {
namespace {

namespace fs = std::filesystem;
using recovery::refuse;

// The running controller can delete or truncate a file while it is read. Real damage is there every time.
constexpr int read_attempts = 3;

// Visits the batches in the first `size` bytes, which read_log() has found intact.
void visit_again(const fs::path& path, std::int64_t size, const recovery::BatchVisitor& visit) {
  auto file = FileBytes::open(path);
  if (!file) refuse("{}: cannot open: {}", path.string(), std::strerror(file.error()));
  for (std::int64_t position = 0; position < size;) {
    const auto header = parse_batch_header(file->at(position, batch_format::records_at));
    const Bytes batch = header ? file->at(position, header->size()) : Bytes{};
    if (!header || !check_batch(batch)) refuse("{} has changed while it was read", path.string());
    visit(*header, batch);
    position += static_cast<std::int64_t>(batch.size());
  }
}

// The image does not keep the state of a migration, because Kafka 4 has none.
void follow_migration(const BatchHeader& header, Bytes batch, bool& migrating) {
  constexpr std::int8_t never_begun = 0, finished = 3;
  if (header.is_control()) return;
  RecordIterator iterator(header, batch);
  while (const auto record = iterator.next()) {
    const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
    if (!frame || frame->type != records::RecordType::zk_migration_state) continue;
    Arena arena;
    if (const auto body = records::decode_body<records::ZkMigrationStateRecord>(*frame, arena))
      migrating = body->zk_migration_state != never_begun && body->zk_migration_state != finished;
  }
}

template <class T>
std::optional<T> read_small_file(const fs::path& path, log::Result<T> (*parse)(std::string_view, const std::string&)) {
  const auto text = recovery::read_whole(path);
  if (!text) return std::nullopt;
  auto parsed = parse(*text, path);
  if (!parsed) refuse("{}", parsed.error().to_line());
  return std::move(*parsed);
}

// The checksum of a batch does not cover its epoch.
void expect_epoch(const fs::path& path, const BatchHeader& header, Epoch epoch) {
  if (header.epoch == epoch) return;
  refuse("{} is damaged: expected epoch {} at offset {}, found {}", path.string(), epoch.value,
         header.base_offset.value, header.epoch.value);
}

core::LogState state_of(const recovery::Copy& copy) {
  core::LogState state;
  state.start = copy.segments.empty() ? copy.end : copy.segments.front().base;
  state.end = copy.end;
  state.epochs = copy.epochs;
  if (copy.snapshot) {
    const auto size = fs::file_size(copy.folder / log::snapshot_file_name(*copy.snapshot));
    state.snapshots.push_back({*copy.snapshot, static_cast<std::int64_t>(size)});
  }
  state.quorum_state = read_small_file(copy.folder / log::quorum_state_name, log::parse_quorum_state);
  if (!state.quorum_state)
    state.quorum_state = read_small_file(copy.folder / log::quorum_state_copy_name, log::parse_quorum_state);
  state.refetch_to = read_small_file(copy.folder / log::lost_data_name, log::parse_lost_data).value_or(Offset{0});
  const fs::path path = copy.folder / log::partition_metadata_name;
  if (recovery::read_whole(path) != "" &&
      read_small_file(path, log::parse_partition_metadata).value_or(metadata_topic_id) != metadata_topic_id)
    refuse("{}: expected the topic id of a metadata log, found another", path.string());
  return state;
}

// Loads the log into a controller that is never started.
void rehearse_start(const core::NodeConfig& config, const recovery::Copy& copy) {
  const core::LogState state = state_of(copy);
  core::Node node(config, state);
  bool migrating = false;
  for (const core::SnapshotInfo& snapshot : state.snapshots) {
    const fs::path path = copy.folder / log::snapshot_file_name(snapshot.id);
    visit_again(path, snapshot.size, [&](const BatchHeader& header, Bytes batch) {
      if (snapshot.id.end > Offset{0}) expect_epoch(path, header, snapshot.id.epoch);
      follow_migration(header, batch, migrating);
      if (const auto loaded = node.load_snapshot(batch); !loaded) refuse("{}: {}", path.string(), loaded.error());
    });
  }
  for (const recovery::Segment& segment : copy.segments) {
    visit_again(segment.path, segment.size, [&](const BatchHeader& header, Bytes batch) {
      if (header.base_offset < copy.snapshot_end()) return;
      follow_migration(header, batch, migrating);
      if (const auto loaded = node.load_batch(batch); !loaded) refuse("{}: {}", segment.path.string(), loaded.error());
    });
  }
  if (migrating) refuse("{}: {}", copy.folder.string(), unfinished_migration);
  if (const auto reason = node.why_not_startable()) refuse("{}", *reason);
}

// Returns the end of the log.
Offset replay(const config::ServerConfig& settings, Stored& stored, Findings& findings) {
  const auto identity = read_identity(settings.log, settings.node.node_id);
  if (!identity) refuse("{}", identity.error());
  const auto bootstrap = read_bootstrap_records(settings.log);
  if (!bootstrap) refuse("{}", bootstrap.error());
  core::NodeConfig config = settings.node;
  config.cluster_id = stored.cluster_id = identity->cluster_id;
  config.directory_id = identity->directory_id;
  config.bootstrap_records = *bootstrap;
  const recovery::Copy copy = recovery::read_log(settings.log.metadata_dir / log::partition_directory_name);
  rehearse_start(config, copy);
  // A controller replays the records after the snapshot only when it learns that they are committed.
  const recovery::Metadata metadata(copy);
  stored.voters = metadata.voters;
  const auto& own = metadata.image.configs().of(core::ConfigResourceType::broker, std::to_string(config.node_id.value));
  stored.node_settings = Properties(own.begin(), own.end());
  check_rules(settings, copy, findings);
  return copy.end;
}

void check_permissions(const fs::path& directory, Findings& findings) {
  const fs::path folder = directory / log::partition_directory_name;
  std::vector<fs::path> written{directory, directory / ".lock", folder};
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error))
    if (at->path().extension() == ".log") written.push_back(at->path());
  for (const fs::path& path : written) {
    const int reason = ::access(path.c_str(), W_OK) == 0 ? 0 : errno;
    if (reason == 0 || reason == ENOENT) continue;
    return findings.problem(
        exit_refused, "directory",
        fmt::format("{}: cannot write: {}; run this as the controller's user", path.string(), std::strerror(reason)));
  }
  struct stat status{};
  if (::stat(folder.c_str(), &status) != 0 || status.st_uid == ::geteuid()) return;
  findings.note("directory",
                fmt::format("it belongs to user {}, and this is user {}. Run Hayward as the owner, or Java "
                            "may not be able to use the new files",
                            status.st_uid, ::geteuid()));
}

}  // namespace

Stored check_directory(const config::ServerConfig& settings, Findings& findings) {
  check_permissions(settings.log.metadata_dir, findings);
  Stored stored;
  std::string failure;
  for (int attempt = 0; attempt < read_attempts; ++attempt) {
    try {
      const Offset end = replay(settings, stored, findings);
      findings.ok("directory", fmt::format("replayed {} of cluster {} up to offset {}",
                                           settings.log.metadata_dir.string(), stored.cluster_id, end.value));
      return stored;
    } catch (const std::runtime_error& error) {  // recovery::Stop, or an error of std::filesystem
      failure = error.what();
    }
  }
  findings.problem(exit_refused, "directory", failure);
  return stored;
}

}  // namespace hayward::tools::check
