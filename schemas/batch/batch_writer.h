// Builds one record batch. Records are added first; finish() adds the header and the checksum.
// Owner: the code that appends (the raft leader, the snapshot writer). Runs on shard 0.
#pragma once

#include <optional>

#include "schemas/batch/format.h"
#include "schemas/records/frame.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/writer.h"

namespace hayward {

enum class BatchKind { data, control };

class BatchBuilder {
 public:
  // `timestamp_ms` is the wall clock time of every record in the batch.
  BatchBuilder(Offset base_offset, Epoch epoch, std::int64_t timestamp_ms, BatchKind kind = BatchKind::data);

  // Adds a record with any content.
  void add(std::optional<Bytes> key, Bytes value);
  // Adds a metadata record. Its value is a frame, see schemas/records/frame.h. `version` must be a version of this
  // record type.
  template <class Record>
    requires requires { Record::api_key; }
  void add(const Record& record, std::int16_t version) {
    const std::size_t value_size = records::framed_size(record, version);
    Writer writer = begin_record(std::nullopt, value_size);
    records::write_frame(writer, record, version);
    end_record(writer);
  }

  // Makes room for a batch of this size, so that adding records does not move the earlier ones.
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }

  bool empty() const { return count_ == 0; }
  std::int32_t count() const { return count_; }
  // The number of bytes of the batch so far, including the header.
  std::size_t size() const { return bytes_.size(); }
  // The number of bytes that one more record would add, with a null key and a value of this size.
  std::size_t size_of_next(std::size_t value_size) const { return record_size(count_, std::nullopt, value_size); }
  // True if a record with a null key and a value of this size fits into an empty batch.
  static bool can_hold(std::size_t value_size);
  // The offset of the next record.
  Offset next_offset() const { return Offset{base_offset_.value + count_}; }

  // Returns the finished batch. At least one record must have been added. The builder cannot be used again.
  Buffer finish();

 private:
  static std::size_t body_size(std::int32_t offset_delta, std::optional<Bytes> key, std::size_t value_size);
  static std::size_t record_size(std::int32_t offset_delta, std::optional<Bytes> key, std::size_t value_size);
  // Writes the fields of a record that come before its value. Returns a writer with exactly enough room for the value
  // and the rest of the record.
  Writer begin_record(std::optional<Bytes> key, std::size_t value_size);
  void end_record(Writer& writer);

  Offset base_offset_;
  Epoch epoch_;
  std::int64_t timestamp_ms_;
  BatchKind kind_;
  std::int32_t count_ = 0;
  Buffer bytes_;
};

}  // namespace hayward
