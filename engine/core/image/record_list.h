// The records that a request handler wants to append. Encodes each record immediately, in the version that the
// finalized metadata.version allows, and returns the offset that the record will have.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/image/features.h"
#include "engine/core/metadata_version.h"
#include "schemas/records/frame.h"
#include "schemas/runtime/assert.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// Returns the version in which a record type (given by its api key) is written at this metadata.version, or nullopt if
// the type must not be written.
std::optional<std::int16_t> record_version(std::int16_t record_key, MetadataVersion version);

class RecordList {
 public:
  // `base` is the offset of the first record. `version` is the metadata.version, which decides in which version each
  // record is written. Without `elr_enabled`, adding a record with ELR members is a programming error.
  RecordList(Offset base, MetadataVersion version, bool elr_enabled)
      : base_(base), version_(version), elr_enabled_(elr_enabled) {}
  // Uses the finalized features, or the lowest metadata.version if none is finalized (in an empty log).
  RecordList(Offset base, const Features& features)
      : RecordList(base, features.metadata_version().value_or(minimum_metadata_version), features.elr_enabled()) {}

  // Encodes `record` and returns its offset. It is a programming error to add a record that the finalized features do
  // not allow: handlers must check metadata_version() first.
  template <class Record>
  Offset add(const Record& record) {
    std::optional<std::int16_t> version = record_version(Record::api_key, version_);
    if constexpr (Record::api_key == static_cast<std::int16_t>(records::RecordType::broker_registration_change)) {
      // Like Kafka, use the lowest version that can represent this record.
      for (std::int16_t least = 0; version && least < *version; ++least) {
        if (representable(record, least)) version = least;
      }
    }
    if constexpr (requires { record.eligible_leader_replicas; }) {
      HAYWARD_ASSERT(elr_enabled_ || (record.eligible_leader_replicas.empty() && record.last_known_elr.empty()),
                     "C17: ELR without its feature");
    }
    HAYWARD_ASSERT(version.has_value(), "C17: record type above the finalized metadata.version");
    return append(record, *version);
  }

  // Encodes `record` in `version`. This may be lower than the highest allowed version: Kafka writes some records in the
  // lowest version that can represent them.
  template <class Record>
  Offset add(const Record& record, std::int16_t version) {
    const std::optional<std::int16_t> highest = record_version(Record::api_key, version_);
    HAYWARD_ASSERT(highest && version <= *highest, "C17: record version above the finalized metadata.version");
    return append(record, version);
  }

  // Makes all records take effect together, like Kafka's ControllerResult.atomicOf. Without this call, they may be
  // split into several batches.
  void set_atomic() { atomic_ = true; }
  bool atomic() const { return atomic_; }

  MetadataVersion metadata_version() const { return version_; }
  bool elr_enabled() const { return elr_enabled_; }
  // The offset of the next record.
  Offset next_offset() const { return Offset{base_.value + static_cast<std::int64_t>(ends_.size())}; }
  std::size_t size() const { return ends_.size(); }
  bool empty() const { return ends_.empty(); }
  // The size of all records, without the header of the batch.
  std::size_t total_bytes() const { return bytes_.size(); }
  // The encoded record `i`, valid until the next add().
  Bytes operator[](std::size_t i) const {
    const std::size_t start = i == 0 ? 0 : ends_[i - 1];
    return Bytes(bytes_).subspan(start, ends_[i] - start);
  }
  // Removes the records from index `count` on. Handlers use this when one item of a request fails after records were
  // added for it.
  void truncate(std::size_t count);

 private:
  template <class Record>
  Offset append(const Record& record, std::int16_t version) {
    HAYWARD_ASSERT(representable(record, version), "C17: record field above the finalized metadata.version");
    records::append_frame(bytes_, record, version);
    ends_.push_back(bytes_.size());
    return Offset{base_.value + static_cast<std::int64_t>(ends_.size()) - 1};
  }

  Offset base_;
  MetadataVersion version_;
  bool elr_enabled_;
  bool atomic_ = false;
  Buffer bytes_;                   // the encoded records, one after another
  std::vector<std::size_t> ends_;  // the end of each record in bytes_
};

}  // namespace hayward::core
