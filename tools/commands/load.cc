// `hayward load`: tests a controller with model brokers and reports the latencies.
// Owner: tools. Runs on the main thread.
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <expected>
#include <optional>
#include <thread>
#include <tuple>

#include "engine/base/counted.h"
#include "engine/base/text.h"
#include "tools/commands/commands.h"
#include "tools/commands/load/clean_up.h"
#include "tools/commands/load/comparison.h"
#include "tools/commands/load/false_fences.h"
#include "tools/commands/load/load_command.h"
#include "tools/commands/load/report.h"
#include "tools/commands/load/runner.h"
#include "tools/commands/load/target.h"
#include "tools/commands/load/threshold.h"
#include "tools/commands/status/reader.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/random_seed.h"
#include "tools/server/process/read_file.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {
namespace {

// Why these options contradict each other; empty if they do not.
std::string conflict(const LoadCommandOptions& options) {
  const LoadOptions& load = options.run.load;
  const auto has = [&](PhaseKind phase) { return std::ranges::find(load.phases, phase) != load.phases.end(); };
  if (load.kill > load.brokers) return "--kill: expected at most the value of --brokers";
  if (has(PhaseKind::kill) && load.kill == 0) return "--phases: the phase kill needs --kill N";
  if (load.survivors_percent >= 0 && load.kill == 0) return "--survivors needs --kill N";
  if (load.crash && !has(PhaseKind::kill)) return "--crash needs the phase kill in --phases";
  if (options.run.threads > load.brokers) return "--threads: expected at most the value of --brokers";
  if (load.sweep.empty()) return {};
  if (!has(PhaseKind::unfence) || load.kill == load.brokers)
    return "--sweep needs the phase unfence, and a living broker";
  if (!(load.sweep.front() * load.duration_s >= 100)) return "--sweep: a p99 needs 100 heartbeats within --duration";
  if (std::isnan(options.p99_limit_ms)) return "--latency-limit-ms: expected a number";
  if (std::ranges::adjacent_find(load.sweep, std::greater_equal()) != load.sweep.end())
    return "--sweep: expected each rate to be higher than the one before it";
  return {};
}

bool write_file(const std::string& path, const std::string& text) {
  std::FILE* file = path == "-" ? stdout : std::fopen(path.c_str(), "w");
  if (file == nullptr) return false;
  const bool written = std::fputs(text.c_str(), file) >= 0 && std::fputc('\n', file) >= 0;
  return (file == stdout ? std::fflush(file) : std::fclose(file)) == 0 && written;
}

// Reads a report that --json has written.
std::expected<std::string, std::string> read_report(const std::string& path) {
  const auto file = read_file(path);
  const std::string text(file ? without_byte_order_mark(*file) : "");
  const std::string fault = fault_in_report_json(text);
  if (fault.empty()) return text;
  const std::string found = file ? fault + " in " : "no file ";
  return std::unexpected("--compare: expected a file that `hayward load --json` has written, found " + found + path);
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
  if (options.json != "-") std::fputs(report_text(outcome, comparison).c_str(), stdout);
  if (!options.json.empty() && !write_file(options.json, json)) {
    return report_error(exit_failed, "--json: cannot write " + options.json);
  }
  if (!options.page.empty() && !write_file(options.page, report_page(json, earlier, options.compare_name))) {
    return report_error(exit_failed, "--report: cannot write " + options.page);
  }
  if (!outcome.problem.empty()) return report_error(exit_failed, address + ": " + outcome.problem);
  for (const std::string& line : outcome.missed) report_error(exit_failed, line);
  const bool failed = options.fail_if.empty() ? failures(outcome) > 0 : !outcome.missed.empty();
  return failed ? exit_failed : exit_ok;
}

using BrokerIds = std::vector<std::int32_t>;

struct RegisteredBrokers {
  BrokerIds real;
  BrokerIds models;  // of other runs
};
using FoundBrokers = std::expected<RegisteredBrokers, std::string>;

RegisteredBrokers brokers_in(const status::Report& report) {
  RegisteredBrokers brokers;
  for (const auto& broker : report.values.brokers) {
    (is_real_listener(broker.host, broker.port) ? brokers.real : brokers.models).push_back(broker.id.value);
  }
  return brokers;
}

// HAYWARD_CONTROLLER may have been set for another command, and name a production cluster. Model brokers would get
// replicas of its new topics. Somebody who gives no argument at all may only be trying the command. Returns an
// ExitCode.
int protect_inherited_cluster(const LoadCommandOptions& options) {
  const ValueSource source = options.search.servers_source;
  if (source == ValueSource::given || (source == ValueSource::built_in && options.has_arguments)) return exit_ok;
  const std::string place = source == ValueSource::variable   ? controller_variable
                            : source == ValueSource::built_in ? "the default address"
                                                              : options.search.command_config;
  const std::string way_out = "add --controller " + as_shell_word(options.search.servers);
  const auto report = status::StatusReader(options.search).read_active();
  if (!report || !report->why_no_metadata.empty()) {
    return report_error(exit_unavailable,
                        fmt::format("cannot tell whether {} names a test cluster: {}. If it does, {}", place,
                                    report ? report->why_no_metadata : report.error(), way_out));
  }
  const BrokerIds real = brokers_in(*report).real;
  if (real.empty()) return exit_ok;
  return report_error(
      exit_usage,
      fmt::format("expected a test cluster {} {}, found one with broker {}. Model brokers and their topics would "
                  "stay in it. If you want that, {}",
                  source == ValueSource::built_in ? "at" : "in", place, real.front(), way_out));
}

// Every running broker fetches the log, so the leader lists it as an observer.
bool may_have_running_brokers(const std::string& address, const LeaderSearchOptions& search) {
  constexpr std::int64_t recently_ms = 10'000;
  auto client = Client::connect(address, search.timeout_ms, search.security);
  if (!client) return true;
  std::string fault;
  const auto view = describe_quorum(*client, 0, fault);
  return !view || std::ranges::any_of(view->observers, [](const ReplicaView& observer) {
    return observer.fetched_ago_ms.value_or(0) < recently_ms;
  });
}

FoundBrokers find_brokers(const LoadCommandOptions& options, const FoundController& found) {
  // Java lists its brokers only in its log. A copy of that takes time, and disturbs the controller before it is
  // measured. So for a mere warning, the copy is made only if a broker may be running.
  if (found.identity.implementation != "hayward" && !options.clean_up &&
      !may_have_running_brokers(found.address, options.search))
    return {};
  LeaderSearchOptions search = options.search;
  search.servers = found.address;
  const auto report = status::StatusReader(search).read();
  if (!report) return std::unexpected(report.error());
  if (!report->why_no_metadata.empty()) return std::unexpected(report->why_no_metadata);
  return brokers_in(*report);
}

std::optional<std::int32_t> first_shared_id(const LoadOptions& load, const BrokerIds& real) {
  const auto id = std::ranges::find_if(real, [&](std::int32_t each) { return is_model_id(load, each); });
  return id == real.end() ? std::nullopt : std::optional(*id);
}

// A model broker would replace the registration of a stopped broker with the same id, and the clean-up would then
// remove it. Returns an ExitCode.
int protect_real_ids(const LoadOptions& load, const FoundBrokers& brokers) {
  if (!brokers)
    return report_error(exit_unavailable, "--clean-up: cannot tell which brokers are real: " + brokers.error());
  const auto id = first_shared_id(load, brokers->real);
  if (!id) return exit_ok;
  return report_error(
      exit_usage,
      fmt::format("--clean-up: expected unused ids, found the real broker {}; choose another --first-id", *id));
}

std::string words_on_shared_id(const LoadOptions& load, const BrokerIds& real) {
  const auto id = first_shared_id(load, real);
  if (!id) return {};
  return fmt::format(". If broker {} is stopped, a model broker replaces it, so choose another --first-id", *id);
}

// Prints the warnings, and returns them for the report. A person at a terminal gets time to stop the run.
std::vector<std::string> warn_about_real_brokers(const LoadOptions& load, const FoundBrokers& brokers) {
  if (brokers && brokers->real.empty()) return {};
  const std::string warning =
      !brokers ? "cannot tell whether the cluster has real brokers: " + brokers.error()
               : fmt::format(
                     "the cluster has {} (id {}{}). Real topics can get replicas on model brokers, which store "
                     "nothing, and the topics of this test can get replicas on real brokers{}",
                     counted(brokers->real.size(), "real broker"), brokers->real.front(),
                     brokers->real.size() > 1 ? " and others" : "", words_on_shared_id(load, brokers->real));
  std::fprintf(stderr, "hayward: warning: %s\n", printable(warning).c_str());
  if (::isatty(STDERR_FILENO) == 1) {
    std::fputs("The test starts in 5 s. Press Ctrl+C to leave the cluster as it is.\n", stderr);
    std::this_thread::sleep_for(std::chrono::seconds(5));
  }
  return {warning};
}

std::atomic<bool> load_interrupted = false;

// The first signal only ends the phases, so that the clean-up can follow. The second one ends the process.
void catch_first_interruption() {
  struct sigaction action{};
  action.sa_handler = [](int) { load_interrupted = true; };
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &action, nullptr);
}

// SIGKILL leaves no time for last words, so the advice is printed now, and again if a signal ends the run.
void advise_now_and_at_interruption(const std::string& advice) {
  static std::string last_words;
  last_words = "\n" + advice + "\n";
  std::fprintf(stderr, "%s\n", advice.c_str());
  const auto say_and_end = [](int number) {
    std::ignore = ::write(STDERR_FILENO, last_words.data(), last_words.size());
    std::signal(number, SIG_DFL);
    std::raise(number);
  };
  for (const int number : {SIGINT, SIGTERM}) {
    if (std::signal(number, say_and_end) == SIG_IGN) std::signal(number, SIG_IGN);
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
    const auto leader = find_controller(search);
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
  if (!phases) return report_error(exit_usage, "--phases: " + phases.error());
  load.phases = std::move(*phases);
  std::vector<Threshold> thresholds;
  for (const std::string& text : options.fail_if) {
    auto threshold = parse_threshold(text);
    if (!threshold) return report_error(exit_usage, "--fail-if " + threshold.error());
    thresholds.push_back(std::move(*threshold));
  }
  if (const std::string wrong = conflict(options); !wrong.empty()) return report_error(exit_usage, wrong);
  if (!options.remove_topics.empty() && !is_topic_prefix_of_run(options.remove_topics))
    return report_error(exit_usage, "--remove-topics: expected the prefix of one run, such as load-0123abcd-, found " +
                                        options.remove_topics);
  if (const auto resolved = resolve_access(options.access, options.search); !resolved)
    return report_error(exit_usage, resolved.error());
  std::string earlier;
  if (!options.compare.empty()) {
    auto text = read_report(options.compare);
    if (!text) return report_error(exit_usage, text.error());
    if (options.page.empty() && options.json == "-")
      return report_error(exit_usage, "--compare with --json - needs --report FILE");
    earlier = std::move(*text);
  }
  if (!options.compare_name.empty() && options.compare.empty())
    return report_error(exit_usage, "--compare-name needs --compare FILE");
  const auto found = find_controller(options.search);
  if (!found) return report_error(exit_unavailable, found.error());
  announce_cluster(options.search, found->cluster_id, found->address);
  if (load.cluster_id.empty()) load.cluster_id = found->cluster_id;
  if (options.remove_brokers) return remove_leftovers(options.search, load, options.remove_topics);
  if (const int code = protect_inherited_cluster(options); code != exit_ok) return code;
  const FoundBrokers brokers = find_brokers(options, *found);
  if (const int code = options.clean_up ? protect_real_ids(load, brokers) : exit_ok; code != exit_ok) return code;
  std::vector<std::string> cautions = warn_about_real_brokers(load, brokers);
  for (const std::int32_t id : found->controller_ids) {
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
  if (may_be_real) advise_now_and_at_interruption(advice);
  if (options.clean_up) {
    catch_first_interruption();
    load.interrupted = &load_interrupted;
  }
  raise_descriptor_limit();
  load.fetch_version = found->fetch_version;
  load.controller_ids = found->controller_ids;
  options.run.target = found->target;
  std::optional<ProgressLine> progress;
  if (!options.quiet) {
    progress.emplace(::isatty(STDERR_FILENO) == 1);
    options.run.progress = [&progress](const std::vector<std::string>& lines) { progress->show(lines); };
  }
  options.run.before_brokers_stop = [&](LoadOutcome& ended) { add_false_fences(ended, options.search, *found); };
  auto outcome = run_load(options.run);
  progress.reset();
  if (!outcome) return report_error(exit_unavailable, outcome.error());
  outcome->cautions.insert(outcome->cautions.begin(), cautions.begin(), cautions.end());
  if (options.clean_up) {
    spare_earlier_brokers(*outcome, brokers->models);
    clean_up_after(*outcome, options, *found);
    if (std::string warning = may_be_real ? find_stranded_topics(options.search, load) : ""; !warning.empty())
      outcome->cautions.push_back(std::move(warning));
  }
  outcome->controller = found->identity;
  outcome->p99_limit_ns = static_cast<std::int64_t>(options.p99_limit_ms * 1e6);
  if (!options.name.empty()) outcome->controller.name = options.name;
  outcome->missed = describe_missed_thresholds(thresholds, outcome->phases, outcome->false_fences);
  const int code = report(*outcome, options, found->address, earlier);
  std::fflush(stdout);
  const bool needs_advice = outcome->removed ? !outcome->removed->problem.empty()
                                             : may_be_real || (!options.quiet && !outcome->footprint.brokers.empty());
  if (needs_advice) std::fprintf(stderr, "%s\n", advice.c_str());
  return code;
}

}  // namespace hayward::tools
