#include "schemas/runtime/arena.h"

#include <algorithm>
#include <cstring>

namespace hayward {
namespace {
constexpr std::size_t block_bytes = 64 * 1024;
}

std::string_view Arena::copy(std::string_view text) {
  if (text.empty()) return {"", 0};
  char* to = allocate<char>(text.size());
  std::memcpy(to, text.data(), text.size());
  return {to, text.size()};
}

bool Arena::extend(const void* room, std::size_t from_bytes, std::size_t to_bytes) {
  const auto* start = static_cast<const std::byte*>(room);
  if (start == nullptr || start + from_bytes != next_) return false;
  if (static_cast<std::size_t>(end_ - next_) < to_bytes - from_bytes) return false;
  next_ += to_bytes - from_bytes;
  used_ += to_bytes - from_bytes;
  return true;
}

void Arena::reset() {
  if (blocks_.size() > 1) blocks_.resize(1);
  if (!blocks_.empty()) {
    next_ = blocks_[0].bytes.get();
    end_ = next_ + blocks_[0].size;
  }
  used_ = 0;
  limit_ = SIZE_MAX;
  exhausted_ = false;
}

void Arena::add_block(std::size_t least_bytes) {
  const std::size_t size = std::max(block_bytes, least_bytes);
  blocks_.push_back({std::make_unique_for_overwrite<std::byte[]>(size), size});
  next_ = blocks_.back().bytes.get();
  end_ = next_ + size;
}

}  // namespace hayward
