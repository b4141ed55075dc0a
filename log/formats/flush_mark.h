// The flush mark: the last position that this node has flushed and may have acknowledged to other nodes. It is kept in
// a separate file, because the log itself must have exactly Kafka's format. After a crash, recovery uses the mark to
// distinguish an incomplete last write, which it removes, from damage to acknowledged data, which it reports.
//
// The file has two slots, each in its own disk sector. They are written in turn, so that a torn write leaves the other
// slot intact. The fields of a slot, with their byte positions:
//   0 "HWFM"  4 version i16  6 unused i16 (0)  8 sequence i64  16 end offset i64  24 segment base i64
//   32 position i64  40 epoch i32  44 batch crc u32  48 CRC32C of bytes 0..47
// Owner: the log. Runs on shard 0 and in the tools.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::log {

struct FlushMark {
  std::int64_t sequence = 0;    // increases with each write; the slot with the higher number is the newer one
  Offset end{0};                // all offsets below it are flushed
  Offset segment_base{0};       // base offset of the segment that holds the last flushed batch
  std::int64_t position = 0;    // end of the last flushed batch in the segment file
  Epoch epoch{0};               // epoch of the last flushed batch; 0 if no batch is flushed
  std::uint32_t batch_crc = 0;  // checksum of the last flushed batch
  friend bool operator==(const FlushMark&, const FlushMark&) = default;
};

inline constexpr std::size_t flush_mark_slot_bytes = 512;
inline constexpr std::size_t flush_mark_file_bytes = 2 * flush_mark_slot_bytes;

using FlushMarkSlot = std::array<std::byte, flush_mark_slot_bytes>;

FlushMarkSlot encode_flush_mark(const FlushMark& mark);
// The file position at which the mark with this sequence number is stored.
inline constexpr std::uint64_t flush_mark_offset(std::int64_t sequence) {
  return static_cast<std::uint64_t>(sequence & 1) * flush_mark_slot_bytes;
}
// Returns the newer of the intact slots, or nullopt if no slot is intact or the file has an unknown version.
std::optional<FlushMark> decode_flush_mark(Bytes file);

}  // namespace hayward::log
