// The voter set, and the history of voter sets and kraft.version along the log. A change takes effect at the offset of
// its control record, even before the record is committed.
// Owner: the node. Runs on shard 0.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "engine/core/raft/state/replica_key.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

class VoterSet {
 public:
  VoterSet() = default;
  explicit VoterSet(std::vector<Voter> voters);  // in any order, with unique ids

  const std::vector<Voter>& all() const { return voters_; }  // in the order of their ids
  std::size_t size() const { return voters_.size(); }
  const Voter* find(NodeId id) const;
  // Whether a voter has this id and this directory. A voter without a directory (kraft.version 0) is compared by id
  // only.
  bool has(const ReplicaKey& key) const;
  // Like has(), but if `key` has no directory, only the ids are compared.
  bool matches_a_voter(const ReplicaKey& key) const;
  std::vector<NodeId> ids() const;
  // Returns a copy that contains `voter`. If a voter with the same id exists, `voter` replaces it.
  VoterSet with(Voter voter) const;
  VoterSet without(NodeId id) const;
  std::size_t majority() const { return voters_.size() / 2 + 1; }
  friend bool operator==(const VoterSet&, const VoterSet&) = default;

 private:
  std::vector<Voter> voters_;
};

// Whether both voters have the same entry in a voters record; the order of the endpoints does not matter.
bool same_entry(const Voter& a, const Voter& b);

class VoterHistory {
 public:
  // last_offset() returns one of these values if the newest voter set comes from the configuration or from the
  // bootstrap snapshot.
  static constexpr Offset from_config{-2};
  static constexpr Offset from_bootstrap{-1};

  explicit VoterHistory(std::vector<Voter> static_voters);

  // Adds the voter set or the kraft.version of the control record at `offset`. If the record is in a snapshot, `offset`
  // is the last offset that the snapshot covers, or -1 for the bootstrap snapshot. Returns false and adds nothing if
  // `offset` is not above the offset of the previous value.
  [[nodiscard]] bool add_voters(Offset offset, VoterSet voters);
  [[nodiscard]] bool add_kraft_version(Offset offset, std::int16_t version);

  const VoterSet& last() const { return voters_.back().value; }
  Offset last_offset() const { return voters_.back().offset; }
  std::int16_t kraft_version() const { return versions_.back().value; }
  // Call this when all records below `end` are committed.
  void note_committed(Offset end) { committed_ = std::max(committed_, end); }
  // Whether the replica is a voter in the newest set, or in an earlier set that may become valid again. An earlier set
  // becomes valid again if the log is truncated and loses all later sets.
  bool may_be_voter(const ReplicaKey& key) const;
  // The voter set and the kraft.version after the record at `offset`. A snapshot that ends with this record has them in
  // its header.
  const VoterSet& voters_at(Offset offset) const;
  std::int16_t kraft_version_at(Offset offset) const;

  // Call this when the log was truncated. Removes the voter sets and kraft versions with offsets from `end` on.
  void truncated(Offset end);
  // Call this when a snapshot has replaced the log. `offset` is the last offset that the snapshot covers. If the
  // snapshot has no voters, `voters` is nullptr, and the voters from the configuration are valid.
  void replaced_by(Offset offset, const VoterSet* voters, std::int16_t kraft_version);
  // Removes the voter sets and kraft versions that are only needed for offsets below `offset`.
  void forget_before(Offset offset);

 private:
  template <class T>
  struct Entry {
    Offset offset;
    T value;
  };
  std::vector<Entry<VoterSet>> voters_;        // never empty; the first is from the configuration
  std::vector<Entry<std::int16_t>> versions_;  // never empty; the first is 0
  Offset committed_{0};
};

}  // namespace hayward::core::raft
