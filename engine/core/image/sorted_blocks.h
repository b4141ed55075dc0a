// A sorted sequence of pointers, stored in blocks. In a large std::map, most levels of a search miss the processor's
// cache. Here the items that a search compares lie side by side, and an insertion moves only the items of one block.
// The caller defines the order by the positions at which it inserts. Each change invalidates all iterators.
// Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <type_traits>
#include <utility>
#include <vector>

namespace hayward::core {

// `Item` acts like a pointer, and an iterator shows what it points to.
template <class Item>
class SortedBlocks {
  using Block = std::vector<Item>;

 public:
  class Iterator {
   public:
    using value_type = std::remove_cvref_t<decltype(*std::declval<const Item&>())>;
    using difference_type = std::ptrdiff_t;
    using reference = const value_type&;
    using pointer = const value_type*;
    using iterator_category = std::forward_iterator_tag;

    Iterator() = default;
    const Item& item() const { return (*block_)[index_]; }
    reference operator*() const { return *item(); }
    pointer operator->() const { return &*item(); }
    Iterator& operator++() {
      if (++index_ == block_->size()) *this = {block_ + 1, 0};
      return *this;
    }
    Iterator operator++(int) { return std::exchange(*this, ++Iterator(*this)); }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    friend SortedBlocks;
    Iterator(const Block* block, std::size_t index) : block_(block), index_(index) {}

    const Block* block_ = nullptr;
    std::size_t index_ = 0;
  };

  SortedBlocks() = default;
  SortedBlocks(SortedBlocks&& other) noexcept { *this = std::move(other); }
  SortedBlocks& operator=(SortedBlocks&& other) noexcept {
    blocks_ = std::exchange(other.blocks_, {});
    size_ = std::exchange(other.size_, 0);
    return *this;
  }

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  Iterator begin() const { return {blocks_.data(), 0}; }
  Iterator end() const { return {blocks_.data() + blocks_.size(), 0}; }

  // The first item for which `is_before` is false. The items for which it is true must come before all others.
  template <class IsBefore>
  Iterator partition_point(IsBefore is_before) const {
    const auto block = std::ranges::partition_point(blocks_, [&](const Block& b) { return is_before(b.back()); });
    if (block == blocks_.end()) return end();
    return {&*block, static_cast<std::size_t>(std::ranges::partition_point(*block, is_before) - block->begin())};
  }

  void insert(Iterator before, Item item) {
    ++size_;
    if (before == end()) {
      if (blocks_.empty() || blocks_.back().size() == block_items) blocks_.emplace_back().reserve(block_items);
      blocks_.back().push_back(std::move(item));
      return;
    }
    auto block = block_of(before);
    std::size_t index = before.index_;
    if (block->size() == block_items) {
      const auto upper = split(block);
      block = index < half ? upper - 1 : upper;
      index %= half;
    }
    block->insert(block->begin() + static_cast<std::ptrdiff_t>(index), std::move(item));
  }

  void erase(Iterator at) {
    --size_;
    const auto block = block_of(at);
    block->erase(block->begin() + static_cast<std::ptrdiff_t>(at.index_));
    if (block->empty()) blocks_.erase(block);
  }

 private:
  using BlockIterator = typename std::vector<Block>::iterator;
  static constexpr std::size_t block_items = 128;
  static constexpr std::size_t half = block_items / 2;

  BlockIterator block_of(Iterator at) { return blocks_.begin() + (at.block_ - blocks_.data()); }

  // Moves the upper half of a full block into a new block, and returns the new one.
  BlockIterator split(BlockIterator full) {
    Block upper;
    upper.reserve(block_items);
    std::move(full->begin() + half, full->end(), std::back_inserter(upper));
    full->resize(half);
    return blocks_.insert(full + 1, std::move(upper));
  }

  std::vector<Block> blocks_;  // none is empty
  std::size_t size_ = 0;
};

}  // namespace hayward::core
