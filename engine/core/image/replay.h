// How each record type changes the image: one apply() function per type, grouped in the *_replay.cc files. An apply()
// function first validates the whole record. If it returns a Mismatch, nothing has changed.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <utility>

#include "engine/core/image/image.h"
#include "engine/core/image/undo.h"

namespace hayward::records {
struct AbortTransactionRecord;
struct AccessControlEntryRecord;
struct BeginTransactionRecord;
struct BrokerRegistrationChangeRecord;
struct ClearElrRecord;
struct ClientQuotaRecord;
struct ConfigRecord;
struct DelegationTokenRecord;
struct EndTransactionRecord;
struct FeatureLevelRecord;
struct FenceBrokerRecord;
struct NoOpRecord;
struct PartitionChangeRecord;
struct PartitionRecord;
struct ProducerIdsRecord;
struct RegisterBrokerRecord;
struct RegisterControllerRecord;
struct RemoveAccessControlEntryRecord;
struct RemoveDelegationTokenRecord;
struct RemoveTopicRecord;
struct RemoveUserScramCredentialRecord;
struct TopicRecord;
struct UnfenceBrokerRecord;
struct UnregisterBrokerRecord;
struct UnregisterControllerRecord;
struct UserScramCredentialRecord;
struct ZkMigrationStateRecord;
}  // namespace hayward::records

namespace hayward::core {

struct ReplayContext {
  ImageParts& parts;
  UndoLog& undo;
  Offset offset;  // offset of the record
  ReplaySource source;
  bool unstable_feature_versions;
  ElectionCounts* elections;  // null: elections are not counted
  WalkBudget& budget;         // a record that changes many partitions pays for each
  ReplayCursor& cursor;
  const Image* checked = nullptr;  // if set, changed partitions must keep the invariants C1 to C4 in this image
  bool complete = true;            // apply() clears this if the budget was not enough for the whole record

  void apply_change(Change&& change) { undo.apply(parts, offset, std::move(change)); }
};

using Applied = std::expected<void, Mismatch>;

// Returns the partition as it will be after `record`. Request handlers use this to see the result of a change in
// advance.
std::expected<Partition, Mismatch> merge(const Partition& before, const records::PartitionChangeRecord& record,
                                         DirectoryPool* pool = nullptr);

inline std::unexpected<Mismatch> mismatch(std::string expected, std::string found) {
  return std::unexpected(Mismatch{std::move(expected), std::move(found)});
}

Applied apply(ReplayContext&, const records::AbortTransactionRecord&);
Applied apply(ReplayContext&, const records::AccessControlEntryRecord&);
Applied apply(ReplayContext&, const records::BeginTransactionRecord&);
Applied apply(ReplayContext&, const records::BrokerRegistrationChangeRecord&);
Applied apply(ReplayContext&, const records::ClearElrRecord&);
Applied apply(ReplayContext&, const records::ClientQuotaRecord&);
Applied apply(ReplayContext&, const records::ConfigRecord&);
Applied apply(ReplayContext&, const records::DelegationTokenRecord&);
Applied apply(ReplayContext&, const records::EndTransactionRecord&);
Applied apply(ReplayContext&, const records::FeatureLevelRecord&);
Applied apply(ReplayContext&, const records::FenceBrokerRecord&);
Applied apply(ReplayContext&, const records::NoOpRecord&);
Applied apply(ReplayContext&, const records::PartitionChangeRecord&);
Applied apply(ReplayContext&, const records::PartitionRecord&);
Applied apply(ReplayContext&, const records::ProducerIdsRecord&);
Applied apply(ReplayContext&, const records::RegisterBrokerRecord&);
Applied apply(ReplayContext&, const records::RegisterControllerRecord&);
Applied apply(ReplayContext&, const records::RemoveAccessControlEntryRecord&);
Applied apply(ReplayContext&, const records::RemoveDelegationTokenRecord&);
Applied apply(ReplayContext&, const records::RemoveTopicRecord&);
Applied apply(ReplayContext&, const records::RemoveUserScramCredentialRecord&);
Applied apply(ReplayContext&, const records::TopicRecord&);
Applied apply(ReplayContext&, const records::UnfenceBrokerRecord&);
Applied apply(ReplayContext&, const records::UnregisterBrokerRecord&);
Applied apply(ReplayContext&, const records::UnregisterControllerRecord&);
Applied apply(ReplayContext&, const records::UserScramCredentialRecord&);
Applied apply(ReplayContext&, const records::ZkMigrationStateRecord&);

}  // namespace hayward::core
