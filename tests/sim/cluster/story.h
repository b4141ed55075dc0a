// Counts what happens in a simulation. The story is the list of these events as text; it is printed only on request.
// Owner: SimCluster.
#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "tests/sim/ring/sim_clock.h"

namespace hayward::sim {

// How often each kind of fault occurred, and how often each invariant was checked in a situation that could violate it.
using Tally = std::map<std::string, std::uint64_t, std::less<>>;

class Story {
 public:
  Story(const SimClock& clock, bool tell_it) : is_told(tell_it), clock_(clock) {}

  const bool is_told;

  void count(std::string_view what, std::uint64_t times = 1) {
    if (times == 0) return;
    const auto at = counts_.find(what);
    if (at != counts_.end()) at->second += times;
    else counts_.emplace(what, times);
  }
  // Prints a line of the story. Check `is_told` before you build the text.
  void tell(const std::string& text) const {
    if (is_told) std::printf("%9.3f s  %s\n", static_cast<double>(clock_.now_ns()) / 1e9 - 1, text.c_str());
  }
  Tally tally() const { return {counts_.begin(), counts_.end()}; }

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };

  const SimClock& clock_;
  std::unordered_map<std::string, std::uint64_t, Hash, std::equal_to<>> counts_;
};

}  // namespace hayward::sim
