// See conflicts.h.
#include "tools/commands/load/conflicts.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

namespace hayward::tools {
namespace {

// Only existing files show that two names lead to the same one, so a missing file is created, and added to `created`.
std::string why_not_writable(const std::string& path, std::vector<std::filesystem::path>& created) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return "it is a directory";
  const bool exists = std::filesystem::exists(path, error);
  if (exists ? ::access(path.c_str(), W_OK) != 0 : !std::ofstream(path, std::ios::app))
    return std::generic_category().message(errno);
  if (!exists) created.push_back(std::filesystem::canonical(path, error));
  return {};
}

std::string first_fault(const LoadCommandOptions& options, std::vector<std::filesystem::path>& created) {
  using File = std::pair<std::string_view, std::string>;
  const File json{"--json", options.json == "-" ? "" : options.json}, page{"--report", options.page};
  const File earlier{"--compare", options.compare}, config{"--command-config", options.search.command_config};
  for (const auto& [flag, path] : {json, page}) {
    if (const std::string why = path.empty() ? "" : why_not_writable(path, created); !why.empty())
      return fmt::format("{}: cannot write {}: {}", flag, path, why);
  }
  // --json may replace the file of --compare, so that each run is compared with the one before it.
  for (const auto& [output, other] : {std::pair{page, json}, {page, earlier}, {page, config}, {json, config}}) {
    if (std::error_code error; std::filesystem::equivalent(output.second, other.second, error))
      return fmt::format("{}: expected another file than that of {}, found {}", output.first, other.first,
                         output.second);
  }
  return {};
}

}  // namespace

std::string conflict(const LoadCommandOptions& options) {
  const LoadOptions& load = options.run.load;
  const auto has = [&](PhaseKind phase) { return std::ranges::find(load.phases, phase) != load.phases.end(); };
  if (load.kill > load.brokers) return "--kill: expected at most the value of --brokers";
  if (has(PhaseKind::kill) && load.kill == 0) return "--phases: the phase kill needs --kill N";
  if (load.survivors_percent >= 0 && load.kill == 0) return "--survivors needs --kill N";
  if (load.crash && !has(PhaseKind::kill)) return "--crash needs the phase kill in --phases";
  if (options.run.threads > load.brokers) return "--threads: expected at most the value of --brokers";
  if (load.observers > load.brokers) return "--observers: expected at most the value of --brokers";
  if (!std::in_range<std::int32_t>(static_cast<std::size_t>(load.first_id) + load.brokers - 1))
    return "--first-id: expected that the id of the last broker is at most 2147483647";
  if (load.rate_per_s > 0 && (load.rate_per_s < 0.001 || load.rate_per_s > 1e7))
    return "--rate: expected 0, or a number from 0.001 to 10000000";
  if (load.sweep.empty()) return {};
  if (!has(PhaseKind::unfence) || load.kill == load.brokers)
    return "--sweep needs the phase unfence, and a living broker";
  if (load.sweep.front() * load.duration_s < 100) return "--sweep: a p99 needs 100 heartbeats within --duration";
  if (std::ranges::adjacent_find(load.sweep, std::greater_equal()) != load.sweep.end())
    return "--sweep: expected each rate to be higher than the one before it";
  return {};
}

std::string fault_in_outputs(const LoadCommandOptions& options) {
  if (options.page == "-") return "--report: expected a file, found -";
  std::vector<std::filesystem::path> created;
  std::string fault = first_fault(options, created);
  for (std::error_code error; const auto& path : created) std::filesystem::remove(path, error);
  return fault;
}

}  // namespace hayward::tools
