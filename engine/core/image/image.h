// The metadata image: the state that results from all records of the metadata log. It changes only by replay; request
// handlers read it. It includes appended records that are not committed yet, and these can be undone.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "engine/core/image/parts.h"
#include "engine/core/image/replay_error.h"
#include "engine/core/image/undo.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct ElectionCounts;

// Where a replayed record comes from. The log may contain transaction records, but a snapshot must not.
enum class ReplaySource : std::uint8_t { log, snapshot };

// Where a record that visits all partitions continues in the next step.
struct ReplayCursor {
  TopicOrdinal topic = 0;
  std::size_t partition = 0;  // a position in Topic::slots
};

struct ReplayContext;

class Image {
 public:
  // `unstable_feature_versions`: also accept feature levels that are not released for production yet.
  explicit Image(bool unstable_feature_versions = false) : unstable_feature_versions_(unstable_feature_versions) {}
  Image(const Image&) = delete;
  Image& operator=(const Image&) = delete;
  Image(Image&&) = delete;

  // Applies one record. `record_frame` is the value of a record in a data batch: frame version, key, version and body.
  // For a record from a snapshot, `offset` is the last offset that the snapshot contains. If this returns an error,
  // nothing has changed, and the node must stop, as Kafka's controller does. If `elections` is not null, the elections
  // in the record are added to it.
  std::expected<void, ReplayError> replay(Bytes record_frame, Offset offset, ReplaySource source = ReplaySource::log,
                                          ElectionCounts* elections = nullptr);

  // Like replay() for a record of the log, but stops when the budget is spent: one record can change any number of
  // partitions. Returns false if the record is not complete. Then call it again with the same record, or undo the
  // record; until then, the topics must not be read. After an error, the earlier parts of the record are still applied.
  //
  // `own` is set for a record that this node is about to write. Then the elections are counted, and the record is
  // refused if it breaks the rules for a partition (check_change() in invariants.h).
  std::expected<bool, ReplayError> replay_part(Bytes record_frame, Offset offset, WalkBudget& budget,
                                               ElectionCounts* own = nullptr);

  // Takes over the memory of an image that is no longer needed, to free it in steps.
  void discard(Image&& other);
  bool has_garbage() const { return !undo_.garbage().empty(); }
  void free_garbage(WalkBudget& budget) { undo_.garbage().free(budget); }

  // Replaces the content by that of `other`, which was loaded from a snapshot. This cannot be undone. Call it only
  // while neither image has a view from freeze().
  void take(Image&& other);

  // Skips a record that does not change the image (a NoOp or control record).
  void advance(Offset offset) { last_offset_ = offset; }
  // The offset of the last replayed record; -1 if there is none.
  Offset last_offset() const { return last_offset_; }

  // Called when all records up to `offset` are committed, so revert_to() will never undo them. If this is called before
  // the records are replayed, the image need not save the old values.
  void set_committed(Offset offset) { undo_.set_committed(parts_, offset); }
  // Returns the ACLs whose committed value may have changed since the last call. Each id comes with the committed
  // value, or with nullopt if the ACL was deleted.
  std::vector<std::pair<Uuid, std::optional<Acl>>> take_committed_acls() { return undo_.take_committed_acls(parts_); }
  // For a caller that reads all of acls() instead.
  void forget_committed_acls() { undo_.forget_committed_acls(); }
  // Returns the SCRAM credentials and delegation tokens without the changes of uncommitted records.
  std::pair<Scram, DelegationTokens> committed_logins() const { return undo_.committed_logins(parts_); }
  // Undoes all records after `offset`, which must not be below the committed offset.
  void revert_to(Offset offset);
  // The same in steps. Returns false if the budget was not enough; then call it again before any replay.
  bool revert_to(Offset offset, WalkBudget& budget);

  // Returns a view of the present state, for a snapshot that is written in slices. Only one may exist at a time, and
  // the image must outlive it.
  std::unique_ptr<FrozenImage> freeze();

  // Returns the offset up to which readers may see the state. This is `committed`, or the offset before the
  // BeginTransactionRecord if a transaction is open and began at or below `committed`.
  Offset stable_offset(Offset committed) const {
    return in_transaction() && transaction_start() <= committed ? Offset{transaction_start().value - 1} : committed;
  }
  bool in_transaction() const { return parts_.transaction_start != no_offset; }
  // The offset of the BeginTransactionRecord; -1 if no transaction is open.
  Offset transaction_start() const { return parts_.transaction_start; }

  // Returns the brokers whose registration has changed since the last call, because records were replayed or undone.
  std::set<NodeId> take_changed_brokers() { return parts_.cluster.take_changed_brokers(); }

  const Features& features() const { return parts_.features; }
  const Cluster& cluster() const { return parts_.cluster; }
  const Topics& topics() const { return parts_.topics; }
  const Configs& configs() const { return parts_.configs; }
  const ClientQuotas& client_quotas() const { return parts_.client_quotas; }
  const ProducerIds& producer_ids() const { return parts_.producer_ids; }
  const Acls& acls() const { return parts_.acls; }
  const Scram& scram() const { return parts_.scram; }
  const DelegationTokens& delegation_tokens() const { return parts_.delegation_tokens; }
  const RoleChanges& role_changes() const { return parts_.role_changes; }
  // Grows whenever the configs of a broker or the quotas of an address may have changed, also by an undo or by take().
  std::uint64_t node_setting_changes() const { return parts_.node_setting_changes; }

  // Images with the same content have the same hash, whether the content comes from the log or from a snapshot. Offsets
  // of broker registrations and feature changes are ignored, because a snapshot does not contain them.
  std::uint64_t hash() const;

  // The number of changes that could still be undone.
  std::size_t undo_size() const { return undo_.size(); }

 private:
  std::expected<void, ReplayError> apply_record(Bytes record_frame, ReplayContext& context);
  void discard(ImageParts& parts);

  bool unstable_feature_versions_;
  ImageParts parts_;
  UndoLog undo_;
  Arena arena_;  // for the arrays of the record that is being replayed
  ReplayCursor cursor_;
  Offset last_offset_ = no_offset;
};

}  // namespace hayward::core
