// A hash table of pointers to objects that contain their own key. With a large table, a lookup mostly waits for memory,
// so the entries are in flat arrays (linear probing), and each has the hash of its key: a lookup then needs one cache
// line, and reads an object only if the hashes are equal. To grow without a long pause, the table consists of many
// arrays, so that one insertion moves only a small share of the entries.
// It cannot be iterated, because its order is not deterministic. Runs on shard 0.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "engine/core/image/garbage.h"

namespace hayward::core {

// `key_of` is the member of Value that has the key. It must not change while the value is in the table.
template <class Key, class Value, auto key_of>
class LookupTable {
 public:
  // Returns nullptr if there is no such key.
  Value* find(const Key& key) const {
    const auto [number, hash] = hash_of(key);
    const Part& part = parts_[number];
    if (part.entries.empty()) return nullptr;
    for (std::size_t at = part.home(hash);; at = part.after(at)) {
      const Entry& entry = part.entries[at];
      if (entry.value == nullptr || (entry.hash == hash && Key(entry.value->*key_of) == key)) return entry.value;
    }
  }

  // No value in the table may have the same key.
  void insert(Value* value) {
    const auto [number, hash] = hash_of(Key(value->*key_of));
    Part& part = parts_[number];
    if (4 * ++part.size > 3 * part.entries.size()) part.grow();
    part.put({hash, value});
  }

  // The value must be in the table.
  void erase(const Value* value) {
    const auto [number, hash] = hash_of(Key(value->*key_of));
    Part& part = parts_[number];
    std::size_t at = part.home(hash);
    while (part.entries[at].value != value) at = part.after(at);
    part.close_gap(at);
    --part.size;
  }

  void discard(Garbage& garbage) {
    constexpr std::size_t entries_per_unit = 256;
    for (Part& part : parts_) {
      const std::size_t cost = part.entries.size() / entries_per_unit + 1;
      std::vector<Part> alone;
      if (!part.entries.empty()) alone.push_back(std::exchange(part, {}));
      garbage.add(std::move(alone), cost);
    }
  }

  std::size_t heap_bytes() const {
    std::size_t bytes = 0;
    for (const Part& part : parts_) bytes += part.entries.size() * sizeof(Entry);
    return bytes;
  }

  // The most entries that one lookup can pass, apart from a run that wraps around. Only for tests.
  std::size_t longest_run() const {
    std::size_t longest = 0;
    for (const Part& part : parts_) {
      std::size_t run = 0;
      for (const Entry& entry : part.entries) longest = std::max(longest, run = entry.value == nullptr ? 0 : run + 1);
    }
    return longest;
  }

 private:
  static constexpr std::size_t part_count = 128;

  struct Entry {
    std::uint64_t hash = 0;
    Value* value = nullptr;  // nullptr: the place is free
  };

  struct Part {
    std::vector<Entry> entries;  // a power of two of them, of which at least a quarter is free
    std::size_t size = 0;

    std::size_t home(std::uint64_t hash) const { return hash >> (std::countl_zero(entries.size()) + 1); }
    std::size_t after(std::size_t at) const { return (at + 1) & (entries.size() - 1); }
    std::size_t distance(std::size_t from, std::size_t to) const { return (to - from) & (entries.size() - 1); }

    void put(Entry entry) {
      std::size_t at = home(entry.hash);
      while (entries[at].value != nullptr) at = after(at);
      entries[at] = entry;
    }
    void grow() {
      std::vector<Entry> old(std::max<std::size_t>(4, 2 * entries.size()));
      old.swap(entries);
      for (const Entry& entry : old) {
        if (entry.value != nullptr) put(entry);
      }
    }
    // A lookup ends at the first free place. So each later entry that had to pass the gap moves into it.
    void close_gap(std::size_t gap) {
      for (std::size_t at = after(gap); entries[at].value != nullptr; at = after(at)) {
        if (distance(home(entries[at].hash), at) >= distance(gap, at)) entries[std::exchange(gap, at)] = entries[at];
      }
      entries[gap] = {};
    }
  };

  // Returns the number of the key's part, and the hash whose high bits choose its place there.
  // Clients choose the names of topics, and names with neighbouring places would form one long run. So the place
  // depends on an address that Linux randomizes in each process. Nothing but the time depends on it: the part, and so
  // the memory and the work of discard(), follow from the key alone. The factor is 2^64 divided by the golden ratio.
  static std::pair<std::size_t, std::uint64_t> hash_of(const Key& key) {
    constexpr std::uint64_t factor = 0x9E3779B97F4A7C15ULL;
    const std::uint64_t plain = std::hash<Key>{}(key);
    const std::uint64_t mixed = (plain ^ std::bit_cast<std::uintptr_t>(&part_count) * factor) * factor;
    return {plain % part_count, (mixed ^ mixed >> 32) * factor};
  }

  std::array<Part, part_count> parts_;
};

}  // namespace hayward::core
