// See snapshotter.h.
#include "engine/core/snapshots/snapshotter.h"

#include <algorithm>
#include <utility>

namespace hayward::core {

constexpr std::int64_t time_between_replacements_ms = 60'000;
constexpr std::int64_t usual_record_bytes = 128;  // a little more than a partition with three replicas

// The same state is written twice only if its snapshot is damaged.
bool Snapshotter::due(MonoTime now, const Image& image, const raft::LogView& log) const {
  if (in_progress()) return false;
  if (must_replace_ && now >= replace_after_) return true;
  if (!appended_since_last_) return false;
  if (bytes_since_last_ > max_bytes_ && (!distance_grows_ || is_worth_its_cost(image, log))) return true;
  return max_interval_ns_ > 0 && now - last_begun_at_ >= max_interval_ns_;
}

// The log after the newest snapshot may grow to the size of that snapshot. But changes of partitions are small records,
// and the time of a restart depends on their number. So that log may also have only half as many records as the image.
bool Snapshotter::is_worth_its_cost(const Image& image, const raft::LogView& log) const {
  const SnapshotInfo* newest = log.latest_snapshot();
  if (newest == nullptr || bytes_since_last_ > newest->size) return true;
  const auto of_topics = static_cast<std::int64_t>(image.topics().all().size() + image.topics().partition_count());
  // The size of the snapshot gives an estimate for an image that consists mostly of other things, such as ACLs.
  const std::int64_t in_image = std::max(of_topics, newest->size / usual_record_bytes);
  return image.last_offset().value + 1 - newest->id.end.value >= in_image / 2;
}

// The snapshot will end where the image ends: on a leader at the end of the log, on other nodes at the committed
// offset. If a snapshot from the leader already ends there, no new one begins.
bool Snapshotter::may_begin(const Image& image, const raft::LogView& log) const {
  // A snapshot must not end within a transaction (case P10). On a leader, no transaction is open between two events.
  if (image.in_transaction()) return false;
  if (image.last_offset() == no_offset) return false;
  if (log.snapshots().empty()) return true;
  const std::int64_t new_records = image.last_offset().value + 1 - log.snapshots().back().id.end.value;
  return new_records > 0 || (new_records == 0 && must_replace_);
}

void Snapshotter::encode(const Time& now, Image& image, const raft::LogView& log, const raft::VoterHistory& voters,
                         std::int64_t last_append_wall_ms, std::size_t entries) {
  if (should_begin(now.mono, image, log)) {
    const Offset last = image.last_offset();
    const Offset end{last.value + 1};
    id_ = {end, end == log.end() ? log.last_epoch() : log.epochs().at(last).value_or(log.last_epoch())};
    // The log may begin after the last record of the damaged snapshot, and then does not know its epoch.
    if (!log.snapshots().empty() && log.snapshots().back().id.end == end) id_ = log.snapshots().back().id;
    writer_.emplace(image, SnapshotMeta{.epoch = id_.epoch,
                                        .last_contained_wall_ms = last_append_wall_ms,
                                        .now_wall_ms = now.wall_ms,
                                        .kraft_version = voters.kraft_version_at(last),
                                        .voters = voters.voters_at(last).all()});
    last_contained_wall_ms_ = last_append_wall_ms;
    is_first_slice_ = true;
    last_begun_at_ = now.mono;
    bytes_since_last_ = 0;
    appended_since_last_ = false;
    if (must_replace_) replace_after_ = now.mono + ms_to_ns(time_between_replacements_ms);
  }
  if (!wants_slice()) return;
  slice_ = WriteSnapshot{id_, last_contained_wall_ms_, writer_->next(entries)};
  slice_->begins = std::exchange(is_first_slice_, false);
  slice_->ends = writer_->done();
  if (slice_->ends) writer_.reset();
}

void Snapshotter::release(Offset high_watermark, Effects& out) {
  if (!slice_ || (slice_->ends && slice_->id.end > high_watermark)) return;
  out.push_back(std::move(*slice_));
  slice_.reset();
  log_is_writing_ = true;
}

void Snapshotter::written(bool ok) {
  if (ok) must_replace_ = false;
  log_is_writing_ = false;
  writer_.reset();
  slice_.reset();
}

}  // namespace hayward::core
