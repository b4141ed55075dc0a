// `hayward load`: tests a controller with model brokers and reports the latencies.
// Owner: tools. Runs on the main thread.
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <expected>
#include <optional>

#include "engine/base/counted.h"
#include "engine/base/text.h"
#include "tools/commands/commands.h"
#include "tools/commands/load/clean_up.h"
#include "tools/commands/load/comparison.h"
#include "tools/commands/load/conflicts.h"
#include "tools/commands/load/false_fences.h"
#include "tools/commands/load/load_command.h"
#include "tools/commands/load/report.h"
#include "tools/commands/load/runner.h"
#include "tools/commands/load/target.h"
#include "tools/commands/load/threshold.h"
#include "tools/commands/status/reader.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/random_seed.h"
#include "tools/server/process/read_file.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {
namespace {

bool write_file(const std::string& path, const std::string& text) {
  std::FILE* file = path == "-" ? stdout : std::fopen(path.c_str(), "w");
  if (file == nullptr) return false;
  const bool written = std::fputs(text.c_str(), file) >= 0;
  return (file == stdout ? std::fflush(file) : std::fclose(file)) == 0 && written;
}

// Reads a report that --json has written.
std::string read_report(const std::string& path) {
  const auto file = read_file(path);
  if (!file && !file.error().is_missing()) throw Stop(exit_usage, "--compare: " + file.error().line(path));
  std::string text(file ? without_byte_order_mark(*file) : "");
  const std::string fault = fault_in_report_json(text);
  if (fault.empty()) return text;
  const std::string found = file ? fault + " in " : "no file ";
  throw Stop(exit_usage, "--compare: expected a file that `hayward load --json` has written, found " + found + path);
}

// In a terminal, each progress report overwrites the previous one. In a file, each report adds new lines.
class ProgressLine {
 public:
  explicit ProgressLine(bool redraws) : redraws_(redraws) {}
  ~ProgressLine() {
    if (redraws_) std::fputs("\r\x1b[K", stderr);
  }
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void show(const std::vector<std::string>& lines) const {
    if (redraws_) {
      winsize size{};
      const bool known = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1;
      std::fprintf(stderr, "\r\x1b[K%s", lines.front().substr(0, known ? size.ws_col - 1u : 79u).c_str());
    } else {
      for (const std::string& line : lines) std::fprintf(stderr, "%s\n", line.c_str());
    }
  }

 private:
  bool redraws_;
};

int report(const LoadOutcome& outcome, const LoadCommandOptions& options, const std::string& address,
           const std::string& earlier) {
  const std::string json = report_json(outcome, address, options.run.load, options.run.threads);
  const std::string comparison =
      earlier.empty() ? "" : comparison_text(compare_reports(json, earlier, options.compare_name));
  std::vector<std::string> faults =
      outcome.problem.empty() ? outcome.missed : std::vector{address + ": " + outcome.problem};
  if (!options.json.empty() && !write_file(options.json, json + '\n'))
    faults.push_back("--json: cannot write " + options.json);
  if (!options.page.empty() && !write_file(options.page, report_page(json, earlier, options.compare_name)))
    faults.push_back("--report: cannot write " + options.page);
  if (options.json != "-" && !write_file("-", report_text(outcome, comparison)))
    faults.emplace_back("cannot write the report to standard output");
  for (const std::string& line : faults) report_error(exit_failed, line);
  return faults.empty() ? exit_ok : exit_failed;
}

using BrokerIds = std::vector<std::int32_t>;

struct RegisteredBrokers {
  BrokerIds real;
  BrokerIds models;  // of other runs, if they have replicas
};
using FoundBrokers = std::expected<RegisteredBrokers, std::string>;

RegisteredBrokers brokers_in(const status::Report& report) {
  RegisteredBrokers brokers;
  for (const auto& broker : report.values.brokers) {
    if (is_real_listener(broker.host, broker.port)) brokers.real.push_back(broker.id.value);
    else if (broker.replica_count > 0) brokers.models.push_back(broker.id.value);
  }
  return brokers;
}

FoundBrokers find_brokers(const LoadCommandOptions& options, const FoundController& found) {
  // Java lists its brokers only in its log. A copy of that takes time, and disturbs the controller before it is
  // measured. So if real brokers are allowed and nothing will be removed, it is made only if a broker may be running.
  if (found.identity.implementation != "hayward" && options.allow_real_brokers && options.keep_brokers &&
      !found.has_running_brokers)
    return {};
  LeaderSearchOptions search = options.search;
  search.servers = found.address;
  const auto report = status::StatusReader(search).read();
  if (!report) return std::unexpected(report.error());
  if (!report->why_no_metadata.empty()) return std::unexpected(report->why_no_metadata);
  return brokers_in(*report);
}

constexpr const char* harm_of_real_brokers =
    "Real topics can get replicas on model brokers, which store nothing, and the topics of this test can get replicas "
    "on real brokers";

void protect_real_brokers(const LoadCommandOptions& options, const FoundController& found,
                          const FoundBrokers& brokers) {
  if (!brokers) {
    if (options.allow_real_brokers && options.keep_brokers) return;
    throw Stop(
        exit_unavailable,
        "cannot tell whether the cluster has real brokers: {}. If it has none, add --allow-real-brokers --keep-brokers",
        brokers.error());
  }
  if (!brokers->real.empty() && !options.allow_real_brokers) {
    throw Stop(
        exit_usage,
        "expected a test cluster at {}, found one with broker {}. {}. If you want that, add --allow-real-brokers",
        found.address, brokers->real.front(), harm_of_real_brokers);
  }
  // A model broker would replace the registration of a stopped broker with the same id.
  for (const std::int32_t id : brokers->real) {
    if (is_model_id(options.run.load, id))
      throw Stop(exit_usage, "expected unused ids, found the real broker {}; choose another --first-id", id);
  }
}

// Prints the warnings, and returns them for the report.
std::vector<std::string> warn_about_real_brokers(const FoundBrokers& brokers) {
  if (brokers && brokers->real.empty()) return {};
  const std::string warning =
      !brokers
          ? "cannot tell whether the cluster has real brokers: " + brokers.error()
          : fmt::format("the cluster has {} (id {}{}). {}", counted(brokers->real.size(), "real broker"),
                        brokers->real.front(), brokers->real.size() > 1 ? " and others" : "", harm_of_real_brokers);
  std::fprintf(stderr, "hayward: warning: %s\n", printable(warning).c_str());
  return {warning};
}

std::atomic<bool> load_interrupted = false;

// The first Ctrl+C only ends the phases, so that the clean-up can follow. The second one ends the process. A closed
// terminal or pipe can send its signal several times, so it never ends the process. Under nohup, the run goes on.
void catch_first_interruption() {
  struct sigaction action{};
  action.sa_handler = [](int) { load_interrupted = true; };
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &action, nullptr);
  for (const int number : {SIGHUP, SIGPIPE}) {
    if (std::signal(number, action.sa_handler) == SIG_IGN) std::signal(number, SIG_IGN);
  }
}

// This run has taken over the ids of an earlier run, but the topics of that run still have replicas on them.
void spare_earlier_brokers(LoadOutcome& outcome, BrokerIds earlier) {
  std::ranges::sort(earlier);
  const std::size_t spared = std::erase_if(outcome.footprint.brokers, [&](const Footprint::Broker& broker) {
    return std::ranges::binary_search(earlier, broker.id.value);
  });
  if (spared == 0) return;
  outcome.cautions.push_back(
      fmt::format("this run has reused {} of an earlier run, whose topics can add to the work. The clean-up leaves "
                  "what that run has added",
                  counted(spared, "model broker")));
}

void clean_up_after(LoadOutcome& outcome, const LoadCommandOptions& options, const FoundController& found) {
  if (load_interrupted)
    std::fputs("Removing the brokers and topics of this run. A second Ctrl+C leaves them.\n", stderr);
  const Removed& removed = outcome.removed.emplace(clean_up(options.search, found.cluster_id, outcome.footprint));
  if (removed.problem.empty()) return;
  outcome.problem += fmt::format(
      "{}the clean-up is incomplete: {}. The topics of this run begin with {}, and its brokers with id {}",
      outcome.problem.empty() ? "" : "; ", removed.problem, options.run.load.topic_prefix, options.run.load.first_id);
}

// A server without Fetch has no log, so there is nothing to warn about.
void add_false_fences(LoadOutcome& outcome, const LeaderSearchOptions& search, const FoundController& found) {
  if (load_interrupted || found.identity.implementation == "other") return;
  auto fences = count_false_fences(search, found, outcome.footprint.lives);
  if (!fences) {  // the leader may have changed
    const auto leader = try_step([&] { return find_controller(search); });
    if (leader && leader->address != found.address && leader->cluster_id == found.cluster_id)
      fences = count_false_fences(search, *leader, outcome.footprint.lives);
  }
  if (fences) outcome.false_fences = *fences;
  else outcome.cautions.push_back("cannot tell whether living brokers were fenced: " + fences.error());
}

}  // namespace

int run_load_command(LoadCommandOptions options) {
  LoadOptions& load = options.run.load;
  auto phases = parse_phases(options.phases);
  if (!phases) throw Stop(exit_usage, "--phases: " + phases.error());
  load.phases = std::move(*phases);
  if (const std::string wrong = conflict(options); !wrong.empty()) throw Stop(exit_usage, wrong);
  std::vector<Threshold> thresholds;
  for (const std::string& text : options.fail_if) {
    auto threshold = parse_threshold(text, reported_phases(load));
    if (!threshold) throw Stop(exit_usage, "--fail-if " + threshold.error());
    thresholds.push_back(std::move(*threshold));
  }
  if (!options.remove_topics.empty() && !is_topic_prefix_of_run(options.remove_topics))
    throw Stop(exit_usage, "--remove-topics: expected the prefix of one run, such as load-0123abcd-, found " +
                               options.remove_topics);
  resolve_access(options.access, options.search);
  const std::string earlier = options.compare.empty() ? "" : read_report(options.compare);
  if (!options.compare.empty() && options.page.empty() && options.json == "-")
    throw Stop(exit_usage, "--compare with --json - needs --report FILE");
  if (!options.compare_name.empty() && options.compare.empty())
    throw Stop(exit_usage, "--compare-name needs --compare FILE");
  if (const std::string fault = fault_in_outputs(options); !fault.empty()) throw Stop(exit_usage, fault);
  const FoundController found = find_controller(options.search);
  announce_cluster(options.search, found.cluster_id, found.address);
  if (load.cluster_id.empty()) load.cluster_id = found.cluster_id;
  if (options.remove_brokers) {
    remove_leftovers(options.search, load, options.remove_topics);
    return exit_ok;
  }
  const FoundBrokers brokers = find_brokers(options, found);
  protect_real_brokers(options, found, brokers);
  std::vector<std::string> cautions = warn_about_real_brokers(brokers);
  for (const std::int32_t id : found.controller_ids) {
    if (!load.crash || !is_model_id(load, id)) continue;
    cautions.push_back(
        fmt::format("the model broker {} has the id of a controller, so it does not fetch the log, and "
                    "its crash is not noticed early; choose another --first-id",
                    id));
  }
  options.run.seed = random_seed();
  load.topic_prefix = topic_prefix_of_run(static_cast<std::uint32_t>(options.run.seed));
  const std::string advice = advice_on_removal(options.search, load);
  const bool may_be_real = !brokers || !brokers->real.empty();
  if (may_be_real) std::fprintf(stderr, "%s\n", advice.c_str());  // SIGKILL would leave no time for it
  catch_first_interruption();
  load.interrupted = &load_interrupted;
  raise_descriptor_limit();
  load.fetch_version = found.fetch_version;
  load.controller_ids = found.controller_ids;
  options.run.target = found.target;
  std::optional<ProgressLine> progress;
  if (!options.quiet) {
    progress.emplace(::isatty(STDERR_FILENO) == 1);
    options.run.progress = [&progress](const std::vector<std::string>& lines) { progress->show(lines); };
  }
  options.run.before_brokers_stop = [&](LoadOutcome& ended) { add_false_fences(ended, options.search, found); };
  LoadOutcome outcome = or_stop(run_load(options.run), exit_unavailable);
  progress.reset();
  outcome.cautions.insert(outcome.cautions.begin(), cautions.begin(), cautions.end());
  if (!options.keep_brokers) {
    spare_earlier_brokers(outcome, brokers->models);
    clean_up_after(outcome, options, found);
    if (std::string warning = may_be_real ? find_stranded_topics(options.search, load) : ""; !warning.empty())
      outcome.cautions.push_back(std::move(warning));
  }
  outcome.controller = found.identity;
  outcome.p99_limit_ns = static_cast<std::int64_t>(options.p99_limit_ms * 1e6);
  if (!options.name.empty()) outcome.controller.name = options.name;
  outcome.missed = describe_missed_thresholds(thresholds, outcome.phases, outcome.false_fences);
  const int code = report(outcome, options, found.address, earlier);
  const bool needs_advice = outcome.removed ? !outcome.removed->problem.empty()
                                            : may_be_real || (!options.quiet && !outcome.footprint.brokers.empty());
  if (needs_advice) std::fprintf(stderr, "%s\n", advice.c_str());
  return code;
}

}  // namespace hayward::tools
