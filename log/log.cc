#include "log/log.h"

#include <utility>

#include "log/recovery/recovery.h"
#include "log/recovery/replay.h"
#include "log/store/appender.h"
#include "log/store/aside_expiry.h"
#include "log/store/context.h"
#include "log/store/flush_mark_writer.h"
#include "log/store/log_reader.h"
#include "log/store/snapshot_installer.h"
#include "log/store/snapshots.h"
#include "log/store/state_files.h"

namespace hayward::log {

struct Log::Parts {
  explicit Parts(std::unique_ptr<Context> the_context, Recovered&& found)
      : context(std::move(the_context)),
        lock_file(std::move(found.lock_file)),
        segments(std::move(found.segments)),
        cache(context->options.cache_bytes),
        mark_writer(*context, std::move(found.mark_file), found.mark),
        state_files(*context, std::move(found.epochs)),
        trash(*context),
        aside_expiry(*context, segments, trash),
        appender(*context, segments, cache, mark_writer, state_files, trash),
        reader(*context, segments, cache, state_files, appender),
        snapshots(*context, segments, state_files, trash, std::move(found.snapshots)),
        snapshot_installer(*context, appender, snapshots) {}
  ~Parts() { context->abandon(); }

  TaskScope& tasks() { return context->tasks(); }
  BackgroundTask finish(std::function<void()> done);

  std::unique_ptr<Context> context;
  OpenFilePtr lock_file;  // while this file is open, no other process can use the directory
  Segments segments;
  BatchCache cache;
  FlushMarkWriter mark_writer;
  StateFiles state_files;
  Trash trash;
  AsideExpiry aside_expiry;
  Appender appender;
  LogReader reader;
  Snapshots snapshots;
  SnapshotInstaller snapshot_installer;
};

Task<Result<std::unique_ptr<Log>>> Log::recover(ring::Port& port, LogOptions options) {
  auto context = std::make_unique<Context>(port, std::move(options));
  Recovery recovery(*context);
  auto found = co_await recovery.run();
  if (!found) {
    // release() starts tasks that close the open files. Wait for these tasks before the context is destroyed.
    recovery.release();
    Gate idle;
    idle.shut();
    context->tasks().when_idle([&idle] { idle.release(); });
    co_await idle.opened();
    co_return std::unexpected(std::move(found.error()));
  }
  core::LogState state;
  state.start = found->segments.log_start;
  state.end = found->segments.flushed_end();
  state.epochs = found->epochs;
  for (const Snapshot& snapshot : found->snapshots) state.snapshots.push_back({snapshot.id, snapshot.size});
  state.quorum_state = found->quorum_state;
  state.refetch_to = found->refetch_to;
  const Offset covered = state.snapshots.empty() ? Offset{0} : state.snapshots.back().id.end;
  HAYWARD_ASSERT(state.start <= covered && covered <= state.end, "S7: the log continues the newest snapshot");
  HAYWARD_ASSERT(state.epochs.empty() || state.epochs.back().start < state.end, "R13: an epoch begins in the log");
  HAYWARD_ASSERT(found->mark.end == (state.start < state.end ? state.end : Offset{0}), "S2: every batch is marked");
  auto notes = std::move(found->notes);
  std::unique_ptr<Log> log(new Log(std::make_unique<Parts>(std::move(context), std::move(*found))));
  log->state_ = std::move(state);
  log->notes_ = std::move(notes);
  co_return std::move(log);
}

Result<std::unique_ptr<Log>> Log::open(ring::Port& port, LogOptions options) {
  return wait(port, recover(port, std::move(options)));
}

Log::Log(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

Log::~Log() = default;

Task<Result<void>> Log::replay(Load snapshot, Load log) {
  return log::replay(*parts_->context, parts_->segments, state_, std::move(snapshot), std::move(log));
}

Result<void> Log::replay_now(Load snapshot, Load log) {
  return wait(parts_->context->port, replay(std::move(snapshot), std::move(log)));
}

void Log::start(driver::LogEvents events) {
  parts_->context->events = std::move(events);
  // The folder is not listed again after the start, because a listing blocks the shard.
  int error = 0;
  std::vector<std::string> files = parts_->context->port.list_directory(parts_->context->directory.c_str(), error);
  parts_->snapshots.start_retention(files);
  parts_->aside_expiry.run(std::move(files));
}

Log::ActiveFile Log::active_file() const {
  const Segment& active = parts_->segments.active();
  return {active.file, active.file ? active.file->fd() : -1, parts_->context->path(active.file_name())};
}

void Log::fail(const LogError& error) { parts_->context->fail(error); }

void Log::append(BatchPtr batch) { parts_->appender.append(std::move(batch)); }

void Log::persist_quorum_state(const core::QuorumState& state, std::uint64_t token) {
  parts_->state_files.persist_quorum_state(state, token);
}

void Log::truncate(Offset end) { parts_->appender.truncate(end); }

void Log::write_snapshot(core::WriteSnapshot&& snapshot) { parts_->snapshots.write(std::move(snapshot)); }

void Log::write_snapshot_part(core::WriteSnapshotPart&& part) { parts_->snapshot_installer.write(std::move(part)); }

void Log::read(Offset from, Offset to, std::int32_t max_bytes, ReadDone done) {
  if (!has_in_memory(from)) parts_->snapshots.note_read(from);
  parts_->reader.read(from, to, max_bytes, std::move(done));
}

bool Log::has_in_memory(Offset offset) const { return parts_->cache.holds(offset); }

void Log::read_snapshot(core::SnapshotId id, std::int64_t position, std::int32_t length, ReadDone done) {
  parts_->snapshots.note_read(id.end);
  parts_->snapshots.read(id, position, length, std::move(done));
}

void Log::read_history(const std::string& name, std::int64_t position, std::int32_t length, ReadDone done) {
  parts_->snapshots.read_history(name, position, length, std::move(done));
}

void Log::close(std::function<void()> done) { parts_->finish(std::move(done)); }

BackgroundTask Log::Parts::finish(std::function<void()> done) {
  context->begin_close();
  co_await appender.close();
  co_await mark_writer.close();
  // Keep the directory locked until all tasks have ended, including this coroutine. Otherwise another process could
  // open the directory and read files that still change. Closing the snapshot part file and the lock file starts new
  // tasks, so wait a second time.
  context->tasks().when_idle([this, done = std::move(done)] {
    snapshots.close();
    lock_file.reset();
    context->tasks().when_idle(done);
  });
}

}  // namespace hayward::log
