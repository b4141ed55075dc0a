// A hash table of pointers that grows without a long pause. A std::unordered_map moves all its entries when it grows.
// This table consists of many of them, so that one insertion moves only a small share of the entries. It cannot be
// iterated, because its order is not deterministic. Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <unordered_map>
#include <utility>

#include "engine/core/image/garbage.h"

namespace hayward::core {

template <class Key, class Value>
class LookupTable {
 public:
  // Returns nullptr if there is no such key.
  Value* find(const Key& key) const {
    const auto& part = parts_[part_of(key)];
    const auto at = part.find(key);
    return at == part.end() ? nullptr : at->second;
  }
  void insert(const Key& key, Value* value) { parts_[part_of(key)][key] = value; }
  void erase(const Key& key) { parts_[part_of(key)].erase(key); }

  void discard(Garbage& garbage) {
    for (std::size_t i = 0; i < part_count; ++i) garbage.add(std::exchange(parts_[i], {}));
  }

 private:
  static constexpr std::size_t part_count = 128;
  static std::size_t part_of(const Key& key) { return std::hash<Key>{}(key) % part_count; }

  std::array<std::unordered_map<Key, Value*>, part_count> parts_;
};

}  // namespace hayward::core
