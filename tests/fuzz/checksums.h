// Almost no random input has valid checksums, so the fuzzers of files correct them.
#pragma once

#include <cstdint>

#include "schemas/batch/crc32c.h"
#include "schemas/batch/format.h"

namespace hayward::test {

inline std::uint32_t big_endian(Bytes bytes, std::size_t at) {
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < 4; ++i) value = value << 8 | std::to_integer<std::uint32_t>(bytes[at + i]);
  return value;
}

// Corrects the checksum of each batch that has a valid length.
inline void correct_checksums(Buffer& file) {
  for (std::size_t at = 0; at + batch_format::records_at <= file.size();) {
    const std::size_t size = std::size_t{12} + big_endian(file, at + batch_format::length_at);
    if (size < batch_format::records_at || size > file.size() - at) return;
    const Bytes covered = Bytes(file).subspan(at + batch_format::attributes_at, size - batch_format::attributes_at);
    const std::uint32_t crc = crc32c(covered);
    for (std::size_t i = 0; i < 4; ++i)
      file[at + batch_format::crc_at + i] = static_cast<std::byte>(crc >> (24 - 8 * i));
    at += size;
  }
}

}  // namespace hayward::test
