// See backup.h.
#include "tools/lib/log_copy/backup.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <memory>
#include <mutex>
#include <thread>

#include "engine/base/json.h"
#include "engine/host/ring/wall_clock.h"
#include "log/io/batch_check.h"
#include "log/io/names.h"
#include "net/inbound/listener.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/runtime/assert.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/client/lost_metadata.h"
#include "tools/lib/client/quorum.h"
#include "tools/lib/log_copy/backup_directory.h"
#include "tools/lib/log_copy/backup_source.h"
#include "tools/lib/log_copy/copy.h"
#include "tools/lib/log_copy/log_fetcher.h"
#include "tools/server/monitor/disk_space.h"
#include "tools/server/monitor/http_server.h"
#include "tools/server/monitor/labelled_metrics.h"
#include "tools/server/monitor/metrics_text.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools::recovery {
namespace {

using Clock = std::chrono::steady_clock;

std::atomic<bool> stop_requested{false};
std::atomic<bool> is_writing{false};

// A search for the leader, or a request to one that hangs, can take longer than a service manager waits.
void request_stop(int) {
  if (!is_writing) ::_exit(exit_ok);
  stop_requested = true;
}

// A problem that another attempt or another leader can solve.
[[noreturn]] void unavailable(const std::string& line) { throw Stop(exit_unavailable, line); }

// The metrics of `hayward backup --follow`.
// Owner: the backup. The main thread sets the numbers, and the thread of the HTTP server reads them.
class BackupMetrics {
 public:
  // `stored` is what the directory has at the start. Throws if the address cannot be used; see stop.h.
  BackupMetrics(const HttpSettings& settings, const fs::path& directory, const Copy& stored, std::string cluster_id);

  // Call this only for a leader that continues the backup's history. `committed` is what it has just reported.
  void update(Offset end, Offset committed);
  // A new backup learns its cluster from the first leader.
  void set_cluster_id(std::string id);

 private:
  HttpResponse get(std::string_view path);

  DiskSpace disk_;
  std::mutex mutex_;
  std::string cluster_id_;  // empty: not known yet
  Offset end_, committed_;
  std::chrono::steady_clock::time_point current_at_;
  std::unique_ptr<HttpServer> server_;  // destroyed first, because its thread uses the other members
};

BackupMetrics::BackupMetrics(const HttpSettings& settings, const fs::path& directory, const Copy& stored,
                             std::string cluster_id)
    : disk_(directory),
      cluster_id_(std::move(cluster_id)),
      end_(stored.end),
      committed_(stored.end),
      current_at_(std::chrono::steady_clock::now()) {
  // A restart must not make an old backup look current. It was current when its last record was written.
  if (stored.time_ms > 0)
    current_at_ -= std::chrono::milliseconds(std::max<std::int64_t>(ring::system_wall_ms() - stored.time_ms, 0));
  const net::ListenerSpec spec{.name = "--http-listener", .host = settings.host, .port = settings.port};
  const auto listeners = net::open_listeners({&spec, 1});
  if (!listeners) throw Stop(exit_unavailable, listeners.error());
  auto server = HttpServer::start(listeners->front().fd,
                                  {.get = [this](std::string_view path) { return get(path); }, .tick = [] {}});
  if (!server) throw Stop(exit_unavailable, server.error());
  server_ = std::move(*server);
}

void BackupMetrics::update(Offset end, Offset committed) {
  const std::scoped_lock lock(mutex_);
  end_ = end;
  if (committed > Offset{0}) committed_ = committed;
  if (end == committed) current_at_ = std::chrono::steady_clock::now();
}

void BackupMetrics::set_cluster_id(std::string id) {
  const std::scoped_lock lock(mutex_);
  cluster_id_ = std::move(id);
}

HttpResponse BackupMetrics::get(std::string_view path) {
  if (path != "/metrics") return {.status = 404, .body = "not found; there is: /metrics\n"};
  const std::scoped_lock lock(mutex_);
  MetricsText text;
  text.gauge("hayward_backup_end_offset", "The offset at which the backup ends", end_.value);
  text.gauge("hayward_backup_lag_records", "Committed records that the backup lacks, as of a leader's last answer",
             std::max<std::int64_t>(committed_.value - end_.value, 0));
  text.gauge("hayward_backup_lag_seconds", "Time since the backup was last known to have all committed records",
             std::chrono::duration<double>(std::chrono::steady_clock::now() - current_at_).count());
  add_build_info(text);
  add_cluster_id(cluster_id_, text);
  disk_.add_metrics(text);
  return {200, metrics_content_type, text.take()};
}

class Backup {
 public:
  explicit Backup(const BackupOptions& options)
      : options_(options),
        quorum_(options.search),
        search_(quorum_.known()),
        files_(options.directory, options.is_temporary),
        directory_(files_.path()),
        copy_(files_.copy()),
        fetcher_(copy_, directory_.string() + ": ", "Keep this backup, and use another directory for a new one"),
        cluster_id_(fetcher_.cluster_id) {
    cluster_id_ = files_.cluster_id();
  }

  void run() {
    if (!options_.cluster_id.empty()) check_cluster(options_.cluster_id);
    if (options_.http) metrics_.emplace(*options_.http, directory_, copy_, cluster_id_.value_or(""));
    progress_at_ = Clock::now();
    std::string last_problem;
    while (!stop_requested) {
      try {
        copy_from_leader();
        return;
      } catch (const Stop& stop) {
        is_writing = false;
        if (stop.exit_code != exit_unavailable || (!never_gives_up() && (refused_ || overdue()))) throw;
        const bool lasts = never_gives_up() && last_problem == stop.what();
        if (std::exchange(current_, false) || last_problem != stop.what())
          report_error(0, std::string("trying again: ") + stop.what());
        last_problem = stop.what();
        std::this_thread::sleep_for(std::chrono::milliseconds(lasts ? 500 : 100));
      }
    }
  }

 private:
  bool never_gives_up() const { return options_.follow && (files_.is_prepared() || options_.patient); }
  bool overdue() const { return Clock::now() - progress_at_ >= std::chrono::milliseconds(search_.timeout_ms); }

  [[noreturn]] void not_connected(const ClientError& error) {
    refused_ = error.is_refusal;
    unavailable(error.line);
  }

  void check_cluster(const std::string& id) {
    if (!cluster_id_) cluster_id_ = id;
    if (id != cluster_id_)
      refuse("{}: expected the cluster id {}, found {}", directory_.string(), shown_cluster_id(*cluster_id_),
             shown_cluster_id(id));
  }

  Leader find_source() {
    auto leader = quorum_.search();
    if (!leader) not_connected(leader.error());
    const QuorumView& view = leader->view;
    if (leader->told_cluster_id) check_cluster(view.cluster_id);
    if (!cluster_id_ && options_.has_cluster_id) cluster_id_ = options_.cluster_id;
    if (!cluster_id_) unavailable("the leader did not tell its cluster id. Add --cluster-id");
    if (metrics_) metrics_->set_cluster_id(*cluster_id_);
    if (view.high_watermark <= 0) unavailable("the leader has not committed anything yet");
    if (!options_.heed_alarms) return std::move(*leader);
    BackupSource source = choose_source(search_, std::move(*leader));
    for (const std::string& alarm : source.alarms) {
      if (is_about_few_brokers(alarm)) continue;
      // A service waits, because a recovery ends the alarm.
      throw Stop(never_gives_up() ? exit_unavailable : exit_refused,
                 "nothing is copied, because the leader's log may be the wrong one. The controllers show " + alarm +
                     ". To copy a log anyway, name only its leader, use a new directory, and add --ignore-alarms");
    }
    return std::move(source.leader);
  }

  void copy_from_leader() {
    const Leader leader = find_source();
    const QuorumView& view = leader.view;
    auto client = fetcher_.connect(leader, search_);
    if (!client) not_connected(client.error());
    warn_of_lost_metadata(leader);
    if (!options_.json && !options_.quiet)
      terminal::print("Cluster {}, leader {}: bring {} from offset {} to {}.\n", shown_cluster_id(*cluster_id_),
                      view.leader.value, directory_.string(), copy_.end.value, view.high_watermark);
    if (options_.dry_run) return report(false, view.high_watermark);
    if (!files_.is_prepared()) prepare_directory();
    if (metrics_) metrics_->update(copy_.end, Offset{view.high_watermark});
    while (copy_.end.value < view.high_watermark) {
      if (stop_requested) return;
      if (!step(*client) && overdue()) unavailable("the leader sends no committed records");
      show_progress("fetching the offsets of", directory_, copy_.end.value,
                    std::max(copy_.end.value, view.high_watermark));
    }
    if (!options_.is_temporary && !std::exchange(checked_, true)) {
      const Metadata replayed(read_log(copy_.folder));  // refuses a backup on which no controller could start
    }
    if (options_.older_records.are_missing_in(copy_)) try_older_records(*client);
    report(true, copy_.end.value);
    current_ = true;
    while (options_.follow && !stop_requested) step(*client);
  }

  // For the alarms that do not stop the copy: an alarm can be false, and a copy of the wrong history helps to compare.
  void warn_of_lost_metadata(const Leader& leader) {
    LeaderSearchOptions only_leader = search_;
    only_leader.probe = false;
    for (const std::string& alarm : find_lost_metadata(only_leader, &leader))
      if (std::exchange(last_alarm_, alarm) != alarm)
        report_error(0, "warning: the leader's log may be the wrong one. It reports " + alarm);
  }

  void report(bool done, std::int64_t end) const {
    if (options_.quiet) return;
    Json json;
    json.begin_object()
        .key("done")
        .value(done)
        .key("cluster_id")
        .value(*cluster_id_)
        .key("end_offset")
        .value(end)
        .end_object();
    if (options_.json) std::puts(json.text().c_str());
    else if (done) terminal::print("The backup is complete up to offset {}.\n", end);
    else terminal::print("This was a dry run. Nothing was changed.\n");
    std::fflush(stdout);
  }

  void prepare_directory() {
    is_writing = true;
    files_.prepare(*cluster_id_);
    is_writing = false;
  }

  // Returns whether the backup has grown.
  bool step(Client& client) {
    const Fetched fetched = fetcher_.fetch(client, copy_.end, copy_.epoch);
    is_writing = true;
    const bool has_grown = store(client, fetched);
    is_writing = false;
    if (metrics_) metrics_->update(copy_.end, fetched.high_watermark);
    return has_grown;
  }

  // The leader's log begins after the backup, so no batch can be compared. But the metadata itself can be.
  void check_successor(const fs::path& staged) const {
    if (copy_.end == Offset{0}) return;
    const std::string reason = why_no_successor(Metadata(copy_).image, Metadata(read_log(staged)).image);
    if (reason.empty()) return;
    fs::remove_all(directory_ / stage_name);
    refuse(
        "{}: expected a leader that continues the backup, found different histories: its snapshot has {}. The quorum "
        "may have lost metadata. Keep this backup, and use another directory for a new one",
        directory_.string(), reason);
  }

  bool store(Client& client, const Fetched& fetched) {
    if (const auto id = fetcher_.newer_snapshot(fetched)) {
      const fs::path staged = begin_stage(directory_);
      download(client, *id, staged);
      check_successor(staged);
      if (copy_.end > Offset{0})
        report_error(0, "the leader's log begins after the backup. The old backup is kept in " +
                            place_for_old_log(directory_).string());
      files_.use_stage();
    } else if (!append_committed(fetched)) {
      return false;
    } else if (copy_.segments.back().size >= options_.segment_bytes) {
      trim(client);
    }
    progress_at_ = Clock::now();
    return true;
  }

  bool append_committed(const Fetched& fetched) {
    const auto [bytes, last] = fetcher_.committed_batches(fetched);
    if (!last) return false;
    files_.append(bytes, *last, options_.segment_bytes);
    HAYWARD_ASSERT(copy_.end <= fetched.high_watermark, "a backup has only committed records");
    return true;
  }

  void download(Client& client, core::SnapshotId id, const fs::path& folder) {
    const fs::path path = folder / "snapshot.part";
    File file(path, O_WRONLY | O_CREAT | O_TRUNC);
    fetcher_.download(client, id, path, [&](Bytes bytes) { file.write(bytes); });
    file.sync();
    check_snapshot_file(path);
    rename_durably(path, folder / log::snapshot_file_name(id));
  }

  // Replaces old segments by the leader's newest snapshot, which a fetch at offset 0 names.
  void trim(Client& client) {
    const auto id = offered_snapshot(fetcher_.fetch(client, Offset{0}, Epoch{0}));
    if (!id || id->end <= copy_.snapshot_end() || id->end > copy_.end) return;
    download(client, *id, copy_.folder);
    files_.drop_before(*id);
  }

  // The copy is complete without the older records, so a failure only makes its history shorter.
  void try_older_records(Client& client) {
    try {
      const auto peer = client.peer();
      const auto read = [&](const std::string& file, std::int64_t at) {
        return fetcher_.read_history(client, file, at);
      };
      if (peer && peer->implementation() == Implementation::hayward)
        download_older_files(copy_, options_.older_records, read);
      else add_older_records(client);
    } catch (const Stop& stop) {
      report_error(0, std::string("the records before the newest snapshot are left out: ") + stop.what());
    }
    for (const char* unfinished : {"snapshot.part", "older.part"}) fs::remove(copy_.folder / unfinished);
  }

  // A fetch at offset 0 names the newest snapshot, although the leader may still have older records. A fetch with the
  // leader's own epoch gets them at any offset except the first. That offset needs the epoch of the oldest snapshot,
  // which is nearly always the epoch of the next record. Offset 0 is left out; it is a change of the leader.
  void add_older_records(Client& client) {
    const Offset start = fetcher_.fetch(client, Offset{0}, Epoch{0}).log_start_offset;
    const Offset until = copy_.first_offset();
    if (start < Offset{0} || start.value >= until.value - 1) return;
    const auto batches_at = [&](Offset offset, Epoch epoch) {
      const Bytes bytes = fetcher_.fetch(client, offset, epoch).records.value_or(Bytes{});
      if (!check_batch(bytes)) unavailable(fmt::format("the leader did not send offset {}", offset.value));
      return bytes;
    };
    Bytes bytes = batches_at(Offset{start.value + 1}, fetcher_.leader_epoch());
    if (start > Offset{0}) {
      const core::SnapshotId oldest{start, check_batch(bytes)->epoch};
      download(client, oldest, copy_.folder);
      bytes = batches_at(start, oldest.epoch);
    }
    const Offset base = check_batch(bytes)->base_offset;
    const fs::path path = copy_.folder / "older.part";
    File file(path, O_WRONLY | O_CREAT | O_TRUNC);
    std::int64_t size = 0;
    for (Offset next = base;; bytes = batches_at(next, fetcher_.leader_epoch())) {
      std::size_t used = 0;
      while (const auto header = check_batch(bytes.subspan(used))) {
        if (header->base_offset != next || next >= until) break;
        used += header->size();
        next = log::end_of(*header);
      }
      if (used == 0) unavailable(fmt::format("the leader did not send offset {}", next.value));
      size += static_cast<std::int64_t>(used);
      options_.older_records.check_size(size);
      file.write(bytes.first(used));
      if (next >= until) break;
      show_progress("fetching the older offsets of", directory_, next.value, until.value);
    }
    fs::rename(path, copy_.folder / log::segment_file_name(base, log::log_suffix));
  }

  const BackupOptions& options_;
  Quorum quorum_;
  const LeaderSearchOptions& search_;
  BackupDirectory files_;
  const fs::path& directory_;
  const Copy& copy_;
  LogFetcher fetcher_;
  std::optional<std::string>& cluster_id_;  // it is known once a leader was found
  std::string last_alarm_;
  std::optional<BackupMetrics> metrics_;
  Clock::time_point progress_at_;
  bool refused_ = false;  // TLS or the login has failed
  bool checked_ = false;  // the backup was read back once
  bool current_ = false;  // it has caught up with the present leader
};

}  // namespace

void back_up(const BackupOptions& options) {
  // This comes before the lock, whose refusal would advise to stop the node.
  if (fs::exists(fs::path(options.directory) / log::meta_properties_name))
    refuse(
        "{}: expected a backup or an empty directory, found the log directory of a node. Name the place for the copy",
        options.directory);
  ::umask(077);  // the log contains credentials
  if (options.follow)
    for (const int number : {SIGTERM, SIGINT}) std::signal(number, request_stop);
  Backup(options).run();
}

}  // namespace hayward::tools::recovery
