// See options.h.
#include "tools/commands/load/options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "tools/commands/load/phase.h"

namespace hayward::tools {
namespace {

constexpr std::string_view names[] = {"register", "unfence", "steady", "create", "alter-partition", "kill", "return"};

// Why phases cannot run in this order; empty if they can.
std::string order_error(const std::vector<PhaseKind>& phases) {
  bool killed = false;
  for (std::size_t i = 0; i < phases.size(); ++i) {
    if ((phases[i] == PhaseKind::register_) != (i == 0)) return "register must be the first phase, and must not repeat";
    if (phases.size() > 1 && (phases[i] == PhaseKind::unfence) != (i == 1))
      return "unfence must be the second phase, and must not repeat";
    if (phases[i] == PhaseKind::kill && killed) return "expected return before the next kill";
    if (phases[i] == PhaseKind::return_ && !killed) return "expected return only after kill";
    if (phases[i] == PhaseKind::kill) killed = true;
    if (phases[i] == PhaseKind::return_) killed = false;
  }
  return {};
}

}  // namespace

std::string_view name(PhaseKind phase) { return names[static_cast<std::size_t>(phase)]; }

std::set<std::string> reported_phases(const LoadOptions& options) {
  std::set<std::string> phases;
  for (const PhaseKind phase : options.phases) {
    phases.emplace(name(phase));
    if (phase >= PhaseKind::create) phases.insert(std::string(name(phase)) + "/heartbeats");
    if (phase == PhaseKind::return_) phases.emplace("return/unfence");
  }
  for (const std::uint32_t rate : options.sweep) phases.insert(std::string(sweep_prefix) + std::to_string(rate));
  return phases;
}

std::expected<std::vector<PhaseKind>, std::string> parse_phases(std::string_view list) {
  std::vector<PhaseKind> phases;
  for (std::size_t at = 0; at <= list.size();) {
    const std::size_t end = std::min(list.find(',', at), list.size());
    const std::string_view word = list.substr(at, end - at);
    const auto phase = std::ranges::find(names, word);
    if (phase == std::end(names))
      return std::unexpected(fmt::format("unknown phase \"{}\"; expected some of {}", word, fmt::join(names, ", ")));
    phases.push_back(static_cast<PhaseKind>(phase - std::begin(names)));
    at = end + 1;
  }
  if (std::string wrong = order_error(phases); !wrong.empty()) return std::unexpected(std::move(wrong));
  return phases;
}

}  // namespace hayward::tools
