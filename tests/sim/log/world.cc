#include "tests/sim/log/world.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "schemas/batch/batch_reader.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/batch/control.h"
#include "tests/sim/log/tiny_log_limits.h"

namespace hayward::sim {
namespace {

std::string without_epoch(std::string batch) { return batch.erase(batch_format::epoch_at, 4); }

std::string at(std::int64_t offset) { return "offset " + std::to_string(offset); }

}  // namespace

LogWorld::LogWorld(std::uint64_t seed) : disk(seed), seed_(seed), read_prng_(seed) {
  disk.put_directory("/m");
  options.directory = "/m";
  choose_log_limits(seed, options);
}

LogWorld::~LogWorld() {
  log.reset();
  port.reset();
}

void LogWorld::start_process(const SimFaults& faults, std::uint64_t crash_at) {
  port = std::make_unique<SimPort>(clock, disk, seed_ * 1000 + ++lives_, faults);
  port->crash_at(crash_at);
  failures.clear();
  refusal.clear();
}

bool LogWorld::boot() {
  auto opened = log::Log::open(*port, options);
  if (!opened || port->crashed()) {
    if (!port->crashed()) refusal = opened.error().to_line();
    return false;
  }
  log = std::move(*opened);
  log->start({.flushed =
                  [this](Offset o) {
                    flushed = std::min(o.value, replaced_from_.value_or(o.value));
                    if (flushed > end) failures.push_back("reported more as flushed than was appended");
                  },
              .quorum_state_persisted = [this](std::uint64_t token) { persisted = token; },
              .snapshot_batches_written = [this](core::SnapshotId) { log->write_snapshot(std::move(snapshot_rest_)); },
              .snapshot_written =
                  [this](core::SnapshotId id, bool ok, std::int64_t) {
                    --snapshots_pending;
                    if (ok) snapshots.insert(id);
                  },
              .snapshot_part_written = [this](core::SnapshotId id, bool ok, bool last) { part_written(id, ok, last); },
              .log_start_moved =
                  [this](Offset o) {
                    start = o.value;
                    ++cuts_;
                    std::erase_if(snapshots, [o](core::SnapshotId id) { return id.end < o; });
                  },
              .failed = [this](std::string reason) { failures.push_back(std::move(reason)); },
              .note = [](const std::string&) {}});
  return true;
}

void LogWorld::end_process(End how) {
  // On a full disk, a truncation may erase earlier cuts.
  const auto erasable = std::min(std::exchange(of_earlier_cuts_, 0), std::ssize(removed_));
  if (port->counts().no_space > 0 || disk.capacity_bytes != UINT64_MAX)
    removed_.erase(removed_.begin(), removed_.begin() + erasable);
  if (!port->crashed()) port->crash_now();
  log.reset();
  trace_.add(port->trace());
  port.reset();
  if (how == End::power_cut) disk.crash();
  snapshots_pending = 0;
  installing = false;
  parts_.clear();
  replaced_from_.reset();
  reading_ = 0;
}

bool LogWorld::close() {
  bool done = false;
  ++cuts_;
  log->close([&done] { done = true; });
  while (!done && !port->crashed()) port->run_once(true);
  return done && alive();
}

void LogWorld::append(std::int32_t epoch, std::int32_t records, std::size_t value_bytes) {
  if (!alive()) return;
  BatchBuilder builder(Offset{end}, Epoch{epoch}, clock.wall_ms(),
                       epoch > last_epoch ? BatchKind::control : BatchKind::data);
  for (std::int32_t i = 0; i < records; ++i)
    builder.add(std::nullopt, Buffer(value_bytes, static_cast<std::byte>(end + i + lives_ * 31)));
  auto batch = std::make_shared<EncodedBatch>();
  batch->base = Offset{end};
  batch->last = Offset{end + records - 1};
  batch->epoch = Epoch{epoch};
  batch->append_wall_ms = clock.wall_ms();
  batch->bytes = builder.finish();
  current_.push_back({end, epoch, std::string(as_text(batch->bytes))});
  ever_[end].push_back(current_.back());
  end += records;
  last_epoch = epoch;
  log->append(std::move(batch));
}

void LogWorld::truncate(std::int64_t to) {
  if (!alive() || to >= end) return;
  of_earlier_cuts_ = std::ssize(removed_);
  expect_aside(to);
  while (!current_.empty() && current_.back().base >= to) current_.pop_back();
  end = to;
  ++cuts_;
  flushed = std::min(flushed, to);
  log->truncate(Offset{to});
}

void LogWorld::truncate_last_batches(std::uint64_t batches) {
  std::int64_t lowest = start;
  for (const auto& [id, file] : snapshot_files_) lowest = std::max(lowest, id.end.value);
  std::int64_t to = end;
  for (std::size_t i = current_.size(); i > 0 && batches > 0; --i, --batches)
    to = std::max(lowest, current_[i - 1].base);
  truncate(to);
  last_epoch = current_.empty() ? 0 : current_.back().epoch;
}

void LogWorld::persist(std::int32_t epoch, std::int32_t vote) {
  if (!alive()) return;
  core::QuorumState state;
  state.epoch = Epoch{epoch};
  state.voted = NodeId{vote};
  state.kraft_version = 1;
  states_.push_back(state);
  log->persist_quorum_state(state, ++asked);
}

void LogWorld::snapshot(std::int64_t end_offset, std::size_t value_bytes) {
  if (!alive()) return;
  const auto next =
      std::find_if(current_.rbegin(), current_.rend(), [&](const Written& w) { return w.base < end_offset; });
  core::WriteSnapshot order;
  order.id = {Offset{end_offset}, Epoch{next == current_.rend() ? 0 : next->epoch}};
  order.last_contained_wall_ms = clock.wall_ms();
  order.batches = snapshot_batches(order.id, value_bytes);
  ++snapshots_pending;
  snapshot_rest_ = core::WriteSnapshot{order.id, order.last_contained_wall_ms, {}, false, true};
  std::ranges::move(order.batches.begin() + 1, order.batches.end(), std::back_inserter(snapshot_rest_.batches));
  order.batches.resize(1);
  order.ends = false;
  log->write_snapshot(std::move(order));
}

std::vector<Buffer> LogWorld::snapshot_batches(core::SnapshotId id, std::size_t value_bytes) {
  BatchBuilder header(Offset{0}, id.epoch, clock.wall_ms(), BatchKind::control);
  records::SnapshotHeaderRecord record;
  record.last_contained_log_timestamp = clock.wall_ms();
  add_control(header, record);
  BatchBuilder data(Offset{1}, id.epoch, clock.wall_ms());
  data.add(std::nullopt, Buffer(value_bytes, std::byte{7}));
  BatchBuilder footer(Offset{2}, id.epoch, clock.wall_ms(), BatchKind::control);
  add_control(footer, records::SnapshotFooterRecord{});
  std::vector<Buffer> batches;
  for (BatchBuilder* builder : {&header, &data, &footer}) batches.push_back(builder->finish());
  std::string file;
  for (const Buffer& batch : batches) file += as_text(batch);
  snapshot_files_[id].insert(std::move(file));
  return batches;
}

void LogWorld::install(std::int64_t end_offset, std::int32_t epoch, std::size_t value_bytes) {
  if (!alive()) return;
  const core::SnapshotId id{Offset{end_offset}, Epoch{epoch}};
  std::int64_t position = 0;
  for (Buffer& batch : snapshot_batches(id, value_bytes)) {
    const auto size = static_cast<std::int64_t>(batch.size());
    parts_.push_back({id, position, std::move(batch), false, clock.wall_ms()});
    position += size;
  }
  parts_.back().last = true;
  installing = true;
  part_written(id, true, false);
}

void LogWorld::part_written(core::SnapshotId id, bool ok, bool installed) {
  if (!ok) {
    parts_.clear();
    replaced_from_.reset();
    installing = false;
  } else if (installed) {
    start = end = flushed = id.end.value;
    last_epoch = id.epoch.value;
    current_.clear();
    snapshots = {id};
    replaced_from_.reset();
    installing = false;
  } else {
    core::WriteSnapshotPart part = std::move(parts_.front());
    parts_.pop_front();
    if (part.last) {
      expect_aside(snapshots.empty() ? start : snapshots.rbegin()->end.value);  // retention may take the others
      replaced_from_ = id.end.value;
      flushed = std::min(flushed, id.end.value);
      ++cuts_;
    }
    log->write_snapshot_part(std::move(part));
  }
}

void LogWorld::run_once() {
  // Start only one read for each idle reader. Reads from memory finish immediately, so a loop that runs until no reader
  // is idle might never end.
  for (unsigned idle = readers - reading_; idle > 0 && start < end && !replaced_from_; --idle) read_somewhere();
  port->run_once(true);
  // Otherwise a controller would take the log's own work for a deletion (tools/server/run/log_presence.h).
  if (!alive()) return;
  const log::Log::ActiveFile active = log->active_file();
  if (!active.handle.expired() && disk.file(active.path) == nullptr) read_fault_ = active.path + " is active, but gone";
}

void LogWorld::read_somewhere() {
  const auto count = static_cast<std::uint64_t>(end - start);
  const std::int64_t from = start + static_cast<std::int64_t>(read_prng_.below(count));
  const std::int64_t to = end;
  ++reading_;
  log->read(Offset{from}, Offset{to}, static_cast<std::int32_t>(read_prng_.below(2000)),
            [this, from, to, cuts = cuts_](bool ok, const driver::LogBytes& slice) {
              --reading_;
              if (!alive()) return;
              std::string bytes;
              for (const Bytes part : slice.parts) bytes += as_text(part);
              std::string fault = ok ? check_read(from, to, bytes) : "the read failed";
              if (!ok && cuts != cuts_) fault.clear();
              if (ok) ++reads_answered;
              if (read_fault_.empty() && !fault.empty()) read_fault_ = "a read from " + at(from) + ": " + fault;
            });
}

std::string LogWorld::check_read(std::int64_t from, std::int64_t to, std::string_view bytes) const {
  auto expected = std::ranges::upper_bound(current_, from, {}, &Written::base);
  if (expected == current_.begin()) return "the read succeeded at an offset that does not exist";
  if (bytes.empty()) return "the read returned no bytes";
  for (--expected; !bytes.empty(); ++expected) {
    if (expected == current_.end() || expected->base >= to) return "the read returned more batches than the log has";
    if (!bytes.starts_with(expected->bytes)) return "wrong bytes at " + at(expected->base);
    bytes.remove_prefix(expected->bytes.size());
  }
  return "";
}

bool LogWorld::run_until(const std::function<bool()>& done) {
  while (alive() && !done()) run_once();
  return alive();
}

bool LogWorld::run_for_ms(std::int64_t ms) {
  const std::int64_t until = clock.now_ns() + ms * 1'000'000;
  while (alive() && port->next_due_ns() <= until) run_once();
  if (alive()) clock.advance_to(std::max(until, clock.now_ns()));
  return alive();
}

std::optional<std::vector<LogWorld::Written>> LogWorld::recovered(std::string& fault) {
  std::vector<Written> found;
  std::string snapshot;
  const auto replayed = log->replay_now(
      [&snapshot](Bytes batch) {
        snapshot += as_text(batch);
        return std::expected<void, std::string>();
      },
      [&found](Bytes batch) {
        const auto header = check_batch(batch);
        found.push_back({header->base_offset.value, header->epoch.value, std::string(as_text(batch))});
        return std::expected<void, std::string>();
      });
  if (!replayed) fault = replayed.error().to_line();
  const auto& kept = log->state().snapshots;
  if (!kept.empty() && !snapshot_files_[kept.back().id].contains(snapshot))
    fault = "the newest snapshot has the wrong content";
  return fault.empty() ? std::optional(std::move(found)) : std::nullopt;
}

std::string LogWorld::check_only_written_batches(bool honest) {
  std::string fault;
  const auto found = recovered(fault);
  if (!found) return fault;
  std::int64_t next = found->empty() ? 0 : found->front().base;
  for (const Written& batch : *found) {
    if (batch.base != next) return "a gap at " + at(next);
    const auto& candidates = ever_[batch.base];
    const bool last = &batch == &found->back();
    const auto same = std::find_if(candidates.begin(), candidates.end(), [&](const Written& w) {
      return w.bytes == batch.bytes || (last && !honest && without_epoch(w.bytes) == without_epoch(batch.bytes));
    });
    if (same == candidates.end()) return "the log has a batch that was never written: " + at(batch.base);
    next = check_batch(as_bytes(batch.bytes))->last_offset().value + 1;
  }
  if (!found->empty() && next != log->state().end.value) return "the log reports a wrong end offset";
  if (const auto& state = log->state().quorum_state; state && honest) {
    if (std::find(states_.begin(), states_.end(), *state) == states_.end()) return "the quorum state was never written";
  }
  return "";
}

std::string LogWorld::check_all() {
  if (!read_fault_.empty()) return read_fault_;
  if (std::string fault = check_only_written_batches(true); !fault.empty()) return fault;
  std::string fault;
  const auto found = *recovered(fault);
  const core::LogState& state = log->state();
  const std::int64_t from = state.snapshots.empty() ? state.start.value : state.snapshots.back().id.end.value;
  if (state.end.value < flushed)
    return "acknowledged up to " + at(flushed) + ", but the log ends at " + at(state.end.value);
  auto have = found.begin();
  for (const Written& batch : current_) {
    if (batch.base < from || batch.base >= flushed) continue;
    while (have != found.end() && have->base < batch.base) ++have;
    if (have == found.end() || have->bytes != batch.bytes) return "lost an acknowledged batch: " + at(batch.base);
  }
  for (const core::SnapshotId id : snapshots) {
    const auto& kept = state.snapshots;
    if (std::none_of(kept.begin(), kept.end(), [id](const core::SnapshotInfo& s) { return s.id == id; }) &&
        id.end >= state.start)
      return "lost an acknowledged snapshot: " + at(id.end.value);
  }
  if (persisted > 0) {
    const auto& quorum_state = state.quorum_state;
    if (!quorum_state) return "lost the quorum state";
    const auto kept =
        std::find(states_.begin() + static_cast<std::ptrdiff_t>(persisted) - 1, states_.end(), *quorum_state);
    if (kept == states_.end()) return "the quorum state is older than the acknowledged one";
  }
  const std::string stored = removed_.empty() ? "" : stored_bytes();
  for (const Written& batch : std::exchange(removed_, {}))
    if (!stored.contains(batch.bytes)) return "S9: an acknowledged batch was erased, not set aside: " + at(batch.base);
  adopt();
  return "";
}

void LogWorld::expect_aside(std::int64_t from) {
  for (const Written& batch : current_)
    if (batch.base >= from && batch.base < flushed) removed_.push_back(batch);
}

std::string LogWorld::stored_bytes() const {
  const std::string folder = "/m/__cluster_metadata-0/";
  std::vector<std::string> names;
  disk.list(folder, names);
  std::string bytes;
  for (const std::string& name : names)
    if (name.ends_with(".log") || name.ends_with(".aside")) bytes += disk.content(folder + name);
  return bytes;
}

// From now on, expects the content that the recovery has found.
void LogWorld::adopt() {
  std::string fault;
  const auto found = *recovered(fault);
  const core::LogState& state = log->state();
  start = state.start.value;
  end = flushed = state.end.value;
  std::erase_if(current_, [&](const Written& w) { return w.base >= (found.empty() ? end : found.front().base); });
  current_.insert(current_.end(), found.begin(), found.end());
  last_epoch = current_.empty() ? 0 : current_.back().epoch;
  if (!state.snapshots.empty()) last_epoch = std::max(last_epoch, state.snapshots.back().id.epoch.value);
  states_.clear();
  if (state.quorum_state) states_.push_back(*state.quorum_state);
  persisted = asked = states_.size();
  snapshots.clear();
  for (const core::SnapshotInfo& snapshot : state.snapshots) snapshots.insert(snapshot.id);
}

std::uint64_t LogWorld::trace() const {
  ContentHash whole = trace_;
  if (port) whole.add(port->trace());
  return whole.value();
}

}  // namespace hayward::sim
