#include "schemas/runtime/reader.h"

#include "schemas/runtime/utf8.h"

namespace hayward {

std::uint32_t Reader::read_long_uvarint() {
  std::uint32_t value = 0;
  for (int shift = 0; shift <= 28; shift += 7) {
    const auto byte = fixed<std::uint8_t>();
    value |= static_cast<std::uint32_t>(byte & 0x7f) << shift;
    if (!(byte & 0x80)) return value;
  }
  fail();
  return 0;
}

std::int64_t Reader::read_varlong() {
  std::uint64_t value = 0;
  for (int shift = 0; shift <= 63; shift += 7) {
    const auto byte = fixed<std::uint8_t>();
    value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    if (!(byte & 0x80)) return static_cast<std::int64_t>(value >> 1) ^ -static_cast<std::int64_t>(value & 1);
  }
  fail();
  return 0;
}

std::optional<std::string_view> Reader::read_undecoded_string(bool compact) {
  const std::int64_t length = compact ? std::int64_t{read_uvarint()} - 1 : std::int64_t{read_i16()};
  if (!ok_ || length < 0) {
    if (length < -1) fail();
    return std::nullopt;
  }
  if (length > static_cast<std::int64_t>(max_text_bytes)) fail();
  return as_text(read_raw(ok_ ? static_cast<std::size_t>(length) : 0));
}

std::optional<std::string_view> Reader::read_nullable_string(bool compact, Arena& arena) {
  const auto bytes = read_undecoded_string(compact);
  if (!bytes) return std::nullopt;
  const std::string_view text = decode_utf8(*bytes, arena);
  if (!arena.may_decode(0)) fail();  // decode_utf8() makes invalid text longer, so the arena may now exceed its limit
  return text;
}

std::string_view Reader::read_string(bool compact, Arena& arena) {
  const auto text = read_nullable_string(compact, arena);
  if (!text) fail();
  return text.value_or(std::string_view{});
}

std::optional<Bytes> Reader::read_nullable_bytes(bool compact) {
  const std::int64_t length = compact ? std::int64_t{read_uvarint()} - 1 : std::int64_t{read_i32()};
  if (!ok_ || length < 0) {
    if (length < -1) fail();
    return std::nullopt;
  }
  return read_raw(static_cast<std::size_t>(length));
}

Bytes Reader::read_bytes(bool compact) {
  const auto bytes = read_nullable_bytes(compact);
  if (!bytes) fail();
  return bytes.value_or(Bytes{});
}

}  // namespace hayward
