// `hayward status`: shows the quorum, the brokers with their leases, and the log offsets of a running controller.
// Owner: tools. Runs on the main thread.
#include <fmt/format.h>

#include <cstdio>

#include "engine/base/counted.h"
#include "tools/commands/access_flags.h"
#include "tools/commands/commands.h"
#include "tools/commands/status/print.h"
#include "tools/commands/status/reader.h"
#include "tools/commands/status/rule_counts.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr const char* status_footer =
    R"(Of several addresses, the active controller is shown, or else the first that answers.
Java's controller tells less. Its brokers and topics are read from a temporary copy of the metadata log, which needs the
rights ALTER and CLUSTER_ACTION on the cluster.
Exit codes: 0 a controller has answered; 2 wrong arguments; 4 no controller answers, or it refuses.
With --fail-if-offline: 0 no partition is offline; 1 a partition is offline; 4 their number is not known.)";

struct StatusOptions {
  AccessFlags access;
  LeaderSearchOptions search;
  bool json = false, watch = false, fail_if_offline = false;
  int interval_ms = 2000;
};

void print_report(const status::Report& report, const StatusOptions& options) {
  if (options.json) {
    Json json;
    status::add_keys(json.begin_object(), report);
    terminal::print("{}\n", json.end_object().text());
  } else {
    std::fputs(status::as_text(report, options.search).c_str(), stdout);
  }
  std::fflush(stdout);
}

// A standby can be behind or cut off, so only the active controller can say that nothing is offline.
int check_offline_partitions(const StatusOptions& options) {
  const auto unknown = [](const std::string& why) {
    return report_error(exit_unavailable, "the number of offline partitions is unknown: " + why);
  };
  const auto report = status::StatusReader(options.search).read_active();
  if (!report) return unknown(report.error());
  announce_cluster(options.search, std::string(report->values.cluster_id), report->address);
  print_report(*report, options);
  const std::int32_t offline = report->values.offline_count;
  if (!report->why_no_metadata.empty()) return unknown(report->why_no_metadata);
  if (offline == 0) return exit_ok;
  return report_error(exit_failed, fmt::format("{} offline; {}", counted(offline, "partition is", "partitions are"),
                                               status::offline_advice(*report, options.search)));
}

int run_status(StatusOptions& options) {
  if (const auto resolved = resolve_access(options.access, options.search); !resolved)
    return report_error(exit_usage, resolved.error());
  if (options.watch) return status::watch(options.search, options.interval_ms, options.json);
  if (options.fail_if_offline) return check_offline_partitions(options);
  auto report = status::StatusReader(options.search).read();
  if (!report) return report_error(exit_unavailable, report.error());
  status::count_rule_matches(*report, options.search, status::slices_of_one_status);
  print_report(*report, options);
  return exit_ok;
}

}  // namespace

void add_status(CLI::App& app, Command& chosen) {
  auto* command =
      app.add_subcommand("status", "Show the quorum, the brokers, and the partitions that are offline or stop clients");
  command->footer(status_footer);
  auto options = std::make_shared<StatusOptions>();
  options->search.timeout_ms = 5000;
  add_access_flags(*command, options->access);
  command->add_option("--timeout-ms", options->search.timeout_ms, "how long to wait; several addresses share this time")
      ->capture_default_str();
  command->add_flag("--json", options->json, "print one JSON object instead of text; with --watch, one on each line");
  auto* watch = command->add_flag("--watch", options->watch, "show the status again and again, until Ctrl+C");
  command->add_option("--interval-ms", options->interval_ms, "the pause between two updates")
      ->check(CLI::Range(100, 86400000))
      ->capture_default_str()
      ->needs(watch);
  command
      ->add_flag("--fail-if-offline", options->fail_if_offline,
                 "ask the active controller, and exit with 1 if a partition is offline")
      ->excludes(watch);
  command->callback([&chosen, options] { chosen = [options] { return run_status(*options); }; });
}

}  // namespace hayward::tools
