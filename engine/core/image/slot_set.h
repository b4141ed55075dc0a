// An ordered set of 32-bit slot numbers, stored in sorted chunks. A walk can stop at any slot and continue later, even
// if the set has changed. The set needs about 3 bytes per entry, where std::set needs 40; a hash set would have no
// deterministic order.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace hayward::core {

class SlotSet {
  // The slots of a chunk have the same upper 16 bits, so only the lower ones are stored.
  struct Chunk {
    std::uint32_t from = 0;  // at most the first slot, and above all slots of the chunk before
    std::vector<std::uint16_t> lows;

    bool covers(std::uint32_t slot) const { return slot >> 16 == from >> 16; }
    std::uint32_t operator[](std::size_t i) const { return (from & 0xffff0000) | lows[i]; }
    // The position of the first member that is not below `slot`.
    std::size_t position(std::uint32_t slot) const;
  };

 public:
  // insert returns false if the slot was already in the set. erase returns false if it was not in the set.
  bool insert(std::uint32_t slot);
  bool erase(std::uint32_t slot);
  bool contains(std::uint32_t slot) const;
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // Returns the lowest member that is not below `slot`.
  std::optional<std::uint32_t> at_or_after(std::uint32_t slot) const;

  // Iterates in ascending order. The set must not change meanwhile.
  class Iterator {
   public:
    using value_type = std::uint32_t;
    using difference_type = std::ptrdiff_t;
    Iterator() = default;
    std::uint32_t operator*() const { return (*chunks_)[chunk_][at_]; }
    Iterator& operator++() {
      if (++at_ == (*chunks_)[chunk_].lows.size()) {
        ++chunk_;
        at_ = 0;
      }
      return *this;
    }
    Iterator operator++(int) {
      Iterator before = *this;
      ++*this;
      return before;
    }
    friend bool operator==(const Iterator& a, const Iterator& b) { return a.chunk_ == b.chunk_ && a.at_ == b.at_; }

   private:
    friend class SlotSet;
    Iterator(const std::vector<Chunk>* chunks, std::size_t chunk, std::size_t at = 0)
        : chunks_(chunks), chunk_(chunk), at_(at) {}
    const std::vector<Chunk>* chunks_ = nullptr;
    std::size_t chunk_ = 0;
    std::size_t at_ = 0;
  };
  Iterator begin() const { return {&chunks_, 0}; }
  Iterator end() const { return {&chunks_, chunks_.size()}; }
  // The position of the lowest member that is not below `slot`.
  Iterator lower_bound(std::uint32_t slot) const;

  std::size_t heap_bytes() const;

 private:
  // The chunk that contains `slot`, or into which it would be inserted.
  std::size_t chunk_of(std::uint32_t slot) const;
  bool insert_anywhere(std::uint32_t slot);
  void split(std::size_t chunk);

  // Each chunk is sorted and not empty, and the chunks are in ascending order.
  std::vector<Chunk> chunks_;
  std::uint32_t size_ = 0;
  std::uint32_t highest_ = 0;  // no member is higher
};

}  // namespace hayward::core
