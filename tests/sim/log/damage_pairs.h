// A disk damages two files of a log for good. What can be recovered must be recovered (invariant S10): if an intact
// snapshot and the intact batches behind it still contain all records, the log must start and have them. Otherwise it
// must report the loss (S2).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace hayward::sim {

struct DamagePairs {
  std::uint64_t recovered = 0;
  std::uint64_t refused = 0;
  std::optional<std::string> violation;
};

// Tries every pair of kinds of damage on one log. The seed chooses the log, and the places of the damage.
DamagePairs try_damage_pairs(std::uint64_t seed);

}  // namespace hayward::sim
