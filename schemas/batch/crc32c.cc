#include "schemas/batch/crc32c.h"

#include <array>
#include <cstring>

#if defined(__x86_64__)
#include <nmmintrin.h>
#elif defined(__AARCH64EL__)
#include <arm_acle.h>
#endif

namespace hayward {
namespace {

constexpr std::uint32_t reflected_polynomial = 0x82F63B78;

constexpr std::array<std::uint32_t, 256> table = [] {
  std::array<std::uint32_t, 256> t{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) ? reflected_polynomial : 0);
    t[i] = crc;
  }
  return t;
}();

#if defined(__x86_64__)
#define HAYWARD_CRC_TARGET __attribute__((target("sse4.2")))
bool has_instruction() { return __builtin_cpu_supports("sse4.2"); }
HAYWARD_CRC_TARGET std::uint64_t add_word(std::uint64_t crc, std::uint64_t word) { return _mm_crc32_u64(crc, word); }
#elif defined(__AARCH64EL__)
#define HAYWARD_CRC_TARGET __attribute__((target("+crc")))
// Asks the processor, as CPUID does on x86-64. Programs may read this register since Linux 4.11.
bool has_instruction() {
  static const bool has_it = [] {
    std::uint64_t features = 0;
    asm volatile("mrs %0, ID_AA64ISAR0_EL1" : "=r"(features));
    return ((features >> 16) & 0xf) != 0;
  }();
  return has_it;
}
HAYWARD_CRC_TARGET std::uint64_t add_word(std::uint64_t crc, std::uint64_t word) {
  return __crc32cd(static_cast<std::uint32_t>(crc), word);
}
#endif

#if defined(HAYWARD_CRC_TARGET)
// The instruction takes up to three cycles, but many processors can begin one in each cycle. So three neighbouring
// lanes of the input are computed side by side. A CRC is linear: the state after two lanes is the state of the first
// one, moved over a lane of zeros, XOR the state that the second one gives alone.
constexpr std::size_t lane_bytes = 512;

// What a lane of zeros makes of each value of each of the four bytes of the state.
constexpr auto lane_tables = [] {
  std::array<std::array<std::uint32_t, 256>, 4> tables{};
  for (unsigned bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = 1U << bit;
    for (std::size_t i = 0; i < lane_bytes; ++i) crc = (crc >> 8) ^ table[crc & 0xff];
    const unsigned value = 1U << (bit % 8);
    for (unsigned lower = 0; lower < value; ++lower) tables[bit / 8][value | lower] = crc ^ tables[bit / 8][lower];
  }
  return tables;
}();

std::uint64_t move_over_lane(std::uint64_t crc) {
  return lane_tables[0][crc & 0xff] ^ lane_tables[1][(crc >> 8) & 0xff] ^ lane_tables[2][(crc >> 16) & 0xff] ^
         lane_tables[3][(crc >> 24) & 0xff];
}

std::uint64_t word_at(const std::byte* at) {
  std::uint64_t word;
  std::memcpy(&word, at, 8);
  return word;
}

HAYWARD_CRC_TARGET std::uint32_t crc32c_by_instruction(Bytes bytes, std::uint32_t so_far) {
  std::uint64_t crc = ~so_far;
  const std::byte* at = bytes.data();
  std::size_t left = bytes.size();
  for (; left >= 3 * lane_bytes; at += 3 * lane_bytes, left -= 3 * lane_bytes) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t i = 0; i < lane_bytes; i += 8) {
      crc = add_word(crc, word_at(at + i));
      second = add_word(second, word_at(at + lane_bytes + i));
      third = add_word(third, word_at(at + 2 * lane_bytes + i));
    }
    crc = move_over_lane(move_over_lane(crc) ^ second) ^ third;
  }
  for (; left >= 8; at += 8, left -= 8) crc = add_word(crc, word_at(at));
  return crc32c_by_table({at, left}, ~static_cast<std::uint32_t>(crc));
}
#endif

}  // namespace

std::uint32_t crc32c_by_table(Bytes bytes, std::uint32_t so_far) {
  std::uint32_t crc = ~so_far;
  for (const std::byte b : bytes) crc = (crc >> 8) ^ table[(crc ^ static_cast<std::uint32_t>(b)) & 0xff];
  return ~crc;
}

std::uint32_t crc32c(Bytes bytes, std::uint32_t so_far) {
#if defined(HAYWARD_CRC_TARGET)
  if (has_instruction()) return crc32c_by_instruction(bytes, so_far);
#endif
  return crc32c_by_table(bytes, so_far);
}

}  // namespace hayward
