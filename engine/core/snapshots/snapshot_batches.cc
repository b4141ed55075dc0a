// See snapshot_batches.h.
#include "engine/core/snapshots/snapshot_batches.h"

#include <utility>

#include "engine/core/raft/voters/voters_record.h"
#include "schemas/batch/control.h"

namespace hayward::core {

void SnapshotBatches::add_header() {
  batch_.emplace(next_offset_, meta_.epoch, meta_.now_wall_ms, BatchKind::control);
  records::SnapshotHeaderRecord header;
  header.last_contained_log_timestamp = meta_.last_contained_wall_ms;
  add_control(*batch_, header);
  if (meta_.kraft_version >= 1) {
    Arena arena;
    records::KRaftVersionRecord kraft_version;
    kraft_version.kraft_version = meta_.kraft_version;
    add_control(*batch_, kraft_version);
    add_control(*batch_, raft::to_record(meta_.voters, arena));
  }
  finish_batch();
}

void SnapshotBatches::add_footer() {
  finish_batch();
  batch_.emplace(next_offset_, meta_.epoch, meta_.now_wall_ms, BatchKind::control);
  add_control(*batch_, records::SnapshotFooterRecord{});
  finish_batch();
}

std::vector<Buffer> SnapshotBatches::take() {
  finish_batch();
  return std::exchange(batches_, {});
}

void SnapshotBatches::make_room(std::size_t size) {
  if (batch_ && (static_cast<std::size_t>(batch_->count()) == snapshot_records_per_batch ||
                 batch_->size() + batch_->size_of_next(size) > max_batch_bytes)) {
    finish_batch();
  }
  if (batch_) return;
  batch_.emplace(next_offset_, meta_.epoch, meta_.now_wall_ms);
  if (!batches_.empty()) batch_->reserve(batches_.back().size());  // neighbouring batches mostly have the same size
}

void SnapshotBatches::finish_batch() {
  if (!batch_) return;
  next_offset_ = batch_->next_offset();
  batches_.push_back(batch_->finish());
  batch_.reset();
}

}  // namespace hayward::core
