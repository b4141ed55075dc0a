// All parts of the metadata state. Image owns one ImageParts; replay, undo and snapshots work on it.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "engine/core/image/cluster.h"
#include "engine/core/image/configs.h"
#include "engine/core/image/features.h"
#include "engine/core/image/partition.h"
#include "engine/core/image/quotas.h"
#include "engine/core/image/security.h"
#include "engine/core/image/topics.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// For each broker, the offset of the last record that it must know, or else writes to one of its partitions wait for
// it: it does not know that it leads, whom it must follow, or that a replica has left its ISR (invariant L15).
//
// This is not a part of the metadata, and an offset may be too high. A snapshot counts as a change of all partitions.
class RoleChanges {
 public:
  RoleChanges() { offsets_.fill(no_offset); }

  // Both return -1 if there is none.
  Offset last_of(NodeId broker) const { return offsets_[place_of(broker)]; }
  Offset last() const { return last_; }

  // `before` is null for a new partition.
  void note(const Partition* before, const Partition& after, Offset offset) {
    const bool has_new_epoch = before == nullptr || before->leader_epoch != after.leader_epoch;
    if (!has_new_epoch && after.isr().size() >= before->isr().size()) return;
    last_ = offset;
    if (before != nullptr && before->has_leader()) offsets_[place_of(before->leader)] = offset;
    if (!has_new_epoch) return;
    for (const NodeId member : after.isr()) offsets_[place_of(member)] = offset;
  }
  void revert_to(Offset offset) {
    last_ = std::min(last_, offset);
    for (Offset& each : offsets_) each = std::min(each, offset);
  }

 private:
  // A map would slow down the replay of each record, so several ids can share a place.
  static constexpr std::size_t places = 1024;
  static std::size_t place_of(NodeId broker) { return static_cast<std::uint32_t>(broker.value) % places; }

  std::array<Offset, places> offsets_;
  Offset last_ = no_offset;
};

struct ImageParts {
  Features features;
  Cluster cluster;
  Topics topics;
  DirectoryPool directories;
  Configs configs;
  ClientQuotas client_quotas;
  ProducerIds producer_ids;
  Acls acls;
  Scram scram;
  DelegationTokens delegation_tokens;
  Offset transaction_start = no_offset;  // offset of the BeginTransactionRecord; -1 if no transaction is open
  RoleChanges role_changes;
  std::uint64_t node_setting_changes = 0;  // see Image::node_setting_changes()
};

}  // namespace hayward::core
