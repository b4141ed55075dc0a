// Encodes the two checkpoint files that the format command writes. The batches are the same as in Java's files.
#include <string_view>
#include <utility>

#include "engine/core/raft/voters/voters_record.h"
#include "log/store/format_directory.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/batch/control.h"
#include "schemas/runtime/arena.h"

namespace hayward::log {
namespace {

void append(Buffer& file, Buffer batch) { file.insert(file.end(), batch.begin(), batch.end()); }

Buffer footer(Offset offset, std::int64_t now_ms) {
  BatchBuilder batch(offset, Epoch{0}, now_ms, BatchKind::control);
  add_control(batch, records::SnapshotFooterRecord{});
  return batch.finish();
}

// Appends the records and the footer.
void append_content(Buffer& file, Offset next, const std::vector<Buffer>& records, std::int64_t now_ms) {
  for (std::size_t i = 0; i < records.size();) {
    BatchBuilder batch(next, Epoch{0}, now_ms);
    while (i < records.size() &&
           (batch.empty() || batch.size() + batch.size_of_next(records[i].size()) <= max_batch_bytes))
      batch.add(std::nullopt, records[i++]);
    next = batch.next_offset();
    append(file, batch.finish());
  }
  append(file, footer(next, now_ms));
}

}  // namespace

Buffer bootstrap_checkpoint(const std::vector<Buffer>& records, std::int64_t now_ms) {
  BatchBuilder header(Offset{0}, Epoch{0}, now_ms, BatchKind::control);
  add_control(header, records::SnapshotHeaderRecord{});
  const Offset next = header.next_offset();
  Buffer file = header.finish();
  append_content(file, next, records, now_ms);
  return file;
}

Buffer first_snapshot(std::int16_t kraft_version, const std::vector<core::Voter>& voters,
                      const std::vector<Buffer>& records, std::int64_t now_ms) {
  BatchBuilder header(Offset{0}, Epoch{0}, now_ms, BatchKind::control);
  records::SnapshotHeaderRecord snapshot_header;
  snapshot_header.last_contained_log_timestamp = now_ms;
  add_control(header, snapshot_header);
  if (kraft_version > 0) {
    records::KRaftVersionRecord version;
    version.kraft_version = kraft_version;
    add_control(header, version);
    Arena arena;
    if (!voters.empty()) add_control(header, core::raft::to_record(voters, arena));
  }
  const Offset next = header.next_offset();
  Buffer file = header.finish();
  append_content(file, next, records, now_ms);
  return file;
}

}  // namespace hayward::log
