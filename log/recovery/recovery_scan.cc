#include "log/recovery/recovery_scan.h"

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "log/io/limits.h"
#include "log/recovery/batch_epoch.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/records/frame.h"
#include "schemas/records/remove_topic_record.h"
#include "schemas/records/topic_record.h"

namespace hayward::log {

std::optional<Offset> Scan::end_of_lost_data(const std::optional<FlushMark>& mark) const {
  std::optional<Offset> lost;
  if (mark_fit == MarkFit::beyond_end) lost = mark->end;
  if (!fault) return lost;
  if (fault->is_unreadable) lost = std::max(lost.value_or(end), Offset{end.value + 1});
  if (fault->segments_follow) lost = std::max({lost.value_or(end), later_segments.back(), fault->valid_until});
  if (fault->valid_again_at >= 0) {
    // The disk may write the sectors of one write in any order, so an incomplete write can leave a valid batch after a
    // damaged one. If the flush mark agrees with the log and the two batches are close together, Hayward assumes that
    // both belong to one incomplete write.
    const std::int64_t distance = fault->valid_again_at - fault->position;
    const bool one_write =
        mark_fit == MarkFit::fits && distance > 0 && distance < static_cast<std::int64_t>(max_group_bytes);
    if (!one_write) lost = std::max(lost.value_or(end), fault->valid_until);
  }
  return lost;
}

Task<Result<Scan>> SegmentScanner::run() {
  for (std::size_t i = 0; i < bases_.size() && !scan_.fault; ++i) {
    const auto scanned = co_await scan_segment(i);
    if (!scanned) co_return std::unexpected(scanned.error());
  }
  if (!scan_.segments.empty()) {
    // If a segment is missing, the last scanned segment is the one after the gap. It does not belong to the log.
    const std::size_t count = scan_.segments.size();
    const bool follows = count < 2 || scan_.segments[count - 1].base == scan_.segments[count - 2].end;
    scan_.end = scan_.segments[follows ? count - 1 : count - 2].end;
  }
  if (scan_.fault)
    for (const Offset base : bases_)
      if (base > scan_.segments.back().base) scan_.later_segments.push_back(base);
  for (const Offset base : scan_.later_segments)
    if (const auto found = co_await find_end_of_loss(base); !found) co_return std::unexpected(found.error());
  if (mark_ && scan_.mark_fit == Scan::MarkFit::none && mark_->end > scan_.end)
    scan_.mark_fit = history_contradicts_mark() ? Scan::MarkFit::contradicted : Scan::MarkFit::beyond_end;
  // The flush mark also agrees with the log if the mark is empty, or if its offset is at or below the start of the log.
  const Offset start = bases_.empty() ? Offset{0} : bases_.front();
  if (mark_ && scan_.mark_fit == Scan::MarkFit::none && mark_->end <= start) scan_.mark_fit = Scan::MarkFit::fits;
  co_return std::move(scan_);
}

Task<Result<void>> SegmentScanner::scan_segment(std::size_t index) {
  Segment segment;
  segment.base = segment.end = bases_[index];
  const Offset file_base = index == 0 && first_file_ ? first_file_->base : segment.base;
  const std::string path = context_.path(segment_file_name(file_base, log_suffix));
  const std::int64_t size = context_.port.file_size(path.c_str());
  if (size < 0) co_return io_error(path, "get the size", size);
  const std::int32_t fd = co_await open_file(context_.port, path, O_RDONLY);
  if (fd < 0) co_return io_error(path, "open", fd);
  const bool last = index + 1 == bases_.size();
  if (last) {
    // After a failed sync, the page cache may hold data that is not on the disk. Drop the cache to read the disk
    // itself.
    const std::int64_t from = mark_ && mark_->segment_base == segment.base ? std::min(mark_->position, size) : 0;
    context_.port.drop_cache(fd, static_cast<std::uint64_t>(from), static_cast<std::uint64_t>(size - from));
  }
  if (file_base != segment.base) {
    const auto found =
        co_await find_valid_batches(fd, file_base, std::min(first_file_->position, size), size, segment.base);
    if (!found) {
      co_await close_file(context_.port, fd);
      co_return std::unexpected(found.error());
    }
    scan_.first_position = found->exact_at >= 0 ? found->exact_at : size;
  }
  if (index > 0 && segment.base != scan_.segments.back().end)
    set_fault(segment, 0, "a segment that begins at offset " + std::to_string(scan_.segments.back().end.value),
              "a segment that begins at offset " + std::to_string(segment.base.value));
  std::int32_t error = 0;
  BatchCursor cursor(context_.port, fd, index == 0 ? scan_.first_position : 0, size, context_.options.bytes_per_scan);
  while (!cursor.at_end() && !scan_.fault && error == 0) {
    const BatchCheck check = cursor.peek();
    if (check.outcome == BatchCheck::Outcome::need_more) {
      error = co_await read_more(segment, cursor, check.needed);
    } else if (check.outcome == BatchCheck::Outcome::bad) {
      set_fault(segment, cursor.position(), check.expected, check.found);
    } else if (add_batch(segment, check.header, cursor.position())) {
      cursor.advance(check.header.size());
    }
  }
  Result<void> result;
  if (error == 0 && scan_.fault) {
    scan_.fault->segments_follow = !last;
    scan_.end = segment.end;
    const std::int64_t intact =
        scan_.fault->valid_again_at < 0 ? 0 : static_cast<std::int64_t>(cursor.peek().header.size());
    const auto found = co_await find_valid_batches(fd, file_base, cursor.position() + intact, size, segment.end);
    if (!found) result = std::unexpected(found.error());
    else if (found->first_at >= 0) {
      if (scan_.fault->valid_again_at < 0) scan_.fault->valid_again_at = found->first_at;
      scan_.fault->valid_until = std::max(scan_.fault->valid_until, found->end);
    }
  }
  co_await close_file(context_.port, fd);
  if (error < 0) co_return io_error(path, "read", error);
  scan_.segments.push_back(std::move(segment));
  co_return result;
}

Task<std::int32_t> SegmentScanner::read_more(const Segment& segment, BatchCursor& cursor, std::size_t needed) {
  std::int32_t error = co_await cursor.fill(needed);
  if (error != -EIO || !context_.options.accept_data_loss) co_return error;
  if (!cursor.reads_single_batches()) {
    cursor.read_single_batches();
    co_return 0;  // the caller tries again
  }
  set_fault(segment, cursor.position(), "a readable batch", "a read error (EIO)");
  scan_.fault->is_unreadable = true;
  co_return 0;
}

bool SegmentScanner::add_batch(Segment& segment, const BatchHeader& header, std::int64_t position) {
  const EpochCheck epoch = check_epoch(header, scan_.epochs.empty() ? header.epoch : scan_.epochs.back().epoch, mark_);
  if (header.base_offset != segment.end) {
    set_fault(segment, position, "a batch at offset " + std::to_string(segment.end.value),
              "a batch at offset " + std::to_string(header.base_offset.value));
  } else if (!epoch.valid) {
    const std::string previous = scan_.epochs.empty() ? ""
                                                      : " (the previous batch has epoch " +
                                                            std::to_string(scan_.epochs.back().epoch.value) + ")";
    set_fault(segment, position, "epoch " + std::to_string(epoch.expected.value) + previous,
              "epoch " + std::to_string(header.epoch.value));
  } else if (header.last_offset().value - segment.base.value > INT32_MAX || position > INT32_MAX) {
    set_fault(segment, position, "a segment of less than 2^31 offsets and bytes", "a larger segment");
  }
  if (scan_.fault) {
    // The batch itself is intact, so the fault does not come from an incomplete write.
    scan_.fault->valid_again_at = position;
    scan_.fault->valid_until = Offset{segment.end.value + header.record_count};
    return false;
  }
  const Epoch last_epoch = scan_.epochs.empty() ? Epoch{0} : scan_.epochs.back().epoch;
  if (scan_.epochs.empty() || header.epoch > last_epoch) scan_.epochs.push_back({header.epoch, header.base_offset});
  if (mark_ && scan_.mark_fit == Scan::MarkFit::none) compare_with_mark(header);
  segment.add(header);
  scan_.last = {0, segment.end, segment.base, segment.size, header.epoch, header.crc};
  return true;
}

void SegmentScanner::set_fault(const Segment& segment, std::int64_t position, std::string expected, std::string found) {
  ScanFault fault;
  fault.path = context_.path(segment.file_name());
  fault.position = position;
  fault.expected = std::move(expected);
  fault.found = std::move(found);
  scan_.fault = std::move(fault);
}

void SegmentScanner::compare_with_mark(const BatchHeader& header) {
  if (end_of(header) < mark_->end) return;
  const bool same = end_of(header) == mark_->end && header.epoch == mark_->epoch && header.crc == mark_->batch_crc;
  if (same) scan_.mark_fit = Scan::MarkFit::fits;
  else if (header.base_offset < mark_->end) scan_.mark_fit = Scan::MarkFit::contradicted;
}

bool SegmentScanner::history_contradicts_mark() const {
  if (!scan_.epochs.empty() && scan_.epochs.back().epoch > mark_->epoch) return true;
  return std::any_of(recorded_.begin(), recorded_.end(), [this](const core::EpochStart& entry) {
    return entry.epoch > mark_->epoch && entry.start < mark_->end;
  });
}

// The flush mark may be older than the last segment, so it does not show where the lost data ends. This function
// searches a later segment for the end of its last valid batch.
Task<Result<void>> SegmentScanner::find_end_of_loss(Offset base) {
  const std::string path = context_.path(segment_file_name(base, log_suffix));
  const std::int64_t size = context_.port.file_size(path.c_str());
  if (size < 0) co_return io_error(path, "get the size", size);
  const std::int32_t fd = co_await open_file(context_.port, path, O_RDONLY);
  if (fd < 0) co_return io_error(path, "open", fd);
  const auto found = co_await find_valid_batches(fd, base, 0, size, base);
  co_await close_file(context_.port, fd);
  if (!found) co_return std::unexpected(found.error());
  scan_.fault->valid_until = std::max(scan_.fault->valid_until, found->end);
  co_return Result<void>();
}

// The flush mark is a limit only if it describes this log. Java's controller can have replaced the end of the log, and
// does not update the mark.
Offset SegmentScanner::highest_end(Offset file, std::int64_t position, const BatchHeader& header) const {
  const auto next = std::upper_bound(bases_.begin() + 1, bases_.end(), file);
  if (next != bases_.end()) return *next;
  const bool is_before_mark =
      mark_ && mark_->segment_base == file && position < mark_->position && header.epoch <= mark_->epoch;
  const auto has_epoch_of_mark = [this](const core::EpochStart& entry) { return entry.epoch == mark_->epoch; };
  if (is_before_mark && std::ranges::any_of(recorded_, has_epoch_of_mark) && !history_contradicts_mark())
    return mark_->end;
  return Offset{INT64_MAX};
}

// After a read error with --accept-data-loss, lets the cursor continue behind the unreadable page.
bool SegmentScanner::passes_unreadable_page(BatchCursor& cursor, std::int32_t error) const {
  if (error != -EIO || !context_.options.accept_data_loss) return false;
  cursor.reads_single_batches() ? cursor.skip_unreadable_page() : cursor.read_single_batches();
  return true;
}

Task<Result<SegmentScanner::ValidBatches>> SegmentScanner::find_valid_batches(ring::Fd fd, Offset file,
                                                                              std::int64_t position, std::int64_t size,
                                                                              Offset from) {
  const std::string path = context_.path(segment_file_name(file, log_suffix));
  ValidBatches batches;
  std::int64_t behind_exact = -1;
  bool is_confirmed = false;  // the batch behind the exact one continues its offsets
  Offset end_of_exact{0};
  BatchCursor cursor(context_.port, fd, position, size, context_.options.bytes_per_scan);
  while (!cursor.at_end()) {
    const Bytes window = cursor.window();
    if (window.size() <= batch_format::magic_at) {
      if (size - cursor.position() < static_cast<std::int64_t>(batch_format::records_at)) break;
      const std::int32_t error = co_await cursor.fill(batch_format::records_at);
      if (error < 0 && !passes_unreadable_page(cursor, error)) co_return io_error(path, "read", error);
      continue;
    }
    if (window[batch_format::magic_at] != std::byte{static_cast<unsigned char>(batch_format::magic)}) {
      cursor.advance(1);
      continue;
    }
    const BatchCheck check = cursor.peek();
    if (check.outcome == BatchCheck::Outcome::need_more && check.needed <= max_batch_bytes) {
      const std::int32_t error = co_await cursor.fill(check.needed);
      if (error < 0 && !passes_unreadable_page(cursor, error)) co_return io_error(path, "read", error);
      continue;
    }
    // No checksum covers the offset of a batch, so an earlier batch can claim any offset. The batch behind it shows
    // this.
    if (check.outcome == BatchCheck::Outcome::valid && !is_confirmed) {
      is_confirmed = cursor.position() == behind_exact && check.header.base_offset == end_of_exact;
      if (check.header.base_offset <= from) batches.exact_at = -1;
      if (check.header.base_offset == from && from < highest_end(file, cursor.position(), check.header)) {
        batches.exact_at = cursor.position();
        end_of_exact = end_of(check.header);
        behind_exact = cursor.position() + static_cast<std::int64_t>(check.header.size());
      }
    }
    // Each record has at least one byte. So if the offset of a batch is above `from` by more than the number of
    // searched bytes, the batch cannot belong to this segment.
    const bool later = check.outcome == BatchCheck::Outcome::valid && check.header.base_offset >= from &&
                       check.header.base_offset.value - from.value <= size - position;
    if (later) {
      if (scan_.fault) scan_.lost_topics.add(check.header, cursor.bytes(check));
      if (batches.first_at < 0) batches.first_at = cursor.position();
      batches.end =
          std::max(batches.end, std::min(end_of(check.header), highest_end(file, cursor.position(), check.header)));
    }
    cursor.advance(later ? check.header.size() : 1);
  }
  co_return batches;
}

void LostTopics::add(const BatchHeader& header, Bytes batch) {
  if (header.is_control()) return;
  Arena arena;
  RecordIterator iterator(header, batch);
  while (const auto record = iterator.next()) {
    const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
    if (!frame) continue;
    if (frame->type == records::RecordType::topic) {
      if (const auto topic = records::decode_body<records::TopicRecord>(*frame, arena))
        topics_[topic->topic_id] = {std::string(topic->name), record->offset};
    } else if (frame->type == records::RecordType::remove_topic) {
      if (const auto topic = records::decode_body<records::RemoveTopicRecord>(*frame, arena))
        topics_.erase(topic->topic_id);
    }
  }
}

std::string LostTopics::to_text(Offset from) const {
  constexpr std::size_t max_named = 20;
  std::vector<std::string_view> names;
  for (const auto& entry : topics_)
    if (entry.second.offset >= from) names.emplace_back(entry.second.name);
  if (names.empty()) return "No readable record among them creates a topic, but the damaged or missing ones may";
  std::ranges::sort(names);
  std::string text = "They create at least these topics: ";
  for (std::size_t i = 0; i < std::min(names.size(), max_named); ++i) text.append(i > 0 ? ", " : "").append(names[i]);
  if (names.size() > max_named) text += " and " + std::to_string(names.size() - max_named) + " more";
  return text;
}

}  // namespace hayward::log
