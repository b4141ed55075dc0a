// The mode `observe`: remembers which brokers would have been fenced early, and counts how each of these cases ends.
// Runs on shard 0 of the active controller.
#pragma once

#include <array>
#include <cstdint>
#include <map>

#include "engine/core/control/brokers/broker_watch.h"

namespace hayward::core {

// All three count from the start of this process.
struct ObservedCounts {
  std::uint64_t fences = 0;
  std::uint64_t mistakes = 0;  // the same process sent a heartbeat afterwards
  std::int64_t saved_ns = 0;   // from the others until the end of their leases
};

class ObservedFences {
 public:
  void add(const CrashEvidence& evidence, MonoTime now);
  void note(const BrokerContacts& contacts, Effects& out);
  void note(const LeasesExpired& expired, MonoTime now, Effects& out);
  void deactivate() { open_.clear(); }

  const ObservedCounts& counts(CrashEvidence::Kind kind) const { return counts_.at(static_cast<std::size_t>(kind)); }

 private:
  struct Case {
    CrashEvidence::Kind kind;
    MonoTime at;
  };
  ObservedCounts& counts_of(const Case& seen) { return counts_.at(static_cast<std::size_t>(seen.kind)); }

  std::map<BrokerIncarnation, Case> open_;
  std::array<ObservedCounts, 2> counts_{};  // for the kinds `closed` and `silent`
};

}  // namespace hayward::core
