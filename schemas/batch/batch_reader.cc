#include "schemas/batch/batch_reader.h"

#include <limits>

#include "schemas/batch/crc32c.h"

namespace hayward {
namespace {

bool has_valid_offsets(const BatchHeader& h) {
  return h.base_offset.value >= 0 && h.last_offset_delta >= 0 &&
         h.record_count == std::int64_t{h.last_offset_delta} + 1 &&
         h.base_offset.value <= std::numeric_limits<std::int64_t>::max() - h.last_offset_delta;
}

Bytes records_of(const BatchHeader& header, Bytes batch) {
  if (batch.size() < header.size()) return {};
  return batch.first(header.size()).subspan(batch_format::records_at);
}

// Reads a key or a value: a varint length (-1: null), then the bytes.
std::optional<Bytes> read_part(Reader& r) {
  const std::int32_t length = r.read_varint();
  if (length < 0) return std::nullopt;
  return r.read_raw(static_cast<std::size_t>(length));
}

// Reads a varint of at most three bytes, which must exist. Returns -1 if it is longer or negative.
inline std::int32_t read_short_varint(const std::byte*& at) {
  std::int32_t value = 0;
  for (int shift = 0; shift < 21; shift += 7) {
    const auto byte = static_cast<std::int32_t>(*at++);
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) return (value & 1) != 0 ? -1 : value >> 1;
  }
  return -1;
}

// A shortcut for nearly all records: those that are valid, have no key, and are smaller than 1 MiB. Returns the value,
// after which the record has one more byte. Returns no bytes for all other records.
Bytes value_of_usual_record(Bytes bytes, std::int32_t index) {
  constexpr std::size_t longest_start = 12;  // three varints and three single bytes
  if (bytes.size() < longest_start) return {};
  const std::byte* at = bytes.data();
  const std::int32_t length = read_short_varint(at);
  if (length <= 0 || length > bytes.data() + bytes.size() - at) return {};
  const std::byte* const headers = at + length - 1;
  ++at;                                  // attributes, unused
  if (*at++ != std::byte{0}) return {};  // timestamp delta
  if (read_short_varint(at) != index) return {};
  if (*at++ != std::byte{1}) return {};  // the length -1 of a null key
  const std::int32_t size = read_short_varint(at);
  if (size <= 0 || size != headers - at || *headers != std::byte{0}) return {};
  return {at, headers};
}

}  // namespace

std::expected<BatchHeader, BatchError> parse_batch_header(Bytes bytes) {
  if (bytes.size() < batch_format::records_at) return std::unexpected(BatchError::truncated);
  Reader r(bytes);
  BatchHeader h;
  h.base_offset = Offset{r.read_i64()};
  h.batch_length = r.read_i32();
  h.epoch = Epoch{r.read_i32()};
  const std::int8_t magic = r.read_i8();
  h.crc = r.read_u32();
  h.attributes = r.read_i16();
  h.last_offset_delta = r.read_i32();
  h.base_timestamp_ms = r.read_i64();
  h.max_timestamp_ms = r.read_i64();
  h.producer_id = r.read_i64();
  h.producer_epoch = r.read_i16();
  h.base_sequence = r.read_i32();
  h.record_count = r.read_i32();
  if (h.batch_length < 0 || h.size() < batch_format::records_at) return std::unexpected(BatchError::bad_length);
  if (magic != batch_format::magic) return std::unexpected(BatchError::bad_magic);
  if (!has_valid_offsets(h)) return std::unexpected(BatchError::bad_offsets);
  return h;
}

std::expected<BatchHeader, BatchError> check_batch(Bytes bytes) {
  const auto header = parse_batch_header(bytes);
  if (!header) return header;
  if (bytes.size() < header->size()) return std::unexpected(BatchError::truncated);
  const Bytes covered = bytes.first(header->size()).subspan(batch_format::attributes_at);
  if (crc32c(covered) != header->crc) return std::unexpected(BatchError::bad_crc);
  return header;
}

RecordIterator::RecordIterator(const BatchHeader& header, Bytes batch)
    : reader_(records_of(header, batch)), base_offset_(header.base_offset), count_(header.record_count) {
  if (batch.size() < header.size()) error_ = BatchError::truncated;
  else if (header.is_compressed()) error_ = BatchError::compressed;
}

std::optional<BatchRecord> RecordIterator::next() {
  if (error_) return std::nullopt;
  if (index_ == count_) {
    if (reader_.remaining() != 0) error_ = BatchError::record_trailing;
    return std::nullopt;
  }
  const Bytes rest = reader_.rest();
  if (const Bytes value = value_of_usual_record(rest, index_); !value.empty()) {
    reader_ = Reader(Bytes(value.data() + value.size() + 1, rest.data() + rest.size()));
    return BatchRecord{Offset{base_offset_.value + index_++}, std::nullopt, value};
  }
  const std::int32_t length = reader_.read_varint();
  if (!reader_.ok() || length <= 0) return stop(BatchError::record_truncated);
  Reader body(reader_.read_raw(static_cast<std::size_t>(length)));
  if (!reader_.ok()) return stop(BatchError::record_truncated);
  body.read_i8();  // attributes, unused
  const std::int64_t timestamp_delta = body.read_varlong();
  const std::int32_t offset_delta = body.read_varint();
  BatchRecord record;
  record.offset = Offset{base_offset_.value + index_};
  record.key = read_part(body);
  record.value = read_part(body);
  const std::int32_t headers = body.read_varint();
  if (!body.ok()) return stop(BatchError::record_truncated);
  if (timestamp_delta != 0) return stop(BatchError::record_timestamp);
  if (offset_delta != index_) return stop(BatchError::record_offset);
  if (headers != 0) return stop(BatchError::record_headers);
  if (body.remaining() != 0) return stop(BatchError::record_trailing);
  ++index_;
  return record;
}

std::optional<BatchRecord> RecordIterator::stop(BatchError error) {
  error_ = error;
  return std::nullopt;
}

}  // namespace hayward
