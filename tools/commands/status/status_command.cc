// `hayward status`: shows the quorum, the brokers with their leases, and the log offsets of a running controller.
// Owner: tools. Runs on the main thread.
#include <fmt/format.h>

#include <chrono>
#include <cstdio>

#include "engine/base/counted.h"
#include "tools/commands/access_flags.h"
#include "tools/commands/commands.h"
#include "tools/commands/status/print.h"
#include "tools/commands/status/reader.h"
#include "tools/commands/wait_flag.h"
#include "tools/lib/base/disk.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/wait.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr const char* status_footer =
    R"(Of several addresses, the active controller is shown, or else the first that answers.
Java's controller tells less. Its brokers and topics are read from a temporary copy of the metadata log, which needs the
right CLUSTER_ACTION on the cluster, and either ALTER or --cluster-id.
Exit codes: 0 a controller has answered; 2 wrong arguments; 4 no controller answers, or it refuses.
With --fail-if-offline, --fail-if-unhealthy or --wait, the command asks the active controller: 0 the check has passed;
1 it has failed; 4 there is no leader, or its answer could hide a problem.)";

struct StatusOptions {
  AccessFlags access;
  LeaderSearchOptions search;
  std::string cluster_id;
  bool json = false, watch = false, fail_if_offline = false, fail_if_unhealthy = false, waits = false;
  std::chrono::seconds wait{0};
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

struct StatusResult {
  int exit_code = exit_ok;
  std::string reason{};
};

StatusResult status_is_unknown(const StatusOptions& options, const std::string& why) {
  const char* what = options.fail_if_offline ? "the number of offline partitions" : "the health of the cluster";
  return {exit_unavailable, fmt::format("{} is unknown: {}", what, why)};
}

StatusResult judge_status(const std::expected<status::Report, std::string>& report, const StatusOptions& options) {
  if (!report) return status_is_unknown(options, report.error());
  if (!report->why_no_metadata.empty()) return status_is_unknown(options, report->why_no_metadata);
  if (options.fail_if_offline) {
    const std::int32_t offline = report->values.offline_count;
    if (offline == 0) return {};
    return {exit_failed, fmt::format("{} offline; {}", counted(offline, "partition is", "partitions are"),
                                     status::offline_advice(*report, options.search))};
  }
  const status::Judgement found = status::judge(*report);
  if (!found.problems.empty() && (found.problems.front().severe || !options.fail_if_unhealthy))
    return {exit_failed, fmt::format("{}: {}", found.verdict, found.problems.front().text)};
  if (const std::int64_t assumed = report->values.assumed_min_isr_count; assumed > 0) {
    return status_is_unknown(options, counted(assumed, "partition lacks", "partitions lack") +
                                          " a replica, and only the brokers' files have min.insync.replicas. Store it "
                                          "as a default of the cluster");
  }
  return found.blind_spot.empty() ? StatusResult{} : status_is_unknown(options, found.blind_spot);
}

// A standby can be behind or cut off, so only the active controller can say that all is well.
int check_status(const StatusOptions& options) {
  if (options.waits) recovery::hide_progress();  // each attempt would print it again
  status::StatusReader reader(options.search, options.cluster_id);
  for (Wait wait(options.wait);;) {
    auto report = reader.read_active();
    const StatusResult result = judge_status(report, options);
    if (result.exit_code != exit_ok && wait.again(result.reason)) continue;
    if (!report) throw Stop(exit_unavailable, result.reason);
    announce_cluster(options.search, std::string(report->values.cluster_id), report->address);
    print_report(*report, options);
    return result.exit_code == exit_ok ? exit_ok : report_error(result.exit_code, result.reason);
  }
}

int run_status(StatusOptions& options) {
  resolve_access(options.access, options.search);
  if (options.watch) return status::watch(options.search, options.cluster_id, options.interval_ms, options.json);
  if (options.fail_if_offline || options.fail_if_unhealthy || options.waits) return check_status(options);
  auto report = or_stop(status::StatusReader(options.search, options.cluster_id).read(), exit_unavailable);
  status::count_rule_matches(report, options.search, status::slices_of_one_status);
  print_report(report, options);
  return exit_ok;
}

}  // namespace

void add_status(CLI::App& app) {
  auto* command =
      app.add_subcommand("status", "Show the quorum, the brokers, and the partitions that are offline or stop clients");
  command->footer(status_footer);
  auto options = std::make_shared<StatusOptions>();
  options->search.timeout_ms = 5000;
  add_access_flags(*command, options->access);
  command->add_option("-t,--cluster-id", options->cluster_id,
                      "needed if Java's controller does not tell it to this user");
  command->add_option("--timeout-ms", options->search.timeout_ms, "how long to wait; several addresses share this time")
      ->capture_default_str();
  command->add_flag("--json", options->json, "print one JSON object instead of text; with --watch, one on each line");
  auto* watch = command->add_flag("--watch", options->watch, "show the status again and again, until Ctrl+C");
  command->add_option("--interval-ms", options->interval_ms, "the pause between two updates")
      ->check(CLI::Range(100, 86400000))
      ->capture_default_str()
      ->needs(watch);
  auto* offline =
      command->add_flag("--fail-if-offline", options->fail_if_offline, "exit with 1 if a partition is offline")
          ->excludes(watch);
  command
      ->add_flag("--fail-if-unhealthy", options->fail_if_unhealthy,
                 "exit with 1 if the verdict is \"unhealthy\"; mere warnings pass")
      ->excludes(watch, offline);
  const auto* wait = add_wait_flag(*command, options->wait,
                                   "the verdict is \"healthy\",\nor with a flag --fail-if-..., until that check passes")
                         ->excludes(watch);
  on_run(*command, [options, wait] {
    options->waits = wait->count() > 0;
    return run_status(*options);
  });
}

}  // namespace hayward::tools
