// Chooses the level of a note about the settings or the stored metadata. People stop reading warnings that come at
// each healthy start, so a note is a warning only if somebody should act. The harmless notes are listed by their
// words, so that a new or changed note is a warning until somebody decides otherwise.
#pragma once

#include <algorithm>
#include <string_view>

#include "engine/core/effect.h"

namespace hayward::tools {

inline core::LogLevel level_of_note(std::string_view note) {
  constexpr std::string_view harmless[] = {
      "these keys have no effect in Hayward: ",
      "these keys are for brokers and have no effect on a controller: ",
      "only the broker obeys these keys: ",
      "these options of the JVM have no effect in Hayward: ",
      "Hayward does not have this config provider, and no value uses it",
      "KAFKA_LOG_DIRS is not set; using the metadata in ",
      "quorum-state is missing; this node has its vote from the copy",  // Strimzi deletes the file at each start
      ". Nothing needs to be done",
  };
  const bool is_harmless = std::ranges::any_of(harmless, [&](std::string_view words) { return note.contains(words); });
  return is_harmless && !note.contains("did you mean") ? core::LogLevel::info : core::LogLevel::warn;
}

}  // namespace hayward::tools
