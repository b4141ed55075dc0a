// See fetch_pieces.h.
#include "engine/core/shards/fetch_pieces.h"

#include <algorithm>

#include "schemas/batch/batch_reader.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/writer.h"

namespace hayward::core {
namespace {

// A part has only whole batches.
bool reaches(const SharedBytes& records, Offset end) {
  if (records.parts.empty()) return true;
  Bytes rest = records.parts.back();
  while (const auto batch = parse_batch_header(rest)) {
    if (batch->size() >= rest.size()) return batch->last_offset().value + 1 >= end.value;
    rest = rest.subspan(batch->size());
  }
  return true;
}

// The records follow the high watermark, two more offsets, an empty list and the id of a replica.
void remove_high_watermark(Buffer& head) {
  constexpr std::size_t distance_to_records = 3 * sizeof(std::int64_t) + 1 + sizeof(std::int32_t);
  HAYWARD_ASSERT(head.size() > distance_to_records, "a Fetch response with records has a partition");
  Writer(MutableBytes(head).last(distance_to_records)).write_i64(no_offset.value);
}

}  // namespace

// A replica that gives up a fetch closes its connection, and asks for the same offset again.
bool FetchPieces::has_slow_link(const Fetch& fetch) const {
  const auto at = behind_.find(fetch.replica);
  if (at == behind_.end()) return false;
  const LastResponse& last = at->second;
  return last.has_slow_link || (last.was_large && last.from == fetch.from);
}

std::size_t FetchPieces::most_bytes(const Fetch& fetch, std::size_t sharing) const {
  const std::size_t piece = limits_.fetch_bytes_for_one_of(sharing);
  if (fetch.asked_bytes <= piece) return fetch.asked_bytes;
  if (fetch.replica < NodeId{0} || has_slow_link(fetch)) return piece;
  return std::clamp(limits_.fetch_round_bytes / std::max<std::size_t>(sharing, 1), piece, fetch.asked_bytes);
}

void FetchPieces::finish(const Fetch& fetch, std::size_t limit, const SharedBytes& records, Buffer& head) {
  if (fetch.replica < NodeId{0}) return;
  const std::size_t bytes = records.size();
  const bool is_cut = limit < fetch.asked_bytes && !reaches(records, fetch.to);
  const bool is_large = bytes > limits_.max_catch_up_piece_bytes;
  if (!is_cut && !is_large) {
    behind_.erase(fetch.replica);
    return;
  }
  const bool is_slow = has_slow_link(fetch);
  if (behind_.size() > max_observers) behind_.clear();  // any client can claim to be a replica
  LastResponse& last = behind_[fetch.replica];
  const std::size_t sum = bytes + (last.connection == fetch.connection ? last.bytes_without_watermark : 0);
  const bool hides = is_cut && sum < fetch.asked_bytes;
  if (hides) remove_high_watermark(head);
  last = {fetch.connection, fetch.from, is_large, is_slow, hides ? sum : 0};
}

}  // namespace hayward::core
