// A cluster has millions of replicas, but only a few thousand log directories. So a partition does not store the 16
// bytes of each directory id, but points to a copy that it shares with other partitions. std::shared_ptr would be as
// large as the id itself.
// Runs on shard 0; the counts are not atomic.
#pragma once

#include <cstddef>
#include <unordered_map>
#include <utility>

#include "engine/core/image/lookup_cache.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class SharedDirectory {
 public:
  SharedDirectory() = default;
  explicit SharedDirectory(DirectoryId id) : shared_(new Shared{id, 1}) {}
  SharedDirectory(const SharedDirectory& other) : shared_(other.shared_) {
    if (shared_ != nullptr) ++shared_->users;
  }
  SharedDirectory(SharedDirectory&& other) noexcept : shared_(std::exchange(other.shared_, nullptr)) {}
  SharedDirectory& operator=(SharedDirectory other) noexcept {
    std::swap(shared_, other.shared_);
    return *this;
  }
  ~SharedDirectory() {
    if (shared_ != nullptr && --shared_->users == 0) destroy(shared_);
  }

  const DirectoryId& id() const { return shared_->id; }

 private:
  struct Shared {
    DirectoryId id;
    std::size_t users;
  };
  [[gnu::noinline]] static void destroy(const Shared* shared) { delete shared; }

  Shared* shared_ = nullptr;
};

// Finds the shared copy of an id. Brokers can name any number of directories, so a full pool begins anew.
// The partitions that use a forgotten copy keep it alive.
class DirectoryPool {
 public:
  static constexpr std::size_t capacity = std::size_t{1} << 16;

  SharedDirectory share(DirectoryId id) {
    const SharedDirectory* found = cache_.find(known_, id);
    return found != nullptr ? *found : add(id);
  }
  std::size_t size() const { return known_.size(); }

 private:
  const SharedDirectory& add(DirectoryId id) {
    if (known_.size() == capacity) {
      cache_ = {};
      known_.clear();
    }
    return known_.try_emplace(id, id).first->second;
  }

  std::unordered_map<DirectoryId, SharedDirectory> known_;
  LookupCache<DirectoryId, const SharedDirectory> cache_;
};

}  // namespace hayward::core
