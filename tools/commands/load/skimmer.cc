// See skimmer.h.
#include "tools/commands/load/skimmer.h"

#include <algorithm>
#include <utility>

#include "net/wire/frame.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/runtime/codec.h"
#include "schemas/runtime/writer.h"

namespace hayward::tools {
namespace {

constexpr std::size_t head_bytes = 96;  // in a usual response, the records begin within this many bytes
constexpr std::size_t look_ahead_bytes = 2048;
constexpr std::size_t batch_header_bytes = batch_format::records_at;
constexpr std::uint32_t no_element = 1, one_element = 2;  // the length of a compact array is one too large

// Reads the fields before the records. Returns false if the response is not about exactly one partition.
bool skip_to_records(Reader& reader, Skimmer::Kind kind) {
  reader.read_raw(4 + 4);  // size, correlation id
  skip_tagged_fields(reader);
  if (kind == Skimmer::Kind::fetch) {
    reader.read_raw(4 + 2 + 4);  // throttle time, error, session
    if (reader.read_uvarint() != one_element) return false;
    reader.read_raw(16);  // topic id
    if (reader.read_uvarint() != one_element) return false;
    reader.read_raw(4 + 2 + 8 + 8 + 8);                    // partition, error, three offsets
    if (reader.read_uvarint() > no_element) return false;  // aborted transactions
    reader.read_raw(4);                                    // preferred replica
    return true;
  }
  reader.read_raw(4 + 2);  // throttle time, error
  if (reader.read_uvarint() != one_element) return false;
  reader.read_raw(std::max(reader.read_uvarint(), no_element) - no_element);  // topic name
  if (reader.read_uvarint() != one_element) return false;
  reader.read_raw(4 + 2 + 8 + 4);  // partition, error, snapshot id
  skip_tagged_fields(reader);
  reader.read_raw(8 + 8);  // size, position
  return true;
}

// Moves bytes from the beginning of `from` to `to`, until that has `size` bytes.
void fill_up(Buffer& to, std::size_t size, Bytes& from) {
  const Bytes part = from.first(std::min(from.size(), size - to.size()));
  to.insert(to.end(), part.begin(), part.end());
  from = from.subspan(part.size());
}

}  // namespace

void Skimmer::begin(Kind kind) {
  kind_ = kind;
  kept_.clear();
  split_header_.clear();
  received_ = frame_size_ = records_size_ = position_ = next_batch_ = 0;
  has_head_ = false;
  last_batch_.reset();
}

Skimmer::Status Skimmer::feed(Bytes bytes) {
  received_ += bytes.size();
  if (!has_head_) {
    fill_up(kept_, head_bytes, bytes);
    if (kept_.size() < net::frame_prefix_bytes) return Status::incomplete;
    const net::Frame frame = net::next_frame(kept_, largest_load_response);
    if (frame.status == net::FrameStatus::bad_size) return Status::malformed;
    frame_size_ = net::frame_prefix_bytes + static_cast<std::size_t>(frame.size);
    if (kept_.size() < std::min(head_bytes, frame_size_)) return Status::incomplete;
    has_head_ = true;
    cut_records();
  }
  if (received_ > frame_size_) return Status::malformed;
  take(bytes);
  if (received_ < frame_size_) return Status::incomplete;
  if (position_ < records_size_) return Status::malformed;
  Writer(MutableBytes(kept_).first(net::frame_prefix_bytes))
      .write_i32(static_cast<std::int32_t>(kept_.size() - net::frame_prefix_bytes));
  return Status::complete;
}

void Skimmer::cut_records() {
  Reader reader(kept_);
  if (!skip_to_records(reader, kind_)) return;
  const std::size_t length_at = kept_.size() - reader.remaining();
  const std::uint32_t length = reader.read_uvarint();
  if (!reader.ok() || length <= no_element) return;
  records_size_ = length - no_element;
  const Bytes rest = reader.rest();
  const Buffer behind(rest.begin(), rest.end());
  kept_.resize(length_at);
  kept_.push_back(std::byte{no_element});
  take(behind);
}

void Skimmer::take(Bytes bytes) {
  const Bytes records = bytes.first(std::min(bytes.size(), records_size_ - position_));
  if (kind_ == Kind::fetch) follow_batches(records);
  position_ += records.size();
  const Bytes rest = bytes.subspan(records.size());
  kept_.insert(kept_.end(), rest.begin(), rest.end());
}

// `bytes` begin at position_. Of all batches but the last, only the length is read.
void Skimmer::follow_batches(Bytes bytes) {
  Bytes last;
  if (!split_header_.empty()) {
    Bytes from = bytes;
    fill_up(split_header_, batch_header_bytes, from);
    if (split_header_.size() < batch_header_bytes) return;
    if (step_over_batch(split_header_)) last = split_header_;
  }
  const std::size_t end = position_ + bytes.size();
  while (next_batch_ < end && end - next_batch_ >= batch_header_bytes) {
    const Bytes header = bytes.subspan(next_batch_ - position_);
    // Each length tells where the next one is, so without this hint the processor would wait for memory at each batch.
    if (header.size() > look_ahead_bytes) {
      for (std::size_t line = 0; line < 4; ++line) __builtin_prefetch(header.data() + look_ahead_bytes - 64 * line);
    }
    if (step_over_batch(header)) last = header;
  }
  if (const auto header = parse_batch_header(last)) last_batch_ = *header;
  const Bytes split = next_batch_ < end ? bytes.subspan(next_batch_ - position_) : Bytes{};
  split_header_.assign(split.begin(), split.end());
}

// Returns false if the records do not contain the whole batch.
inline bool Skimmer::step_over_batch(Bytes header) {
  const auto length = static_cast<std::uint32_t>(Reader(header.subspan(batch_format::length_at)).read_i32());
  const std::size_t size = batch_format::length_overhead + length;
  const bool is_whole = size >= batch_header_bytes && size <= records_size_ - next_batch_;
  next_batch_ = is_whole ? next_batch_ + size : SIZE_MAX;
  return is_whole;
}

}  // namespace hayward::tools
