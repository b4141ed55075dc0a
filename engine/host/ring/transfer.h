// Limits of the kernel for one system call.
// Owner: engine/host/ring.
#pragma once

#include <sys/uio.h>

#include <algorithm>
#include <climits>
#include <cstddef>
#include <span>

namespace hayward::ring {

constexpr std::size_t max_transfer_bytes = 0x7ffff000;
// A port accepts at most this many connections of one listener before its owner can stop it.
constexpr int max_accepts_at_once = 16;

inline unsigned length_of(std::size_t bytes) { return static_cast<unsigned>(std::min(bytes, max_transfer_bytes)); }
inline unsigned count_of(std::span<const iovec> parts) {
  return static_cast<unsigned>(std::min<std::size_t>(parts.size(), IOV_MAX));
}

}  // namespace hayward::ring
