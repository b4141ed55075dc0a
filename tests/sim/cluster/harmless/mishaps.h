// The kinds of harmless events, called mishaps. None of them lasts long enough for a timeout of Java's controller.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/story.h"

namespace hayward::sim {

enum class Mishap : std::uint8_t {
  broken_links,
  slow_network,
  firewall_before_brokers,
  firewall_before_controllers,
  proxies_before_brokers,
  idle_connections,
  stray_controller,
  old_client,
  leftover_connection,
  disk_hiccup,
  controller_pause,
  broker_pause,
  controller_restart,
  broker_restart,
  largest_reads,
  count_,
};
inline constexpr std::array<std::string_view, static_cast<std::size_t>(Mishap::count_)> mishap_names = {
    "short break of some links",
    "slow network",
    "firewall that cuts and refuses before brokers",
    "firewall that cuts and refuses before controllers",
    "proxies before all brokers restart",
    "brokers close idle connections",
    "stray controller stops or starts",
    "old client",
    "leftover connection",
    "hiccup of one disk or all",
    "short pause of a controller",
    "short pause of brokers",
    "orderly restart of a controller",
    "orderly restart of a broker",
    "every read at its largest",
};
inline std::string_view name(Mishap mishap) { return mishap_names[static_cast<std::size_t>(mishap)]; }

inline std::uint64_t mishaps_in(const Tally& tally) {
  std::uint64_t sum = 0;
  for (const std::string_view name : mishap_names) {
    if (const auto found = tally.find(name); found != tally.end()) sum += found->second;
  }
  return sum;
}

inline std::vector<std::string> mishaps_that_never_occurred(const Tally& tally) {
  std::vector<std::string> missing;
  for (const std::string_view name : mishap_names) {
    if (!tally.contains(name)) missing.emplace_back(name);
  }
  return missing;
}

// The mishaps and the excused reactions, as a Markdown table.
inline std::string harmless_table(const Tally& tally) {
  std::string table = "| what happened | times |\n|---|--:|\n";
  for (const auto& [what, times] : tally) table += "| " + what + " | " + std::to_string(times) + " |\n";
  return table;
}

}  // namespace hayward::sim
