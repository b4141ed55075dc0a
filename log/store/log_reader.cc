#include "log/store/log_reader.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "log/io/batch_cursor.h"

namespace hayward::log {
namespace {

// Consecutive batches that were read from a segment.
struct Gathered {
  Buffer bytes;
  std::int32_t error = 0;
  BatchCheck fault;  // the damage at `position`; fault.found is empty if there is no damage
  std::int64_t position = 0;
  Offset end = no_offset;  // of the last batch in `bytes`
  bool is_full = false;    // the next batch does not fit
};

// Reads the batches from the one that holds `from` up to `to`. The checksum of a batch does not cover its offset and
// epoch, so these are compared with the previous batch and with the known epochs.
Task<std::shared_ptr<Gathered>> gather(BatchCursor& cursor, const StateFiles& state, Offset from, Offset to,
                                       std::size_t max_bytes) {
  auto gathered = std::make_shared<Gathered>();
  Offset next = no_offset;  // the offset at which the next batch must begin; no_offset before the first batch
  while (!cursor.at_end()) {
    BatchCheck check = cursor.peek();
    if (check.outcome == BatchCheck::Outcome::need_more) {
      gathered->error = co_await cursor.fill(check.needed);
      if (gathered->error < 0) break;
      continue;
    }
    if (check.outcome == BatchCheck::Outcome::bad) {
      gathered->fault = std::move(check);
      gathered->position = cursor.position();
      break;
    }
    const Offset base = check.header.base_offset;
    const bool in_order = next == no_offset ? base <= from : base == next;
    if (in_order && check.header.last_offset() >= to) break;
    const bool wanted = check.header.last_offset() >= from;
    if (!in_order || (wanted && check.header.epoch != state.epoch_at(base))) {
      check.expected = "the next batch of the log";
      check.found = "offset " + std::to_string(base.value) + " of epoch " + std::to_string(check.header.epoch.value);
      gathered->fault = std::move(check);
      gathered->position = cursor.position();
      break;
    }
    next = Offset{check.header.last_offset().value + 1};
    if (wanted) {
      const Bytes batch = cursor.bytes(check);
      gathered->is_full = !gathered->bytes.empty() && gathered->bytes.size() + batch.size() > max_bytes;
      if (gathered->is_full) break;
      gathered->end = next;
      gathered->bytes.insert(gathered->bytes.end(), batch.begin(), batch.end());
    }
    cursor.advance(check.header.size());
  }
  co_return gathered;
}

}  // namespace

void LogReader::read(Offset from, Offset to, std::int32_t max_bytes, Done done) {
  driver::LogBytes slice;
  if (context_.failed() || from < segments_.log_start || from >= appender_.end()) return done(false, std::move(slice));
  const auto limit = static_cast<std::size_t>(std::max(max_bytes, 0));
  if (cache_.holds(from)) return done(true, cache_.read(from, to, limit));
  const Segment* segment = segments_.find(from);
  if (!segment) return done(false, std::move(slice));
  read_from_disk({segment->base, segment->file, segment->position_before(from), segment->size}, from, to, max_bytes,
                 std::move(done));
}

BackgroundTask LogReader::read_from_disk(FileRange range, Offset from, Offset to, std::int32_t max_bytes, Done done) {
  const std::uint64_t generation = appender_.generation();
  const Offset readable_to = std::min(to, appender_.flushed_end_after_truncations());
  const std::string path = context_.path(segment_file_name(range.base, log_suffix));
  OpenFilePtr file = std::move(range.file);
  if (!file) file = co_await context_.open_for_replica(path);
  std::shared_ptr<Gathered> gathered;
  if (file) {
    const std::int64_t limit = std::max(max_bytes, 0);
    const std::int64_t chunk = std::min<std::int64_t>(limit, 1 << 20) + 2 * index_interval_bytes;
    BatchCursor cursor(context_.port, file->fd(), range.position, range.end, static_cast<std::size_t>(chunk));
    gathered = co_await gather(cursor, state_, from, readable_to, static_cast<std::size_t>(limit));
  }
  // The log was truncated during this read, so the bytes may belong to removed batches. Read again.
  if (generation != appender_.generation()) {
    read(from, to, max_bytes, std::move(done));
    co_return;
  }
  const bool still_exists = from >= segments_.log_start;
  if (still_exists && gathered && (gathered->error < 0 || !gathered->fault.found.empty())) {
    context_.fail(gathered->error < 0
                      ? io_error(path, "read", gathered->error).error()
                      : LogError{LogError::Kind::damaged, path, "",
                                 "damaged at byte " + std::to_string(gathered->position) + " (expected " +
                                     gathered->fault.expected + ", found " + gathered->fault.found + ")",
                                 "Check the disk. The next start reports which offsets are lost and how to continue"});
  }
  const bool ok = still_exists && gathered && !context_.failed();
  driver::LogBytes slice;
  if (!ok) {
    done(false, {});
    co_return;
  }
  slice.parts.push_back(gathered->bytes);
  slice.owner = gathered;
  const bool has_room = !gathered->is_full && std::cmp_less(gathered->bytes.size(), max_bytes);
  if (has_room && gathered->end != no_offset && gathered->end < std::min(to, appender_.end()))
    read_on(std::move(slice), from, gathered->end, to, max_bytes, std::move(done));
  else done(true, std::move(slice));
}

// A broker can take a short response for the end of the log (engine/core/shards/fetch_pieces.h). So a read goes on in
// the next segment, or in the cache.
void LogReader::read_on(driver::LogBytes first, Offset from, Offset next, Offset to, std::int32_t max_bytes,
                        Done done) {
  const std::int32_t room = max_bytes - static_cast<std::int32_t>(first.size());
  auto join = [this, from, to, max_bytes, room, generation = appender_.generation(), all = std::move(first),
               then = std::move(done)](bool ok, const driver::LogBytes& rest) mutable {
    if (generation != appender_.generation()) return read(from, to, max_bytes, std::move(then));
    if (!ok) return then(false, {});
    if (std::cmp_less_equal(rest.size(), room)) {
      all.parts.insert(all.parts.end(), rest.parts.begin(), rest.parts.end());
      all.owner = std::make_shared<std::array<std::shared_ptr<const void>, 2>>(std::array{all.owner, rest.owner});
    }
    then(true, std::move(all));
  };
  read(next, to, room, std::move(join));
}

}  // namespace hayward::log
