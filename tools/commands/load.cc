// `hayward load`: tests a controller with model brokers and reports the latencies.
// Owner: tools. Runs on the main thread.
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <expected>
#include <optional>
#include <thread>

#include "engine/base/counted.h"
#include "engine/base/text.h"
#include "tools/commands/access_flags.h"
#include "tools/commands/commands.h"
#include "tools/load/brokers.h"
#include "tools/load/clean_up.h"
#include "tools/load/comparison.h"
#include "tools/load/report.h"
#include "tools/load/runner.h"
#include "tools/load/target.h"
#include "tools/load/threshold.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/read_file.h"
#include "tools/server/process/report_error.h"
#include "tools/server/run/random_seed.h"
#include "tools/status/reader.h"

namespace hayward::tools {
namespace {

constexpr const char* description = "Measure a controller of a test cluster, Hayward or Java, with model brokers";
constexpr const char* footer =
    R"(The model brokers register, send heartbeats, stop and return, while topics are created and in-sync replicas change.
The report has the latency of every kind of request.

Phases, in the order given by --phases:
  register, unfence  every broker registers, then sends heartbeats until it is unfenced; always the first two
  steady             heartbeats for --duration seconds: at --rate per second, or in a closed loop
  create             --clients connections create --topics topics
  alter-partition    --alter-partitions changes of in-sync replicas, as partition leaders send them
  kill               the last --kill brokers fall silent, or crash with --crash. Measures the outage in the metadata log:
                     the time from the kill until they are fenced, and their partitions have a new leader (or none)
  return             the killed brokers register again and are unfenced
During create, alter-partition, kill and return, the other brokers send a heartbeat every --heartbeat-interval seconds.
The report lists these heartbeats as phases of their own: create/heartbeats and so on.

With --rate (open loop), latency is measured from the time at which a request was due, even if the response before it
was late. Without --rate (closed loop), each broker sends its next heartbeat when it has the last response.

A threshold has the form [PHASE.]METRIC>VALUE or [PHASE.]METRIC<VALUE; without PHASE it applies to every phase.
METRIC: p50 p90 p99 p99.9 p99.99 max mean (with unit us, ms or s), errors unanswered ok sent rate.
The phase kill also has outage (with unit) and leaderless. Its other times count from the end of the brokers' sessions.
With thresholds, only they decide between exit codes 0 and 1. Without, any error or missing response gives exit code 1.

Works with any Kafka controller from 4.0 on. Without --clean-up, the brokers and topics that it has created stay in the
cluster. It warns if the cluster has real brokers, and refuses such a cluster if the address is from HAYWARD_CONTROLLER.

Examples:
  300 brokers send 10,000 heartbeats per second for 30 s; fails if more than 1 of 1,000 takes longer than 5 ms:
    hayward load --controller 127.0.0.1:9093 --brokers 300 --rate 10000 --duration 30 --fail-if 'steady.p99.9>5ms'
  16 clients create 1,000 topics with 10 partitions each, while 3 brokers send heartbeats:
    hayward load --phases register,unfence,create --brokers 3 --clients 16 --topics 1000 --partitions 10
  40 of 340 brokers with 200,000 partitions stop; a third of the partitions has a replica on another broker:
    hayward load --phases register,unfence,create,kill,return --brokers 340 --kill 40 --survivors 33 --topics 2000 \
      --partitions 100 --replication-factor 3 --clients 4 --fail-if 'kill/heartbeats.errors>0' --fail-if 'kill.max>2s'
  One of 6 brokers crashes; fails if the outage is longer than 1 s. Afterwards, the brokers and topics are removed:
    hayward load --phases register,unfence,create,kill --brokers 6 --kill 1 --crash --replication-factor 3 \
      --fail-if 'kill.outage>1s' --clean-up
  Compare two controllers, or two versions, in one page:
    hayward load --controller OLD:9093 --json old.json
    hayward load --controller NEW:9093 --report new.html --compare old.json
Exit codes: 0 passed; 1 failed (see above); 2 wrong arguments; 4 no controller answers.)";

struct LoadCommandOptions {
  AccessFlags access;
  LeaderSearchOptions search;
  std::string phases = "register,unfence,steady";
  std::string json;     // file for the JSON report; "-" prints it instead of the text report
  std::string page;     // file for the report as a web page
  std::string compare;  // file with the JSON report of an earlier run
  std::string name;     // of the controller in the report; empty: what the controller says about itself
  std::string compare_name;
  bool clean_up = false;
  bool quiet = false;
  std::vector<std::string> fail_if;
  RunOptions run;
};

// Why these options contradict each other; empty if they do not.
std::string conflict(const LoadOptions& load, std::size_t threads) {
  const auto has = [&](PhaseKind phase) { return std::ranges::find(load.phases, phase) != load.phases.end(); };
  if (load.kill > load.brokers) return "--kill: expected at most the value of --brokers";
  if (has(PhaseKind::kill) && load.kill == 0) return "--phases: the phase kill needs --kill N";
  if (load.survivors_percent >= 0 && load.kill == 0) return "--survivors needs --kill N";
  if (load.crash && !has(PhaseKind::kill)) return "--crash needs the phase kill in --phases";
  if (threads > load.brokers) return "--threads: expected at most the value of --brokers";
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
    // Only model brokers have no listener.
    const bool is_real = broker.port != 0 && broker.host != model_broker_host;
    (is_real ? brokers.real : brokers.models).push_back(broker.id.value);
  }
  return brokers;
}

// HAYWARD_CONTROLLER may have been set for another command, and name a production cluster. Model brokers would get
// replicas of its new topics. Returns an ExitCode.
int protect_inherited_cluster(const LoadCommandOptions& options) {
  if (options.search.servers_source != ValueSource::variable) return exit_ok;
  const std::string way_out = "add --controller " + as_shell_word(options.search.servers);
  const auto report = status::StatusReader(options.search).read_active();
  if (!report || !report->why_no_metadata.empty()) {
    return report_error(exit_unavailable,
                        fmt::format("cannot tell whether {} names a test cluster: {}. If it does, {}",
                                    controller_variable, report ? report->why_no_metadata : report.error(), way_out));
  }
  const BrokerIds real = brokers_in(*report).real;
  if (real.empty()) return exit_ok;
  return report_error(
      exit_usage,
      fmt::format("expected a test cluster in {}, found one with broker {}. Model brokers and their topics would "
                  "stay in it. If you want that, {}",
                  controller_variable, real.front(), way_out));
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

// A model broker would replace the registration of a stopped broker with the same id, and the clean-up would then
// remove it. Returns an ExitCode.
int protect_real_ids(const LoadOptions& load, const FoundBrokers& brokers) {
  if (!brokers)
    return report_error(exit_unavailable, "--clean-up: cannot tell which brokers are real: " + brokers.error());
  for (const std::int32_t id : brokers->real) {
    if (id < load.first_id || static_cast<std::size_t>(id - load.first_id) >= load.brokers) continue;
    return report_error(
        exit_usage,
        fmt::format("--clean-up: expected unused ids, found the real broker {}; choose another --first-id", id));
  }
  return exit_ok;
}

// Prints the warnings, and returns them for the report. A person at a terminal gets time to stop the run.
std::vector<std::string> warn_about_real_brokers(const FoundBrokers& brokers) {
  if (brokers && brokers->real.empty()) return {};
  const std::string warning =
      !brokers ? "cannot tell whether the cluster has real brokers: " + brokers.error()
               : fmt::format(
                     "the cluster has {} (id {}{}). Real topics can get replicas on model brokers, which store "
                     "nothing, and the topics of this test can get replicas on real brokers",
                     counted(brokers->real.size(), "real broker"), brokers->real.front(),
                     brokers->real.size() > 1 ? " and others" : "");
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
  if (const std::string wrong = conflict(load, options.run.threads); !wrong.empty())
    return report_error(exit_usage, wrong);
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
  if (const int code = protect_inherited_cluster(options); code != exit_ok) return code;
  const FoundBrokers brokers = find_brokers(options, *found);
  if (const int code = options.clean_up ? protect_real_ids(load, brokers) : exit_ok; code != exit_ok) return code;
  const std::vector<std::string> cautions = warn_about_real_brokers(brokers);
  if (options.clean_up) {
    catch_first_interruption();
    load.interrupted = &load_interrupted;
  }
  raise_descriptor_limit();
  if (load.cluster_id.empty()) load.cluster_id = found->cluster_id;
  load.fetch_version = found->fetch_version;
  options.run.target = found->target;
  options.run.seed = random_seed();
  load.topic_prefix = fmt::format("load-{:08x}-", static_cast<std::uint32_t>(options.run.seed));
  std::optional<ProgressLine> progress;
  if (!options.quiet) {
    progress.emplace(::isatty(STDERR_FILENO) == 1);
    options.run.progress = [&progress](const std::vector<std::string>& lines) { progress->show(lines); };
  }
  auto outcome = run_load(options.run);
  progress.reset();
  if (!outcome) return report_error(exit_unavailable, outcome.error());
  outcome->cautions = cautions;
  if (options.clean_up) {
    spare_earlier_brokers(*outcome, brokers->models);
    clean_up_after(*outcome, options, *found);
  }
  outcome->controller = found->identity;
  if (!options.name.empty()) outcome->controller.name = options.name;
  outcome->missed = describe_missed_thresholds(thresholds, outcome->phases);
  return report(*outcome, options, found->address, earlier);
}

void add_broker_options(CLI::App& command, LoadCommandOptions& options) {
  LoadOptions& load = options.run.load;
  add_access_flags(command, options.access);
  options.search.timeout_ms = 5000;
  command.add_option("--timeout-ms", options.search.timeout_ms, "how long to search for the active controller")
      ->check(CLI::Range(1, 600000))
      ->capture_default_str();
  command.add_option("--phases", options.phases, "comma-separated list of phases (see below)")->capture_default_str();
  command.add_option("--cluster-id", load.cluster_id,
                     "the cluster id that the brokers send; default: the controller's");
  command.add_option("--brokers", load.brokers, "number of model brokers; each has one connection")
      ->check(CLI::Range(1, 100000))
      ->capture_default_str();
  command.add_option("--first-id", load.first_id, "id of the first broker; the others follow")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  command
      .add_option("--observers", load.observers,
                  "how many of the brokers also fetch the metadata log, each on a second connection")
      ->check(CLI::Range(0, 100000))
      ->capture_default_str();
  command.add_option("--threads", options.run.threads, "number of threads of the load generator")
      ->check(CLI::Range(1, 256))
      ->capture_default_str();
  command
      .add_option("--rate", load.rate_per_s, "steady: heartbeats per second of all brokers together; 0: closed loop")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  command.add_option("--duration", load.duration_s, "steady: duration in seconds")
      ->check(CLI::Range(0.0, 86400.0))
      ->capture_default_str();
  command
      .add_option("--heartbeat-interval", load.heartbeat_interval_s,
                  "seconds between the heartbeats of a broker in the other phases")
      ->check(CLI::Range(0.001, 3600.0))
      ->capture_default_str();
}

void add_topic_options(CLI::App& command, LoadOptions& load) {
  command.add_option("--topics", load.topics, "create: number of topics, with one request each")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  command.add_option("--partitions", load.partitions, "create: number of partitions of each topic")
      ->check(CLI::Range(1, 10000))
      ->capture_default_str();
  command.add_option("--replication-factor", load.replication_factor, "create: replication factor of each topic")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  command
      .add_option("--clients", load.clients,
                  "create, alter-partition: number of connections; each sends one request at a time")
      ->check(CLI::Range(1, 10000))
      ->capture_default_str();
  command
      .add_option("--survivors", load.survivors_percent,
                  "create: place all replicas on the brokers that kill will stop, except for one replica of this\n"
                  "percentage of the partitions; default: the controller places the replicas")
      ->check(CLI::Range(0, 100));
  command.add_option("--alter-partitions", load.alter_partitions, "alter-partition: number of requests")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  command.add_option("--kill", load.kill, "kill: number of brokers to stop, from the end of the list")
      ->check(CLI::Range(0, 100000))
      ->capture_default_str();
  command.add_flag("--crash", load.crash,
                   "kill: like kill -9. All brokers fetch the log, and these listen on a free port, which closes\n"
                   "with their connections; default: they only fall silent, and their sessions must end");
  command
      .add_option("--give-up", load.give_up_s,
                  "seconds to wait for registrations, for unfencing, and for new leaders after kill")
      ->check(CLI::Range(0.001, 86400.0))
      ->capture_default_str();
  command
      .add_option("--session-timeout", load.session_timeout_s,
                  "kill: the controller's broker.session.timeout.ms, in seconds")
      ->check(CLI::Range(0.001, 3600.0))
      ->capture_default_str();
}

}  // namespace

void add_load(CLI::App& app, Command& chosen) {
  auto* command = app.add_subcommand("load", description);
  auto options = std::make_shared<LoadCommandOptions>();
  add_broker_options(*command, *options);
  add_topic_options(*command, options->run.load);
  command->add_option("--fail-if", options->fail_if, "a threshold (see below); may be repeated");
  command->add_option("--json", options->json,
                      "write the report as JSON to this file; -: to standard output, instead of the text");
  command->add_option("--report", options->page,
                      "write the report as a web page with plots to this file; it needs no other files");
  command->add_option("--compare", options->compare,
                      "print the ratios to an earlier run, and show both in --report; FILE is what --json has written");
  command->add_option("--name", options->name,
                      "the controller's name in the report; default: Hayward or Java, and its version");
  command->add_option("--compare-name", options->compare_name,
                      "the name of the earlier run; default: the name in its file");
  command->add_flag("--clean-up", options->clean_up,
                    "at the end, remove the brokers and topics of this run, also after a failure or Ctrl+C");
  command->add_flag("--quiet", options->quiet, "do not print the progress every second");
  command->footer(footer);
  command->callback([&chosen, options] { chosen = [options] { return run_load_command(*options); }; });
}

}  // namespace hayward::tools
