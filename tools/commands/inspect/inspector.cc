#include "tools/commands/inspect/inspector.h"

#include <cerrno>
#include <filesystem>

#include "log/formats/aside_name.h"
#include "log/formats/history_file.h"
#include "log/io/error.h"
#include "log/io/names.h"
#include "tools/lib/log_copy/copy.h"

namespace hayward::tools {
namespace {

namespace fs = std::filesystem;

bool path_exists(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error) || error;  // after an error, the attempt to read the file reports the cause
}

// Whether a process holds the lock of the log directory that contains this file or folder.
bool is_in_use(const fs::path& path) {
  std::error_code ignored;
  fs::path folder = fs::absolute(path, ignored);
  for (int level = 0; level < 3; ++level, folder = folder.parent_path())
    if (is_locked(folder / log::lock_name) || is_locked(folder / log::own_lock_name)) return true;
  return false;
}

// As for `recover`, the partition folder of a backup stands for the backup.
std::optional<fs::path> backup_at(const fs::path& path) {
  std::error_code ignored;
  const fs::path real = fs::weakly_canonical(path, ignored);
  const fs::path directory = real.filename() == log::partition_directory_name ? real.parent_path() : path;
  const bool is_backup =
      fs::exists(directory / backup_properties_name, ignored) && !path_exists(directory / log::meta_properties_name);
  return is_backup ? std::optional(directory) : std::nullopt;
}

// Returns an empty text if `recover` accepts this backup. A running backup can replace files while they are read, but
// real damage is there every time.
std::string why_recover_refuses(const fs::path& backup, bool live) {
  std::string reason;
  for (int attempts = live ? 3 : 1; attempts > 0; --attempts) {
    try {
      recovery::check_as_only_copy(backup);
      return "";
    } catch (const std::runtime_error& error) {  // Stop, or an error of std::filesystem
      reason = error.what();
    }
  }
  return reason;
}

Walk::Visit ignore_batches() {
  return [](const BatchHeader&, std::int64_t) {};
}

}  // namespace

std::expected<void, std::string> Inspector::inspect(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!fs::exists(status))
    return std::unexpected(path + ": expected a directory or a file, found " + (error ? error.message() : "none"));
  return fs::is_directory(status) ? directory(path) : file(path);
}

std::expected<void, std::string> Inspector::directory(const std::string& given) {
  fs::path path = fs::path(given).lexically_normal();
  if (!path.has_filename()) path = path.parent_path();  // the path ends with a slash
  if (std::error_code error; !fs::exists(path / log::meta_properties_name, error) && error) {
    return std::unexpected(given + ": cannot enter this directory: " + error.message() +
                           ". Run this command as the user of the controller");
  }
  if (const auto of_backup = backup_at(path)) {
    backup(*of_backup);
  } else if (path_exists(path / log::meta_properties_name) || path_exists(path / log::partition_directory_name)) {
    log_directory(path);
  } else if (path.filename() == log::partition_directory_name || path_exists(path / log::quorum_state_name)) {
    partition(path, is_in_use(path));
  } else {
    return std::unexpected(
        given + ": expected a log directory (with meta.properties) or a __cluster_metadata-0, found neither");
  }
  return {};
}

std::expected<void, std::string> Inspector::file(const std::string& path) {
  std::string name = fs::path(path).filename();
  if (const auto aside = log::parse_aside_name(name)) name = aside->original;
  if (const auto kept = log::parse_history_name(name)) name = kept->original_name();
  LogPosition log;
  if (name == log::meta_properties_name) inspect_meta_properties(printer_, path);
  else if (name == log::quorum_state_name || name == log::quorum_state_copy_name) inspect_quorum_state(printer_, path);
  else if (name == log::epoch_checkpoint_name) inspect_epoch_checkpoint(printer_, path);
  else if (name == log::partition_metadata_name) inspect_partition_metadata(printer_, path);
  else if (name == log::flush_mark_name) inspect_flush_mark(printer_, path, read_flush_mark(path), "");
  else if (name == log::lock_name || name == log::own_lock_name) inspect_lock(printer_, path);
  else if (name.ends_with(log::time_index_suffix)) inspect_time_index(printer_, path, true);
  else if (name.ends_with(log::index_suffix)) inspect_index(printer_, path, true);
  else if (name.ends_with(log::producer_snapshot_suffix)) inspect_producer_snapshot(printer_, path);
  else if (name.ends_with(log::checkpoint_suffix)) checkpoint_file(path, true, is_in_use(path));
  else if (name.ends_with(log::log_suffix))
    segment_file(path, log::parse_segment_file_name(name, log::log_suffix), log, true, is_in_use(path),
                 ignore_batches());
  else
    return std::unexpected(
        path + ": expected a file of a metadata log (*.log, *.checkpoint, *.index, *.timeindex, *.snapshot, " +
        "quorum-state, meta.properties ...), found " + name);
  return {};
}

// A backup exists for a recovery, so the code of `recover` gives the verdict. The files only add the details.
void Inspector::backup(const std::string& path) {
  const bool live = is_in_use(path);
  const std::string refusal = why_recover_refuses(path, live);
  const std::string metadata = log::join_path(path, log::partition_directory_name);
  printer_.set_harmless(refusal.empty());
  if (path_exists(metadata)) partition(metadata, live);
  printer_.set_harmless(false);
  if (!refusal.empty())
    printer_.fault({path, 0, "a backup that `hayward recover` accepts", "this refusal: " + refusal});
}

void Inspector::log_directory(const std::string& path) {
  const std::string meta = log::join_path(path, log::meta_properties_name);
  if (path_exists(meta)) inspect_meta_properties(printer_, meta);
  else printer_.fault({meta, 0, "meta.properties", "no such file (the directory is not formatted)"});
  const std::string bootstrap = log::join_path(path, log::bootstrap_checkpoint_name);
  const bool live = is_in_use(path);
  if (path_exists(bootstrap)) checkpoint_file(bootstrap, records_, live);
  const std::string lock = log::join_path(path, log::lock_name);
  if (path_exists(lock)) inspect_lock(printer_, lock);
  const std::string metadata = log::join_path(path, log::partition_directory_name);
  if (path_exists(metadata)) partition(metadata, live);
}

Walked Inspector::segment_file(const std::string& path, std::optional<Offset> base, LogPosition& log, bool show,
                               bool live, const Walk::Visit& visit) {
  printer_.begin_file(path, "segment");
  Facts facts;
  Walked walked;
  auto opened = FileBytes::open(path);
  if (opened) {
    if (base && !log.next) log.next = base;
    walked = Walk(printer_, selection_, show, live).file(*opened, path, log, visit);
    if (walked.batches > 0) facts.add("first_offset", walked.first.value);
    if (log.next) facts.add("end_offset", log.next->value);
    facts.add("batch_count", walked.batches).add("record_count", walked.records).add("bytes", opened->size());
    if (walked.batches > 0) facts.add("first_timestamp_ms", walked.first_ms).add("last_timestamp_ms", walked.last_ms);
  } else if (opened.error() == ENOENT) {
    facts.add("gone", true);
  } else {
    printer_.fault({path, 0, "a readable file", log::errno_text(opened.error())});
    ++walked.faults;  // the flush mark and the index cannot be compared with this segment
  }
  printer_.end_file(facts);
  return walked;
}

void Inspector::checkpoint_file(const std::string& path, bool show, bool live) {
  printer_.begin_file(path, "snapshot");
  Facts facts;
  auto opened = FileBytes::open(path);
  if (opened) {
    LogPosition log{Offset{0}, {}};
    const Walked walked = Walk(printer_, selection_, show, live).file(*opened, path, log, ignore_batches());
    if (walked.first_type != "SNAPSHOT_HEADER")
      printer_.fault(
          {path, 0, "SNAPSHOT_HEADER as the first record", walked.records == 0 ? "none" : walked.first_type});
    if (walked.last_type != "SNAPSHOT_FOOTER")
      printer_.fault({path, opened->size(), "SNAPSHOT_FOOTER as the last record",
                      walked.records == 0 ? "none" : walked.last_type});
    if (const auto id = log::parse_snapshot_file_name(fs::path(path).filename().string()))
      facts.add("end_offset", id->end.value).add("epoch", id->epoch.value);
    facts.add("batch_count", walked.batches).add("record_count", walked.records).add("bytes", opened->size());
    if (walked.batches > 0) facts.add("written_ms", walked.last_ms);
  } else if (opened.error() == ENOENT) {
    facts.add("gone", true);
  } else {
    printer_.fault({path, 0, "a readable file", log::errno_text(opened.error())});
  }
  printer_.end_file(facts);
}

}  // namespace hayward::tools
