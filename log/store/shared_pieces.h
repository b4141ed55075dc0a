// Finds the pieces of snapshots that are in memory because some replica is receiving them. When hundreds of brokers
// start together, they ask for the same pieces at about the same time, and each piece is read only once. Nothing is
// kept for later: a piece is freed with its last response.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "engine/base/batch_window.h"
#include "engine/core/types.h"

namespace hayward::log {

class SharedPieces {
 public:
  struct Place {
    std::uint64_t written_snapshots = 0;  // so far; a new file can replace a damaged one with the same id
    core::SnapshotId id;
    std::int64_t position = 0;
    std::int32_t length = 0;
    friend auto operator<=>(const Place&, const Place&) = default;
  };

  // Each result has an owner of its own, so that the caller can tell when its response has been sent. The owner is null
  // if the piece is not in memory.
  SharedBytes find(const Place& place) const {
    const auto at = pieces_.find(place);
    const Memory memory = at == pieces_.end() ? nullptr : at->second.lock();
    return memory == nullptr ? SharedBytes{} : share(place, memory);
  }
  SharedBytes add(const Place& place, const std::shared_ptr<const std::byte[]>& memory) {
    std::erase_if(pieces_, [](const auto& piece) { return piece.second.expired(); });
    pieces_[place] = memory;
    return share(place, memory);
  }

 private:
  using Memory = std::shared_ptr<const std::byte[]>;

  static SharedBytes share(const Place& place, const Memory& memory) {
    return {{Bytes(memory.get(), static_cast<std::size_t>(place.length))}, std::make_shared<const Memory>(memory)};
  }

  std::map<Place, Memory::weak_type> pieces_;
};

}  // namespace hayward::log
