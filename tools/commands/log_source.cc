// See log_source.h.
#include "tools/commands/log_source.h"

namespace hayward::tools {

void LogSource::add_flags(CLI::App& command) {
  command.add_option_function<std::string>(
      "--from",
      [this](const std::string& directory) {
        options.directory = directory;
        has_from = true;
      },
      "ask no controller, but read the log directory of a controller or broker, or a backup");
  add_access_flags(command, access);
  command.add_option("-t,--cluster-id", options.cluster_id, "needed if the controllers do not tell it to this user")
      ->excludes("--from");
  command.add_option("--timeout-ms", options.search.timeout_ms, "how long to try without progress")
      ->check(CLI::Range(1, 600000))
      ->capture_default_str();
}

recovery::Copy LogSource::read() {
  if (!options.directory.empty() && !access.controller.value_or("").empty())
    throw Stop(exit_usage, "expected either --controller or --from DIRECTORY, found both");
  if (has_from && options.directory.empty() && !access.controller)
    throw Stop(exit_usage, "--from: expected a directory, found an empty name");
  if (options.directory.empty()) return read_quorum();
  return read_directory();
}

recovery::Copy LogSource::read_directory() const {
  recovery::Copy copy = recovery::read_copy(options.directory);
  recovery::add_history_files(copy, options.older_records);
  return copy;
}

recovery::Copy LogSource::read_quorum() {
  resolve_access(access, options.search);
  temporary = std::make_unique<recovery::PrivateCopy>();
  try {
    return temporary->fetch(options);
  } catch (const Stop& stop) {
    if (stop.exit_code != exit_unavailable) throw;
    throw Stop(stop.exit_code, std::string(stop.what()) + ". With --from DIRECTORY, no leader is needed");
  }
}

}  // namespace hayward::tools
