// Memory for the decoded arrays of one request or record, and for its response. All memory is freed together by
// reset(), so objects in it must be trivially destructible. The memory that decoders use for input from the network can
// be limited.
// Owner: the code that handles the message, on the same shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <type_traits>
#include <vector>

namespace hayward {

class Arena {
 public:
  Arena() = default;
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  // Returns uninitialized memory for `count` objects. It is valid until reset().
  template <class T>
  T* allocate(std::size_t count) {
    static_assert(std::is_trivially_destructible_v<T>);
    return static_cast<T*>(allocate_bytes(count * sizeof(T), alignof(T)));
  }

  // Extends the last allocation in place. Returns false if `room` is not the last allocation or if its block is full.
  bool extend(const void* room, std::size_t from_bytes, std::size_t to_bytes);

  // Copies `text` into the arena.
  std::string_view copy(std::string_view text);

  // Frees everything and removes the limit. Keeps the first block (64 KiB) for the next use.
  void reset();

  std::size_t bytes_used() const { return used_; }

  // Limits the total memory for decoding. Building a response is not limited.
  void limit_decoding(std::size_t bytes) { limit_ = bytes; }
  // Returns true if a decoder may allocate `bytes` more. Once this function has returned false, is_exhausted() returns
  // true. So the caller knows that decoding failed because the message is too large, and not because it is malformed.
  bool may_decode(std::size_t bytes) {
    const bool fits = used_ <= limit_ && bytes <= limit_ - used_;
    exhausted_ = exhausted_ || !fits;
    return fits;
  }
  bool is_exhausted() const { return exhausted_; }

 private:
  // Each array of each record comes here, so the usual case is inline. An alignment is a power of two.
  void* allocate_bytes(std::size_t size, std::size_t alignment) {
    std::size_t gap = gap_before(next_, alignment);
    const auto room = static_cast<std::size_t>(end_ - next_);
    if (room <= gap || room - gap < size) [[unlikely]] {
      add_block(size + alignment);
      gap = gap_before(next_, alignment);
    }
    std::byte* const start = next_ + gap;
    next_ = start + size;
    used_ += size;
    return start;
  }
  static std::size_t gap_before(const std::byte* at, std::size_t alignment) {
    return (0 - reinterpret_cast<std::uintptr_t>(at)) & (alignment - 1);
  }
  void add_block(std::size_t least_bytes);

  struct Block {
    std::unique_ptr<std::byte[]> bytes;
    std::size_t size;
  };
  std::vector<Block> blocks_;
  std::byte* next_ = nullptr;
  std::byte* end_ = nullptr;
  std::size_t used_ = 0;
  std::size_t limit_ = SIZE_MAX;
  bool exhausted_ = false;
};

}  // namespace hayward
