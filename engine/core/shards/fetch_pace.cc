// See fetch_pace.h.
#include "engine/core/shards/fetch_pace.h"

#include <algorithm>

#include "schemas/batch/batch_reader.h"
#include "schemas/records/frame.h"

namespace hayward::core {
namespace {

bool has_only_routine_records(const EncodedBatch& batch) {
  using records::RecordType;
  const auto header = parse_batch_header(batch.bytes);
  if (!header || header->is_control()) return false;
  RecordIterator all(*header, batch.bytes);
  while (const auto record = all.next()) {
    const auto frame = records::parse_frame(record->value.value_or(Bytes{}));
    if (!frame) return false;
    if (frame->type != RecordType::topic && frame->type != RecordType::partition && frame->type != RecordType::config &&
        frame->type != RecordType::no_op) {
      return false;
    }
  }
  return true;
}

}  // namespace

void FetchPace::committed(const EncodedBatch& batch) {
  routine_bytes_ += batch.bytes.size();
  if (routine_bytes_ < limits_.fetch_bytes_per_slice && has_only_routine_records(batch)) return;
  last_urgent_ = batch.last;
  routine_bytes_ = 0;
}

void FetchPace::sent(std::size_t responses, std::size_t brokers, MonoTime now) {
  last_slice_ = now;
  if (now < rest_until_) return;  // an urgent slice does not delay the following ones
  const auto sharing = static_cast<std::int64_t>(std::max({brokers, responses, std::size_t{1}}));
  const std::int64_t each_ns = std::min(limits_.ns_per_paced_fetch, limits_.max_fetch_round_ns / sharing);
  // Quiet time is saved up for two rounds.
  rest_until_ =
      std::max(rest_until_, now + -2 * limits_.max_fetch_round_ns) + each_ns * static_cast<std::int64_t>(responses);
}

}  // namespace hayward::core
