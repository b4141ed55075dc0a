// Reads Kafka's primitive types from bytes that came from the network. After an error (not enough bytes, an impossible
// length or count, a varint that is too long), all later reads return zero values and ok() stays false. So a decoder
// checks ok() only once, at its end. The reader copies only text that is not valid UTF-8 (see utf8.h). It does not
// trust a length that the sender claims: it allocates memory only for bytes that were received.
// Owner: the owner of the bytes. Runs on any shard.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/uuid.h"

namespace hayward {

class Reader {
 public:
  explicit Reader(Bytes bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  bool ok() const { return ok_; }
  void fail() {
    ok_ = false;
    at_ = end_;
  }
  std::size_t remaining() const { return static_cast<std::size_t>(end_ - at_); }
  Bytes rest() const { return {at_, remaining()}; }

  bool read_bool() { return read_i8() != 0; }
  std::int8_t read_i8() { return static_cast<std::int8_t>(fixed<std::uint8_t>()); }
  std::int16_t read_i16() { return static_cast<std::int16_t>(fixed<std::uint16_t>()); }
  std::uint16_t read_u16() { return fixed<std::uint16_t>(); }
  std::int32_t read_i32() { return static_cast<std::int32_t>(fixed<std::uint32_t>()); }
  std::uint32_t read_u32() { return fixed<std::uint32_t>(); }
  std::int64_t read_i64() { return static_cast<std::int64_t>(fixed<std::uint64_t>()); }
  double read_f64() { return std::bit_cast<double>(fixed<std::uint64_t>()); }
  Uuid read_uuid() {
    const auto hi = fixed<std::uint64_t>();
    return {hi, fixed<std::uint64_t>()};
  }
  std::uint32_t read_uvarint();  // at most 5 bytes
  std::int32_t read_varint();    // zig-zag
  std::int64_t read_varlong();   // zig-zag, at most 10 bytes

  // Reads `length` raw bytes. It is an error if fewer bytes remain.
  Bytes read_raw(std::size_t length);

  // Strings and bytes have a classic form (length as int16 or int32, -1: null) and a compact form (length + 1 as
  // uvarint, 0: null). In the functions without "nullable", null is an error.
  std::string_view read_string(bool compact, Arena& arena);
  std::optional<std::string_view> read_nullable_string(bool compact, Arena& arena);
  // Returns the bytes of a nullable string without decoding them, for callers that have no arena.
  std::optional<std::string_view> read_undecoded_string(bool compact);
  Bytes read_bytes(bool compact);
  std::optional<Bytes> read_nullable_bytes(bool compact);

  // Reads the number of elements of an array; -1: null. A count above remaining() / min_element_size is an error:
  // the remaining bytes cannot contain so many elements.
  std::int32_t read_count(bool compact, std::size_t min_element_size);

 private:
  static constexpr std::int64_t max_elements = 1'000'000;  // the longest array that Kafka reads

  std::uint32_t read_long_uvarint();
  template <class T>
  T fixed() {
    if (remaining() < sizeof(T)) [[unlikely]] {
      fail();
      return 0;
    }
    T value;
    std::memcpy(&value, at_, sizeof(T));
    at_ += sizeof(T);
    if constexpr (std::endian::native == std::endian::little && sizeof(T) > 1) value = std::byteswap(value);
    return value;
  }

  const std::byte* at_;
  const std::byte* end_;
  bool ok_ = true;
};

// Every record needs the following functions many times, so they are inline.

inline std::uint32_t Reader::read_uvarint() {
  if (at_ != end_ && std::to_integer<std::uint32_t>(*at_) < 0x80) return std::to_integer<std::uint32_t>(*at_++);
  return read_long_uvarint();
}

inline std::int32_t Reader::read_varint() {
  const std::uint32_t v = read_uvarint();
  return static_cast<std::int32_t>(v >> 1) ^ -static_cast<std::int32_t>(v & 1);
}

inline Bytes Reader::read_raw(std::size_t length) {
  if (remaining() < length) {
    fail();
    return {};
  }
  const Bytes bytes{at_, length};
  at_ += length;
  return bytes;
}

inline std::int32_t Reader::read_count(bool compact, std::size_t min_element_size) {
  const std::int64_t count = compact ? std::int64_t{read_uvarint()} - 1 : std::int64_t{read_i32()};
  if (!ok_) return 0;
  if (count < -1 || count > max_elements ||
      (count > 0 && static_cast<std::uint64_t>(count) * (min_element_size ? min_element_size : 1) > remaining())) {
    fail();
    return 0;
  }
  return static_cast<std::int32_t>(count);
}

}  // namespace hayward
