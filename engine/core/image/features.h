// The finalized feature levels, except kraft.version, which engine/core/raft stores.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "engine/core/image/replay_error.h"
#include "engine/core/metadata_version.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// Returns an error if this version of Hayward does not support `level` of `feature`.
std::optional<Mismatch> unsupported_level(std::string_view feature, std::int16_t level, bool unstable_enabled);

class Features {
 public:
  // Returns nullopt if metadata.version is not finalized yet (in an empty log).
  std::optional<MetadataVersion> metadata_version() const { return metadata_version_; }
  // Returns 0 if the feature is not finalized.
  std::int16_t level(std::string_view name) const;
  bool elr_enabled() const { return elr_enabled_; }
  // The finalized levels in ascending order of feature name, including metadata.version. Features at level 0 are not in
  // the map.
  const std::map<std::string, std::int16_t, std::less<>>& all() const { return levels_; }
  // The offset of the record that last changed a level; -1 if there is none.
  Offset changed_at() const { return changed_at_; }

  // Swaps the present level (nullopt: not finalized) and `changed_at_` with the arguments. Swapping again undoes the
  // change.
  void exchange(const std::string& name, std::optional<std::int16_t>& level, Offset& changed_at);

 private:
  std::map<std::string, std::int16_t, std::less<>> levels_;
  Offset changed_at_ = no_offset;
  // Copies from levels_, because they are needed for each partition.
  std::optional<MetadataVersion> metadata_version_;
  bool elr_enabled_ = false;
};

}  // namespace hayward::core
