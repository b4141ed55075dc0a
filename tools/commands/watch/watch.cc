// See watch.h.
#include "tools/commands/watch/watch.h"

#include <atomic>
#include <csignal>
#include <cstdio>

#include "tools/commands/watch/follow.h"
#include "tools/commands/watch/page.h"
#include "tools/commands/watch/report.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/process/end_process.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools::watch {
namespace {

// A week of findings must not be lost with the error that ends the command.
int print_report(const Findings& findings, bool json, std::optional<Stop> error) {
  if (!error && !findings.trouble.empty()) error = Stop(exit_unavailable, findings.trouble);
  const std::string text = json ? report_json(findings, error ? error->what() : "") : report_text(findings);
  // In a pipe, Ctrl+C has also ended the reader.
  if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) {
    std::fputs(text.c_str(), stderr);
    error = error.value_or(Stop(exit_unavailable, "the report is above, because standard output cannot be written"));
  }
  if (error) report_error(0, error->what());
  if (findings.decisions.unequal[Reason::unexplained] > 0) return exit_failed;
  return error ? error->exit_code : exit_ok;
}

std::atomic<bool> is_asked_to_stop = false;

}  // namespace

int judge_copy(const recovery::Copy& copy, bool json) {
  const recovery::Copy whole = recovery::from_the_start(copy);
  Findings findings{copy.cluster_id, {}, std::nullopt};
  JudgedLog log(whole.folder, whole.snapshot_end(), findings.decisions, {});
  recovery::visit_snapshot(whole, [&](const BatchHeader& header, Bytes batch) { log.add_snapshot(header, batch); });
  recovery::visit_segments(whole, [&](const BatchHeader& header, Bytes batch) { log.add(header, batch); });
  log.finish();
  return print_report(findings, json, std::nullopt);
}

void watch_cluster(const recovery::BackupOptions& source, std::uint16_t port, bool json) {
  raise_descriptor_limit();
  WatchedCluster cluster;
  const Page page(cluster, port);
  std::mutex ending;
  const auto end = [&](std::optional<Stop> error) {
    const std::scoped_lock lock(ending);
    const auto findings = try_step([&] { return cluster.findings(!error); });
    if (!findings) error = findings.error();
    end_process(print_report(findings ? *findings : cluster.findings(), json, error));
  };
  // A request to a leader that hangs can take longer than a user waits, so another thread prints the report.
  const auto on_start = [&] {
    const auto ask_to_stop = [](int) { is_asked_to_stop = true; };
    for (const int number : {SIGINT, SIGTERM}) std::signal(number, ask_to_stop);
    if (std::signal(SIGHUP, ask_to_stop) == SIG_IGN) std::signal(SIGHUP, SIG_IGN);  // as under nohup
    std::signal(SIGPIPE, SIG_IGN);
    std::thread([&] {
      // The last pause lets the reader of a pipe end first, so that the report is not lost in that pipe.
      for (bool is_last = false; !std::exchange(is_last, is_asked_to_stop);)
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
      end(std::nullopt);
    }).detach();
    std::fprintf(stderr, "The status page is at %s\nCtrl+C prints the report and ends the command.\n",
                 page.address().c_str());
  };
  try {
    follow(source.search, source.cluster_id, cluster, on_start);
  } catch (const Stop& stop) {
    if (!cluster.has_caught_up()) throw;
    end(stop);
  }
  std::unreachable();
}

}  // namespace hayward::tools::watch
