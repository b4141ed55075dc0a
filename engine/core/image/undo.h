// Remembers what each uncommitted record has changed. So the image can return to the committed state when this node
// loses the leadership, and to the start of a transaction that is aborted. Each entry contains the old value of one
// object; swapping it with the present value undoes the change. While a snapshot is being written, its FrozenImage is
// informed before each change.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/core/image/parts.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct BrokerChange {
  NodeId id;
  std::optional<BrokerRegistration> other;
};
struct ControllerChange {
  NodeId id;
  std::optional<ControllerRegistration> other;
};
struct TopicChange {
  TopicOrdinal ordinal = 0;
  std::unique_ptr<DetachedTopic> other;
};
struct PartitionChange {
  TopicOrdinal topic = 0;
  PartitionIndex index;
  std::optional<Partition> other;
};
// Many partitions that one record changes. As one entry of the undo log, they can be committed without visiting each.
struct PartitionGroupChange {
  std::vector<PartitionChange> changes;  // in the order in which they are swapped next
};
struct ConfigChange {
  ConfigResource resource;
  std::string key;
  std::optional<std::string> other;
};
struct FeatureChange {
  std::string name;
  std::optional<std::int16_t> other;
  Offset changed_at;
};
struct AclChange {
  Uuid id;
  std::optional<Acl> other;
};
struct ScramChange {
  ScramKey key;
  std::optional<ScramCredential> other;
};
struct TokenChange {
  std::string token_id;
  std::optional<DelegationToken> other;
};
struct QuotaChange {
  QuotaEntity entity;
  std::string key;
  std::optional<double> other;
};
struct ProducerIdsChange {
  ProducerIds other;
};
struct TransactionChange {
  Offset other;
};

// The changes of an aborted transaction, which have been undone. If the abort itself is undone, they are applied again.
struct AbortedRecords;

// Large types are stored by pointer, so that a Change needs no more memory than its most common type, PartitionChange,
// requires.
using Change = std::variant<PartitionChange, PartitionGroupChange, std::unique_ptr<BrokerChange>,
                            std::unique_ptr<ControllerChange>, TopicChange, ConfigChange, FeatureChange, AclChange,
                            ScramChange, std::unique_ptr<TokenChange>, QuotaChange, ProducerIdsChange,
                            TransactionChange, std::unique_ptr<AbortedRecords>>;

struct UndoEntry {
  Offset offset;
  Change change;
};

struct AbortedRecords {
  std::vector<UndoEntry> entries;  // the newest first
};

class FrozenImage;

class UndoLog {
 public:
  // Applies the change of the record at `offset`. Remembers the change if the record is not committed or a transaction
  // is open. Offsets must not decrease.
  void apply(ImageParts& parts, Offset offset, Change&& change);
  // Called when all records up to `offset` are committed. They will not be undone, except the records of a transaction
  // whose end is not committed.
  void set_committed(const ImageParts& parts, Offset offset);
  // Undoes all changes above `offset`, the newest first. `offset` must not be below the committed offset.
  // Returns false if the budget was not enough; then call it again.
  bool revert_to(ImageParts& parts, Offset offset, WalkBudget& budget);
  // Undoes all changes from `start` on, because the record at `offset` aborts the transaction. The abort can be undone,
  // too.
  void abort_from(ImageParts& parts, Offset start, Offset offset);

  // Returns the ACLs whose committed value may have changed since the last call. Each id comes with the committed
  // value, or with nullopt if the ACL was deleted.
  std::vector<std::pair<Uuid, std::optional<Acl>>> take_committed_acls(const ImageParts& parts);
  void forget_committed_acls() { committed_acls_ = std::vector<Uuid>(); }

  std::pair<Scram, DelegationTokens> committed_logins(const ImageParts& parts) const;

  // From now on, calls frozen->save_before_change() before each change. If `frozen` is nullptr, the calls end.
  void set_frozen_image(FrozenImage* frozen);
  bool reports() const { return frozen_ != nullptr; }

  // Forgets all changes and continues with those of `other`.
  void replace_by(UndoLog&& other);
  Garbage& garbage() { return garbage_; }
  const Garbage& garbage() const { return garbage_; }

  std::size_t size() const { return entries_.size(); }

 private:
  // Swaps the value in `change` with the one in the image.
  void exchange(ImageParts& parts, Change& change);
  void trim(const ImageParts& parts);
  void undo_newest(ImageParts& parts);
  void note_committed(const Change& change);

  struct EndedTransaction {
    Offset start;
    Offset end;
  };

  std::deque<UndoEntry> entries_;       // in ascending order of offset
  std::deque<EndedTransaction> ended_;  // transactions whose EndTransactionRecord is not committed yet
  std::vector<Uuid> committed_acls_;    // ids of the ACLs for the next take_committed_acls()
  Garbage garbage_;
  Offset committed_ = no_offset;
  FrozenImage* frozen_ = nullptr;  // the view of the snapshot that is being written, if any
};

}  // namespace hayward::core
