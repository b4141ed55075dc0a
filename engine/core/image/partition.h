// The state of one partition, stored in as little memory as possible.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "engine/core/image/lookup_cache.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// A cluster has millions of replicas, but only a few thousand log directories. So a partition does not store the 16
// bytes of each directory id, but points to a copy that it shares with other partitions. std::shared_ptr would be as
// large as the id itself.
// The counts are not atomic, so only shard 0 may use this class.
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

// The number of a topic in the order of creation. An image never uses a number twice.
using TopicOrdinal = std::uint32_t;

enum class LeaderRecoveryState : std::int8_t { recovered = 0, recovering = 1 };

class Partition {
 public:
  TopicOrdinal topic = 0;
  PartitionIndex index{0};
  NodeId leader = no_node;
  LeaderEpoch leader_epoch{0};
  PartitionEpoch partition_epoch{0};
  LeaderRecoveryState leader_recovery_state = LeaderRecoveryState::recovered;

  std::span<const NodeId> replicas() const { return list(replica_list); }
  std::span<const NodeId> isr() const { return list(isr_list); }
  // One directory per replica, in the order of replicas(). MIGRATING if the directory was never recorded.
  std::span<const SharedDirectory> shared_directories() const;
  std::vector<DirectoryId> directories() const;
  std::span<const NodeId> removing_replicas() const { return list(removing_list); }
  std::span<const NodeId> adding_replicas() const { return list(adding_list); }
  std::span<const NodeId> elr() const { return list(elr_list); }
  std::span<const NodeId> last_known_elr() const { return list(last_known_list); }

  bool has_leader() const { return leader != no_node; }
  // The first replica, or -1 if there are no replicas.
  NodeId preferred_replica() const { return replicas().empty() ? no_node : replicas()[0]; }
  bool has_preferred_leader() const { return leader == preferred_replica(); }
  bool is_reassigning() const { return !removing_replicas().empty() || !adding_replicas().empty(); }
  bool is_replica(NodeId node) const { return contains(replicas(), node); }
  bool in_isr(NodeId node) const { return contains(isr(), node); }
  bool in_elr(NodeId node) const { return contains(elr(), node); }
  // Whether `node` is a new replica of a move, and has not caught up yet.
  bool is_copying(NodeId node) const { return contains(adding_replicas(), node) && !in_isr(node); }
  // Whether a replica is not in sync, without a move as the reason.
  bool lacks_old_replica() const {
    if (isr().size() >= replicas().size()) return false;
    const auto copies = std::ranges::count_if(adding_replicas(), [this](NodeId node) { return !in_isr(node); });
    return isr().size() + static_cast<std::size_t>(copies) < replicas().size();
  }
  // The directory of the replica on `node`; nullptr if `node` has no replica.
  const DirectoryId* directory_of(NodeId node) const;

  enum List : std::uint8_t {
    replica_list,
    isr_list,
    elr_list,
    last_known_list,
    removing_list,
    adding_list,
    list_count
  };
  using Lists = std::array<std::span<const NodeId>, list_count>;
  Lists lists() const { return {replicas(), isr(), elr(), last_known_elr(), removing_replicas(), adding_replicas()}; }
  // Sets the lists of a new partition. Returns the places for one directory per replica, which the caller must fill.
  std::span<SharedDirectory> set_lists(const Lists& lists);

  Partition() = default;
  Partition(const Partition& other);
  Partition& operator=(const Partition& other);
  Partition(Partition&& other) noexcept : directories_(std::move(other.directories_)) {
    copy_fields(other);
    other.is_large_ = false;
    other.ends_ = 0;
  }
  Partition& operator=(Partition&& other) noexcept;
  ~Partition() {
    if (is_large_) free_large();
  }

  // Asks the processor to load this object into its cache.
  void prefetch() const {
    __builtin_prefetch(&topic);
    __builtin_prefetch(&directories_.back());
  }

  // The memory that this partition uses on the heap. The size of the object itself is not included.
  std::size_t heap_bytes() const;

  static bool contains(std::span<const NodeId> nodes, NodeId node) {
    for (const NodeId member : nodes) {
      if (member == node) return true;
    }
    return false;
  }

  friend bool operator==(const Partition& a, const Partition& b);

 private:
  // The lists follow each other inside the object. This has room for four replicas with their ISR and ELR. A partition
  // that needs more, or that is being reassigned, is "large" and has everything on the heap.
  static constexpr std::size_t small_replicas = 4;
  static constexpr std::size_t small_nodes = 2 * small_replicas;
  struct Large {
    std::array<std::uint32_t, list_count + 1> starts{};
    std::vector<NodeId> nodes;
    std::vector<SharedDirectory> directories;
  };
  union Storage {
    std::array<NodeId, small_nodes> nodes{};
    Large* large;
  };

  [[gnu::always_inline]] std::span<const NodeId> list(List which) const {
    if (is_large_) return large_list(which);
    if (which >= removing_list) return {};
    const unsigned bounds = (unsigned{ends_} << 4) >> (4 * which);
    return {storage_.nodes.data() + (bounds & 15), (bounds >> 4 & 15) - (bounds & 15)};
  }
  std::span<const NodeId> large_list(List which) const;
  void free_large();
  // Copies everything but directories_. Of a large partition, this copies only the pointer.
  void copy_fields(const Partition& other) {
    topic = other.topic;
    index = other.index;
    leader = other.leader;
    leader_epoch = other.leader_epoch;
    partition_epoch = other.partition_epoch;
    leader_recovery_state = other.leader_recovery_state;
    is_large_ = other.is_large_;
    ends_ = other.ends_;
    storage_ = other.storage_;
  }

  bool is_large_ = false;
  std::uint16_t ends_ = 0;  // where each of the first four lists ends in storage_.nodes, in four bits each
  Storage storage_{};
  std::array<SharedDirectory, small_replicas> directories_;
};

}  // namespace hayward::core
