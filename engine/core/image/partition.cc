// Copies and compares partitions, and stores the lists that most partitions do not need. See partition.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/partition.h"

#include "schemas/runtime/assert.h"

namespace hayward::core {

const DirectoryId* Partition::directory_of(NodeId node) const {
  const std::span<const NodeId> nodes = replicas();
  const auto at = static_cast<std::size_t>(std::find(nodes.begin(), nodes.end(), node) - nodes.begin());
  return at < nodes.size() ? &shared_directories()[at].id() : nullptr;
}

std::span<const SharedDirectory> Partition::shared_directories() const {
  if (is_large_) return storage_.large->directories;
  return {directories_.data(), replicas().size()};
}

std::vector<DirectoryId> Partition::directories() const {
  std::vector<DirectoryId> ids;
  ids.reserve(replicas().size());
  for (const SharedDirectory& directory : shared_directories()) ids.push_back(directory.id());
  return ids;
}

std::span<const NodeId> Partition::large_list(List which) const {
  const Large& large = *storage_.large;
  return {large.nodes.data() + large.starts[which], large.starts[which + 1U] - large.starts[which]};
}

void Partition::free_large() { delete storage_.large; }

Partition::Partition(const Partition& other) : directories_(other.directories_) {
  copy_fields(other);
  if (is_large_) storage_.large = new Large(*other.storage_.large);
}

Partition& Partition::operator=(Partition&& other) noexcept {
  if (this == &other) return *this;
  if (is_large_) free_large();
  copy_fields(other);
  directories_ = std::move(other.directories_);
  other.is_large_ = false;
  other.ends_ = 0;
  return *this;
}

Partition& Partition::operator=(const Partition& other) {
  if (this != &other) *this = Partition(other);
  return *this;
}

std::span<SharedDirectory> Partition::set_lists(const Lists& lists) {
  HAYWARD_ASSERT(!is_large_ && ends_ == 0, "the lists of a partition are set once");
  std::size_t total = 0;
  for (const auto& nodes : lists) total += nodes.size();
  const std::size_t count = lists[replica_list].size();
  if (total <= small_nodes && count <= small_replicas && lists[removing_list].empty() && lists[adding_list].empty()) {
    unsigned end = 0, ends = 0;
#pragma GCC unroll 4
    for (unsigned i = 0; i < removing_list; ++i) {
      for (const NodeId node : lists[i]) storage_.nodes[end++] = node;
      ends |= end << (4 * i);
    }
    ends_ = static_cast<std::uint16_t>(ends);
    return {directories_.data(), count};
  }
  is_large_ = true;
  storage_.large = new Large;
  Large& large = *storage_.large;
  large.nodes.reserve(total);
  for (std::size_t i = 0; i < list_count; ++i) {
    large.nodes.insert(large.nodes.end(), lists[i].begin(), lists[i].end());
    large.starts[i + 1] = static_cast<std::uint32_t>(large.nodes.size());
  }
  large.directories.resize(count);
  return large.directories;
}

std::size_t Partition::heap_bytes() const {
  if (!is_large_) return 0;
  return sizeof(Large) + storage_.large->nodes.capacity() * sizeof(NodeId) + shared_directories().size_bytes();
}

bool operator==(const Partition& a, const Partition& b) {
  return a.topic == b.topic && a.index == b.index && a.leader == b.leader && a.leader_epoch == b.leader_epoch &&
         a.partition_epoch == b.partition_epoch && a.leader_recovery_state == b.leader_recovery_state &&
         std::ranges::equal(a.lists(), b.lists(), std::ranges::equal) &&
         std::ranges::equal(a.shared_directories(), b.shared_directories(), {}, &SharedDirectory::id,
                            &SharedDirectory::id);
}

}  // namespace hayward::core
