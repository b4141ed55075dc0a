// Keeps the set in sorted chunks: an insertion may split a full chunk, and a chunk that becomes empty is removed.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/slot_set.h"

#include <algorithm>

#include "engine/core/image/sorted_search.h"

namespace hayward::core {
namespace {

// With a power of two, the chunks of all brokers would compete for the same lines of the processor's cache.
constexpr std::size_t chunk_capacity = 224;

std::uint16_t low_half(std::uint32_t slot) { return static_cast<std::uint16_t>(slot); }

}  // namespace

std::size_t SlotSet::Chunk::position(std::uint32_t slot) const {
  if (slot <= (*this)[0]) return 0;
  if (!covers(slot)) return lows.size();
  return count_leading(std::span(lows), [low = low_half(slot)](std::uint16_t member) { return member < low; });
}

std::size_t SlotSet::chunk_of(std::uint32_t slot) const {
  // Fencing empties a set from its beginning, which needs no search.
  if (chunks_.size() < 2 || slot < chunks_[1].from) return 0;
  return count_leading(std::span(chunks_), [slot](const Chunk& chunk) { return chunk.from <= slot; }) - 1;
}

bool SlotSet::insert(std::uint32_t slot) {
  // New partitions mostly get ascending slots, which need no search.
  const bool is_highest = slot > highest_;
  if (is_highest || chunks_.empty()) highest_ = slot;
  if (!is_highest || chunks_.empty()) return insert_anywhere(slot);
  Chunk& last = chunks_.back();
  if (last.lows.size() == chunk_capacity || !last.covers(slot)) return insert_anywhere(slot);
  last.lows.push_back(low_half(slot));
  ++size_;
  return true;
}

[[gnu::noinline]] bool SlotSet::insert_anywhere(std::uint32_t slot) {
  std::size_t at = chunk_of(slot);
  if (at < chunks_.size() && chunks_[at].from < slot && !chunks_[at].covers(slot)) ++at;
  std::size_t room = 8;
  if (at < chunks_.size() && chunks_[at].covers(slot)) {
    Chunk& chunk = chunks_[at];
    const std::size_t position = chunk.position(slot);
    if (position < chunk.lows.size() && chunk[position] == slot) return false;
    if (chunk.lows.size() < chunk_capacity) {
      chunk.lows.insert(chunk.lows.begin() + static_cast<std::ptrdiff_t>(position), low_half(slot));
      chunk.from = std::min(chunk.from, slot);
      ++size_;
      return true;
    }
    if (position < chunk_capacity || at + 1 < chunks_.size()) {
      split(at);
      return insert_anywhere(slot);
    }
    // The set is filled in ascending order. A new chunk begins, so that the chunks before it stay full.
    ++at;
    room = chunk_capacity;
  }
  Chunk& added = *chunks_.insert(chunks_.begin() + static_cast<std::ptrdiff_t>(at), Chunk{slot, {}});
  added.lows.reserve(room);
  added.lows.push_back(low_half(slot));
  ++size_;
  return true;
}

// Splits a full chunk by moving its upper half into a new chunk.
void SlotSet::split(std::size_t chunk) {
  constexpr std::size_t half = chunk_capacity / 2;
  Chunk& full = chunks_[chunk];
  Chunk upper{full[half], {full.lows.begin() + half, full.lows.end()}};
  full.lows.resize(half);
  chunks_.insert(chunks_.begin() + static_cast<std::ptrdiff_t>(chunk) + 1, std::move(upper));
}

bool SlotSet::erase(std::uint32_t slot) {
  if (chunks_.empty()) return false;
  const std::size_t at = chunk_of(slot);
  Chunk& chunk = chunks_[at];
  const std::size_t position = chunk.position(slot);
  if (position == chunk.lows.size() || chunk[position] != slot) return false;
  chunk.lows.erase(chunk.lows.begin() + static_cast<std::ptrdiff_t>(position));
  if (chunk.lows.empty()) chunks_.erase(chunks_.begin() + static_cast<std::ptrdiff_t>(at));
  --size_;
  return true;
}

bool SlotSet::contains(std::uint32_t slot) const { return at_or_after(slot) == slot; }

std::optional<std::uint32_t> SlotSet::at_or_after(std::uint32_t slot) const {
  const Iterator found = lower_bound(slot);
  return found == end() ? std::nullopt : std::optional(*found);
}

SlotSet::Iterator SlotSet::lower_bound(std::uint32_t slot) const {
  if (chunks_.empty()) return end();
  const std::size_t at = chunk_of(slot);
  const std::size_t position = chunks_[at].position(slot);
  return position < chunks_[at].lows.size() ? Iterator(&chunks_, at, position) : Iterator(&chunks_, at + 1);
}

std::size_t SlotSet::heap_bytes() const {
  std::size_t bytes = chunks_.capacity() * sizeof(chunks_[0]);
  for (const auto& chunk : chunks_) bytes += chunk.lows.capacity() * sizeof(std::uint16_t);
  return bytes;
}

}  // namespace hayward::core
