// Splits received bytes into Kafka frames: an int32 size, then this number of bytes.
// Owner: the net. Pure functions, which run on any shard.
#pragma once

#include <cstddef>
#include <cstdint>

#include "schemas/runtime/bytes.h"

namespace hayward::net {

inline constexpr std::size_t frame_prefix_bytes = 4;

enum class FrameStatus : std::uint8_t { complete, incomplete, bad_size };

struct Frame {
  FrameStatus status = FrameStatus::incomplete;
  Bytes payload;             // set if complete: the bytes after the size field, as a view into the input
  std::size_t consumed = 0;  // set if complete: bytes of the size field and the payload
  std::int32_t size = 0;     // value of the size field
};

// Returns the first frame of `input`. The status is bad_size if the size is zero, negative or above max_bytes. This
// check needs only the size field, so a refused frame takes no memory.
Frame next_frame(Bytes input, std::int32_t max_bytes);

// Guesses from the first four bytes which protocol a client uses instead of Kafka's: "TLS", "HTTP" or "SSH". Returns
// nullptr if the bytes match none of these.
const char* guess_protocol(Bytes input);

}  // namespace hayward::net
