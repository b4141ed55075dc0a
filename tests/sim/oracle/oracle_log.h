// The committed log, as the oracle has observed it. Decodes batches with its own code.
// Owner: Oracle.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schemas/runtime/bytes.h"

namespace hayward::sim {

// Some fields of the batch header.
struct BatchHead {
  std::int64_t base = 0;
  std::int64_t end = 0;  // exclusive
  std::int32_t epoch = 0;
  bool control = false;
};
BatchHead read_head(Bytes batch);
std::uint64_t hash_of(Bytes batch);
// The ids in the last Voters record of a batch; nullopt if it has none.
std::optional<std::vector<std::int32_t>> voters_in(Bytes batch);

class OracleLog {
 public:
  struct Entry {
    BatchHead head;
    std::uint64_t hash = 0;
  };
  std::int64_t end() const { return entries_.empty() ? 0 : entries_.rbegin()->second.head.end; }
  // Adds the next committed batch.
  void commit(Bytes batch);
  // Compares a batch with the committed one at the same offset. Returns the difference, or nullopt.
  std::optional<std::string> contradicts(Bytes batch) const;
  // The voters in the last committed Voters record below `offset`; nullptr if there is none.
  const std::vector<std::int32_t>* voters_before(std::int64_t offset) const;
  const std::map<std::int64_t, Entry>& entries() const { return entries_; }

 private:
  std::map<std::int64_t, Entry> entries_;                     // by base offset
  std::map<std::int64_t, std::vector<std::int32_t>> voters_;  // by base offset of the batch with the Voters record
};

}  // namespace hayward::sim
