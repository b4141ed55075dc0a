// Decides when to write a metadata snapshot, and encodes it in slices. A snapshot holds the image as it is between
// two events, where a batch ends and no transaction is open (case P10). The next slice is encoded when the log has
// written the previous one, so that memory stays bounded. The last slice waits until the whole snapshot is committed
// (invariant R13).
//
// With a fixed distance between snapshots, the bytes that are written grow with the square of the cluster's size. So
// unless the operator has set the distance, a snapshot also waits until it saves a restart enough work.
// Owner: the node. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/image/image.h"
#include "engine/core/raft/state/log_view.h"
#include "engine/core/raft/voters/voters.h"
#include "engine/core/snapshots/snapshot_writer.h"
#include "engine/core/start.h"

namespace hayward::core {

class Snapshotter {
 public:
  explicit Snapshotter(const NodeConfig& config)
      : max_bytes_(config.snapshot_bytes),
        distance_grows_(!config.static_configs.contains("metadata.log.max.record.bytes.between.snapshots")),
        max_interval_ns_(ms_to_ns(config.snapshot_interval_ms)) {}

  // Starts to measure the time until the next snapshot is due. Before this, call appended() for each loaded batch that
  // is not in the newest snapshot.
  void start(MonoTime now) { last_begun_at_ = now; }
  // Call this when a batch of `bytes` bytes was appended to the log.
  void appended(std::size_t bytes) {
    bytes_since_last_ += static_cast<std::int64_t>(bytes);
    appended_since_last_ = true;
  }
  // Call this if the newest snapshot is damaged. A new snapshot is then due. If it cannot be written, another one
  // follows a minute later. See also engine/core/node/snapshot_repair.h.
  void replace_soon() { must_replace_ = true; }
  bool must_replace() const { return must_replace_; }
  bool should_begin(MonoTime now, const Image& image, const raft::LogView& log) const {
    return due(now, image, log) && may_begin(image, log);
  }
  // Whether a snapshot has begun, and the log has written all its slices so far.
  bool wants_slice() const { return writer_ && !slice_ && !log_is_writing_; }
  // Begins a snapshot if it should, and encodes the next slice of at most `entries` entries if one is wanted.
  void encode(const Time& now, Image& image, const raft::LogView& log, const raft::VoterHistory& voters,
              std::int64_t last_append_wall_ms, std::size_t entries);
  // Sends the encoded slice to the log. The last slice is sent only after the snapshot is committed.
  void release(Offset high_watermark, Effects& out);
  // Call this when the log has written a slice and expects the next one.
  void chunk_written() { log_is_writing_ = false; }
  // Gives up the current snapshot, because the image is about to be reverted or replaced. If the log is still writing a
  // slice of it, this does no harm, because the next snapshot starts a new file.
  void drop() {
    if (writer_ || slice_) replace_after_ = MonoTime{INT64_MIN};
    writer_.reset();
    slice_.reset();
  }
  // Call this when the log has written the whole snapshot or has failed to write it. A failed snapshot is not written
  // again; the next one begins when it is due.
  void written(bool ok);

  // How long a leader with a damaged snapshot waits for a commit above `committed`.
  struct Stall {
    Offset committed;
    MonoTime until;
  };
  std::optional<Stall> stall;

 private:
  bool due(MonoTime now, const Image& image, const raft::LogView& log) const;
  bool is_worth_its_cost(const Image& image, const raft::LogView& log) const;
  bool may_begin(const Image& image, const raft::LogView& log) const;
  bool in_progress() const { return writer_.has_value() || slice_.has_value() || log_is_writing_; }

  std::int64_t max_bytes_;
  bool distance_grows_;           // max_bytes_ is only the smallest distance
  std::int64_t max_interval_ns_;  // 0: snapshots depend on the size of the log only
  std::int64_t bytes_since_last_ = 0;
  MonoTime last_begun_at_;
  bool appended_since_last_ = false;
  bool must_replace_ = false;          // the newest snapshot is damaged
  MonoTime replace_after_{INT64_MIN};  // the earliest time for the next attempt to replace the damaged snapshot
  SnapshotId id_;
  std::int64_t last_contained_wall_ms_ = 0;
  bool is_first_slice_ = false;
  std::optional<SnapshotWriter> writer_;  // set while there is more to encode
  std::optional<WriteSnapshot> slice_;    // encoded but not sent to the log yet
  bool log_is_writing_ = false;
};

}  // namespace hayward::core
