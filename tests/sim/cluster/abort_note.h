// Prints the seed when a failed assertion aborts the process, so that the simulation can be repeated.
// Owner: the program hayward-sim and the tests of the simulators.
#pragma once

#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <string>

namespace hayward::sim {

inline std::string abort_note;

inline void note_on_abort(const std::string& text) {
  abort_note = text;
  std::signal(SIGABRT, [](int) {
    if (write(STDERR_FILENO, abort_note.data(), abort_note.size()) < 0) return;
  });
}

// Call this before each simulation.
inline void note_seed(std::uint64_t seed, bool harmless = false) {
  note_on_abort("This was HAYWARD_SEED=" + std::to_string(seed) + ". To see the story, run: hayward-sim --seed " +
                std::to_string(seed) + (harmless ? " --harmless" : "") + " --story\n");
}

}  // namespace hayward::sim
