// Reads a response to Fetch or FetchSnapshot piece by piece, and drops its records. Thousands of observers each receive
// the whole log, but need only to know how far they have come. So no copy of the records is made.
#pragma once

#include <cstdint>
#include <optional>

#include "schemas/batch/format.h"
#include "schemas/runtime/bytes.h"

namespace hayward::tools {

// The responses of a load are never larger.
inline constexpr std::int32_t largest_load_response = 64 << 20;

class Skimmer {
 public:
  enum class Kind : std::uint8_t { fetch, snapshot };  // Fetch from version 13 on, and FetchSnapshot
  enum class Status : std::uint8_t { incomplete, complete, malformed };

  // Prepares for the next response.
  void begin(Kind kind);
  // Takes the next bytes of the response, which begins with its size. Bytes behind its end are malformed.
  Status feed(Bytes bytes);

  // The next three functions describe a complete response.
  // The response with its size, and with empty records. If it has an unusual form, it is unchanged.
  Bytes frame() const { return kept_; }
  std::size_t dropped_bytes() const { return records_size_; }
  // The header of the last complete batch among the dropped records of a Fetch response.
  const std::optional<BatchHeader>& last_batch() const { return last_batch_; }

 private:
  void cut_records();
  void take(Bytes bytes);
  void follow_batches(Bytes bytes);
  bool step_over_batch(Bytes header);

  Kind kind_ = Kind::fetch;
  Buffer kept_;
  std::size_t received_ = 0;
  std::size_t frame_size_ = 0;  // with the size field; 0: not known yet
  bool has_head_ = false;
  std::size_t records_size_ = 0;
  std::size_t position_ = 0;    // in the records: how many bytes have arrived
  std::size_t next_batch_ = 0;  // in the records: where the next batch begins; SIZE_MAX if no complete one follows
  Buffer split_header_;         // the beginning of the header at next_batch_
  std::optional<BatchHeader> last_batch_;
};

}  // namespace hayward::tools
