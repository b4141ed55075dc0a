// See watched_cluster.h.
#include "tools/commands/watch/watched_cluster.h"

#include "engine/core/image/walk_budget.h"
#include "tools/lib/base/time_text.h"
#include "tools/lib/log_copy/backup_source.h"
#include "tools/lib/log_copy/log_report.h"
#include "tools/server/process/build_name.h"

namespace hayward::tools::watch {
namespace {

constexpr std::uint64_t most_differences = 1000;
// The next part of an operation follows at once. Without any new record for so long, it has ended.
constexpr std::int64_t idle_ns = ms_to_ns(2000);

const core::FileSettings unknown_file;

}  // namespace

WatchedCluster::WatchedCluster() : log_(make_log(Offset{0})) { decisions_.most_listed = most_differences; }

std::unique_ptr<JudgedLog> WatchedCluster::make_log(Offset start) {
  const auto before = [this](const recovery::Metadata& metadata, const BatchHeader& header, const BatchRecord& record) {
    if (header.is_control()) return;
    // The limits for storms of events go by the times in the log, because old records arrive all at once.
    event_log_.prepare(MonoTime{ms_to_ns(std::clamp<std::int64_t>(header.max_timestamp_ms, 0, INT64_MAX >> 21))},
                       core::LogLevel::info);
    record_watch_.emplace(core::events::Scene{event_log_, metadata.image, topic_rules_, unknown_file, nullptr},
                          record.value.value_or(Bytes{}), record.offset, elections_);
  };
  auto log = std::make_unique<JudgedLog>(
      "the leader's log", start, decisions_,
      JudgedLog::Hooks{before,
                       [this](core::Image& image, Bytes, Offset offset, std::int64_t time_ms) {
                         after_record(image, {offset, time_ms});
                       },
                       [this](const BatchHeader& header) { after_batch(header); }});
  log->metadata.elections = &elections_;
  return log;
}

void WatchedCluster::after_record(core::Image& image, Stamp at) {
  record_watch_->replayed(elections_);
  for (const NodeId id : image.take_changed_brokers()) {
    if (follows_brokers_)
      ports_.with_ledger([&](CrashLedger& ledger) {
        ledger.follow(image.cluster(), id, at, !log_->author().may_be_hayward, arrival_);
      });
  }
}

void WatchedCluster::after_batch(const BatchHeader& header) {
  for (core::events::Line& line : event_log_.take_committed(header.max_timestamp_ms)) {
    events_.add({line.wall_ms.value_or(header.max_timestamp_ms),
                 line.level == core::LogLevel::info ? "info" : "warning", std::move(line.text), line.subject,
                 line.kind});
  }
}

bool WatchedCluster::is_continued_by(const core::Image& later) {
  const std::scoped_lock lock(mutex_);
  return recovery::why_no_successor(image(), later).empty();
}

void WatchedCluster::use_log(std::unique_ptr<JudgedLog> log, std::int64_t missed) {
  const std::scoped_lock lock(mutex_);
  log_->finish();
  std::swap(log_, log);
  log_->metadata.image.take_changed_brokers();
  follows_brokers_ = false;
  decisions_.missed_records += missed;
}

void WatchedCluster::add(Bytes batches) {
  const Time now = time_now();
  const std::scoped_lock lock(mutex_);
  arrival_ = now;
  while (const auto header = parse_batch_header(batches)) {
    log_->add(*header, batches.first(header->size()));
    batches = batches.subspan(header->size());
  }
}

// Older records name addresses that may belong to others by now, so no port is tried before the log is current.
void WatchedCluster::note_current(Epoch epoch) {
  const std::scoped_lock lock(mutex_);
  const Time now = time_now();
  if (!current_at_ || now.mono - arrival_.mono > idle_ns) log_->finish();
  current_at_ = now;
  trouble_.clear();
  ports_.with_ledger([&](CrashLedger& ledger) {
    if (!std::exchange(follows_brokers_, true)) ledger.follow_all(image().cluster(), now);
    ledger.note_current(epoch, now.mono);
  });
}

void WatchedCluster::note_quorum(QuorumView view) {
  const std::scoped_lock lock(mutex_);
  if (view.cluster_id.empty() && view_) view.cluster_id = view_->cluster_id;
  view_ = std::move(view);
}

void WatchedCluster::note_trouble(std::string line) {
  const std::scoped_lock lock(mutex_);
  trouble_ = std::move(line);
}

bool WatchedCluster::has_caught_up() {
  const std::scoped_lock lock(mutex_);
  return current_at_.has_value();
}

Findings WatchedCluster::findings(bool is_final) {
  const std::scoped_lock lock(mutex_);
  if (is_final) log_->finish();
  const MonoTime now = time_now().mono;
  Findings findings{view_ ? view_->cluster_id : "", decisions_,
                    ports_.with_ledger([&](CrashLedger& ledger) { return ledger.crashes(now); })};
  // The search for the next leader can take a while, so this does not wait for its result.
  if (current_at_ && now - current_at_->mono > stuck_after_ns) {
    findings.trouble = "the command has had no records from a leader since " +
                       recovery::utc_text(current_at_->wall_ms) + (trouble_.empty() ? "" : ": " + trouble_);
  }
  return findings;
}

Snapshot WatchedCluster::snapshot(const Findings& findings) {
  const std::scoped_lock lock(mutex_);
  Snapshot snapshot{{}, view_};
  core::Report& report = snapshot.report;
  Arena& arena = *report.arena;
  report.at = time_now();
  report.node_id = no_node;
  report.version = build_name();
  report.uptime_ms = report.at.wall_ms - started_.wall_ms;
  if (view_) recovery::add_quorum_view(*view_, report);
  core::add_metadata(image(), topic_rules_, unknown_file, report);
  report.knows_metadata = current_at_.has_value();
  for (const BrokerPort& port : findings.crashes->unreachable)
    report.unwatched_brokers.push_back(arena, {port.broker, arena.copy(port.address), 0});
  if (!findings.trouble.empty()) {
    report.leader_id = no_node;
    report.problems.push_back(arena, arena.copy(findings.trouble));
  }
  return snapshot;
}

std::vector<LogEvent> WatchedCluster::events() {
  const std::scoped_lock lock(mutex_);
  return events_.all();
}

void WatchedCluster::complete(core::Survey& survey) {
  const std::scoped_lock lock(mutex_);
  for (core::WalkBudget unlimited(SIZE_MAX); !survey.advance(image(), unlimited);) {
  }
}

}  // namespace hayward::tools::watch
