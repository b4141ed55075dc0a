// A follower downloads the newest snapshot of the leader (FetchSnapshot) if the leader has already deleted the records
// that the follower needs next. Each part is written to the disk and replayed into a second image. When the whole
// snapshot is on stable storage and has replaced the log, the second image replaces the first.
// Owner: the node. Runs on shard 0.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/image/image.h"
#include "engine/core/node/zk_migration.h"
#include "engine/core/raft/voters/voters.h"
#include "engine/core/types.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/runtime/bytes.h"

namespace hayward::core {

struct NodeState;

// The content of the snapshot that is being downloaded.
class SnapshotDownload {
 public:
  SnapshotDownload(SnapshotId id, bool unstable_feature_versions) : id_(id), image_(unstable_feature_versions) {
    image_.set_committed(Offset{id.end.value - 1});  // a snapshot contains only committed records
  }

  SnapshotId id() const { return id_; }
  std::int64_t position() const { return position_; }  // of the next byte
  // Takes the next bytes. They may end within a batch.
  void add(Bytes bytes);
  // Replays the batches that have arrived, until the budget is spent. Returns true if no whole batch is left. The error
  // is one line of text.
  std::expected<bool, std::string> replay(WalkBudget& budget);
  // Whether the bytes so far are a complete snapshot.
  bool is_complete() const { return rest_.empty() && saw_footer_; }

  // The metadata of the complete snapshot.
  Image& image() { return image_; }
  const raft::VoterSet* voters() const { return voters_ ? &*voters_ : nullptr; }
  ZkMigration migration() const { return migration_; }
  std::int16_t kraft_version() const { return kraft_version_; }
  std::int64_t last_contained_wall_ms() const { return last_contained_wall_ms_; }

  std::optional<WriteSnapshotPart> part;  // the newest part, until it is replayed
  bool writing = false;                   // the host is still writing the newest part to the disk
  std::int64_t size = 0;                  // of the whole snapshot, according to the leader; 0: unknown

 private:
  std::expected<void, std::string> load(const BatchHeader& header, Bytes batch);

  SnapshotId id_;
  std::int64_t position_ = 0;
  Offset next_{0};  // offset of the next batch
  Buffer rest_;     // the bytes that are not replayed yet
  Image image_;
  ZkMigration migration_;
  Arena arena_;
  std::optional<raft::VoterSet> voters_;
  std::int16_t kraft_version_ = 0;
  std::int64_t last_contained_wall_ms_ = 0;
  bool saw_footer_ = false;
};

// After each event: requests the next part if this follower needs one. Cancels the download if the leader now offers
// another snapshot. Returns when to call it again.
MonoTime poll_download(NodeState& node, const Time& now, Effects& out);
// Called when the response to a FetchSnapshot request has arrived, or the request has failed.
void download_answered(NodeState& node, const PeerReply& reply, const Time& now, Effects& out);
// The job that replays the newest part, and then orders the host to write it to the disk.
void load_downloaded_part(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

// Called when the host has written a part to the disk, or could not write it. When it has written the final part, the
// snapshot has also replaced the log.
void download_written(NodeState& node, const SnapshotPartWritten& written, const Time& now, Effects& out);

}  // namespace hayward::core
