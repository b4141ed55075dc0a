// `hayward inspect`: shows the content of a log directory, of a metadata partition or of one file, and reports all
// damage.
// Owner: tools. Runs on the main thread.
#include <cstdio>

#include "tools/commands/commands.h"
#include "tools/commands/inspect/inspector.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {
namespace {

struct InspectOptions {
  std::vector<std::string> paths;
  Selection selection;
  bool records = false;
  bool json = false;
};

int inspect(InspectOptions options) {
  if (!options.selection.type.empty()) {
    const std::string key = type_key(options.selection.type);
    if (!is_known_type(key))
      throw Stop(exit_usage, "--type: expected a record type such as PartitionChange or LEADER_CHANGE, found \"{}\"",
                 options.selection.type);
    options.selection.type = key;
  }
  const bool records = options.records || options.selection.has_offset_limits() || !options.selection.type.empty();
  const auto printer = options.json ? make_json_printer(stdout) : make_text_printer(stdout);
  Inspector inspector(*printer, options.selection, records);
  for (const std::string& path : options.paths) {
    const auto inspected = inspector.inspect(path);
    if (inspected) continue;
    report_error(exit_usage, inspected.error());
    printer->skip_path();
  }
  if (!printer->end()) return report_error(exit_failed, "cannot write to standard output");
  if (!printer->is_complete()) return exit_usage;
  return printer->faults() == 0 ? exit_ok : exit_failed;
}

}  // namespace

void add_inspect(CLI::App& app) {
  auto* command = app.add_subcommand("inspect", "Show and check the files that a controller wrote, Hayward or Java");
  command->footer(
      "It changes nothing and can run while the controller runs. Exit code 1: damage was found.\n"
      "A backup fails exactly if `recover` would refuse its files.\n" +
      app.get_footer());
  auto options = std::make_shared<InspectOptions>();
  command->add_option("path", options->paths, "a log directory, a backup, __cluster_metadata-0, or a file in them")
      ->required();
  command->add_flag("--records", options->records,
                    "show every batch and record of a directory (a single file always shows them)");
  command->add_option("--from", options->selection.from, "show only records from this offset on")
      ->check(CLI::Range(std::int64_t{0}, INT64_MAX));
  command->add_option("--to", options->selection.to, "show only records up to this offset, inclusive")
      ->check(CLI::Range(std::int64_t{0}, INT64_MAX));
  command->add_option("--type", options->selection.type,
                      "show only records of this type, e.g. PartitionChange or LEADER_CHANGE");
  command->add_flag("--json", options->json, "print one JSON object instead of text");
  on_run(*command, [options] { return inspect(*options); });
}

}  // namespace hayward::tools
