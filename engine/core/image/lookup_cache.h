// Remembers where the values of a map are, so that a lookup takes one multiplication and one comparison. A tree needs
// many branches, and std::unordered_map a division. Each key has only one possible place here. If another key has taken
// it, the map answers.
// The owner of the map must call forget() before it erases a key. Runs on shard 0.
#pragma once

#include <bit>
#include <cstddef>
#include <functional>
#include <vector>

namespace hayward::core {

template <class Key, class Value>
class LookupCache {
 public:
  // A copy would point into the wrong map.
  LookupCache() = default;
  LookupCache(LookupCache&&) noexcept = default;
  LookupCache& operator=(LookupCache&&) noexcept = default;

  // Returns nullptr if the map has no such key.
  template <class Map>
  [[gnu::always_inline]] Value* find(const Map& map, const Key& key) {
    if (places_.empty()) return find_in_map(map, key);
    const Place& place = place_of(key);
    return place.value != nullptr && place.key == key ? place.value : find_in_map(map, key);
  }
  void forget(const Key& key) {
    if (!places_.empty()) place_of(key).value = nullptr;
  }

 private:
  struct Place {
    Key key{};
    Value* value = nullptr;
  };

  // The factor is 2^64 divided by the golden ratio. It spreads consecutive numbers evenly.
  Place& place_of(const Key& key) { return places_[std::hash<Key>{}(key) * 0x9E3779B97F4A7C15ULL >> shift_]; }

  template <class Map>
  [[gnu::noinline]] Value* find_in_map(const Map& map, const Key& key) {
    const auto at = map.find(key);
    if (at == map.end()) return nullptr;
    if (places_.size() < 3 * map.size()) {
      places_.assign(std::bit_ceil(3 * map.size() + 200), {});
      shift_ = 64 - std::countr_zero(places_.size());
    }
    return (place_of(key) = {key, const_cast<Value*>(&at->second)}).value;
  }

  std::vector<Place> places_;
  int shift_ = 0;
};

}  // namespace hayward::core
