// Writes the image as a snapshot file, with the same records in the same order as Kafka. Replaying the records into an
// empty image loads the snapshot.
// Owner: the Snapshotter. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "engine/core/image/image.h"
#include "engine/core/limits.h"
#include "engine/core/types.h"
#include "schemas/runtime/bytes.h"

namespace hayward::core {

// The parts of a snapshot that do not come from the image.
struct SnapshotMeta {
  Epoch epoch;                              // the epoch in the snapshot's id; every batch has it
  std::int64_t last_contained_wall_ms = 0;  // append time of the last log batch in the snapshot; part of the header
  std::int64_t now_wall_ms = 0;             // the timestamp of all batches
  std::int16_t kraft_version = 0;           // if 1 or higher, the header contains this version and `voters`
  std::vector<Voter> voters;
};

// Encodes one snapshot in slices. The snapshot shows the image as it was when the writer was created. Before the image
// changes a value, it keeps the old value for the writer.
class SnapshotWriter {
 public:
  // `image` must have no open transaction and no other writer, and must outlive this writer.
  SnapshotWriter(Image& image, SnapshotMeta meta);
  ~SnapshotWriter();
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  // Returns the next batches of the file. They hold at most `max_entries` entries (topics, partitions, configs, ACLs
  // and so on). Each full 256 bytes of an entry count as one more entry.
  std::vector<Buffer> next(std::size_t max_entries);
  // Whether next() has returned the whole file.
  bool done() const;
  // The number of old values that the image keeps for this writer.
  std::size_t saved_value_count() const;

 private:
  class Encoder;
  std::unique_ptr<Encoder> encoder_;
};

// Returns the complete file: a control batch with the header, data batches, and a control batch with the footer. The
// offsets start at 0.
std::vector<Buffer> write_snapshot(Image& image, const SnapshotMeta& meta);

}  // namespace hayward::core
