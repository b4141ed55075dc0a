// How the metadata remembers that a replica has lost its records with its directory (invariant C29).
//
// A broker with a new disk creates an empty log for each of its replicas, and reports their new directory. With that
// report in the log, nothing would show the loss, so the empty replica could be elected, and the others would truncate
// their logs. Kafka's records have no field for this. So while the partition has no leader, the controller stores a
// placeholder instead of the reported directory. No broker has registered it, so Java's controller does not elect the
// replica either, until the broker reports its directory again. The record that elects a leader also stores the
// reported directory.
#pragma once

#include <cstdint>

#include "engine/core/image/cluster.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// In text, a placeholder begins with "new-disk--". It cannot be a random UUID, because its version is not 4.
inline constexpr std::uint64_t placeholder_prefix = 0x9dec'3e76'2b24'fbe0;

constexpr bool is_placeholder(DirectoryId stored) { return stored.value.hi == placeholder_prefix; }

constexpr std::uint32_t fingerprint(DirectoryId directory) {
  const std::uint64_t halves = directory.value.hi ^ directory.value.lo;
  return static_cast<std::uint32_t>(halves ^ halves >> 32);
}

// Returns what to store instead of `stored`, which is gone. A placeholder remembers the directory that has the records,
// because a broker may only have started without its mount.
constexpr DirectoryId placeholder_for(DirectoryId stored, DirectoryId reported) {
  const std::uint64_t with_records = is_placeholder(stored) ? stored.value.lo >> 32 : fingerprint(stored);
  if (is_placeholder(stored) && with_records == fingerprint(reported)) return reported;
  return DirectoryId{Uuid{placeholder_prefix, with_records << 32 | fingerprint(reported)}};
}

// The directory that the broker has reported for a replica. For a placeholder, it is LOST if the broker no longer has
// it.
inline DirectoryId reported_directory(const BrokerRegistration* broker, DirectoryId stored) {
  if (!is_placeholder(stored)) return stored;
  if (broker == nullptr) return directory_lost;
  for (const DirectoryId directory : broker->log_dirs) {
    if (fingerprint(directory) == static_cast<std::uint32_t>(stored.value.lo)) return directory;
  }
  return directory_lost;
}

// Whether `stored` is a placeholder, and the broker still has the directory that it has reported.
inline bool is_emptied(const BrokerRegistration* broker, DirectoryId stored) {
  return is_placeholder(stored) && reported_directory(broker, stored) != directory_lost;
}

}  // namespace hayward::core
