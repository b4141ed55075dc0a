// An array field of a message or record: a view of elements in an arena. The array can also grow in the arena. A copy
// of the array refers to the same elements. Null and empty differ only in fields that are nullable in the protocol.
// Owner: the owner of the arena.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <type_traits>

#include "schemas/runtime/arena.h"
#include "schemas/runtime/assert.h"

namespace hayward {

template <class T>
class Array {
 public:
  constexpr Array() = default;
  // Makes a view of memory that another object owns. The owner must live longer than the view.
  constexpr Array(const T* data, std::size_t size)
      : data_(const_cast<T*>(data)), size_(static_cast<std::uint32_t>(size)), capacity_(size_) {}
  // A parameter of the type std::span<const T> would make the compiler instantiate that costly class for each field of
  // each message.
  template <class Range>
    requires requires(const Range& view, const T* data) { data = view.data(); }
  explicit(!std::ranges::enable_borrowed_range<Range>) constexpr Array(const Range& view)
      : Array(view.data(), view.size()) {}

  static constexpr Array null() {
    Array a;
    a.null_ = true;
    return a;
  }
  constexpr bool is_null() const { return null_; }

  constexpr std::size_t size() const { return size_; }
  constexpr bool empty() const { return size_ == 0; }
  constexpr T* begin() { return data_; }
  constexpr T* end() { return data_ + size_; }
  constexpr const T* begin() const { return data_; }
  constexpr const T* end() const { return data_ + size_; }
  constexpr T& operator[](std::size_t i) {
    HAYWARD_ASSERT(i < size_, "array index");
    return data_[i];
  }
  constexpr const T& operator[](std::size_t i) const {
    HAYWARD_ASSERT(i < size_, "array index");
    return data_[i];
  }

  // Makes room for `count` elements in total, with memory from `arena`.
  void reserve(Arena& arena, std::size_t count) {
    if (count <= capacity_) return;
    if (!arena.extend(data_, capacity_ * sizeof(T), count * sizeof(T))) {
      T* to = arena.allocate<T>(count);
      std::uninitialized_copy(data_, data_ + size_, to);
      data_ = to;
    }
    capacity_ = static_cast<std::uint32_t>(count);
  }
  // Appends an element. A null array becomes non-null. The reference is valid until the next push_back.
  T& push_back(Arena& arena, const T& item = T{}) {
    if (size_ == capacity_) {
      const T copy = item;  // `item` may be an element of this array, whose memory is about to move
      reserve(arena, std::max<std::size_t>(4, std::size_t{capacity_} * 2));
      null_ = false;
      return *std::construct_at(data_ + size_++, copy);
    }
    null_ = false;
    return *std::construct_at(data_ + size_++, item);
  }
  // Copies `items` into `arena`.
  static Array copy(Arena& arena, std::span<const T> items) {
    Array a;
    a.reserve(arena, items.size());
    std::uninitialized_copy(items.begin(), items.end(), a.data_);
    a.size_ = static_cast<std::uint32_t>(items.size());
    return a;
  }

  // Compares the content. A null array is not equal to an empty one.
  friend bool operator==(const Array& a, const Array& b) {
    return a.null_ == b.null_ && std::equal(a.begin(), a.end(), b.begin(), b.end());
  }

 private:
  T* data_ = nullptr;
  std::uint32_t size_ = 0;
  std::uint32_t capacity_ = 0;
  bool null_ = false;
};

}  // namespace hayward
