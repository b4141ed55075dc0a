// hayward-sim: simulates whole clusters with random faults. A seed always gives the same simulation. If an invariant is
// violated, the program searches for a simpler simulation with the same violation, and prints the events of that
// simulation (its story). With --seconds, it does not search: it notes the seed in the report and runs the next
// simulation. With --harmless, the clusters have only harmless events (harmless/harmless_world.h).
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/abort_note.h"
#include "tests/sim/cluster/coverage.h"
#include "tests/sim/cluster/crashes/crash_world.h"
#include "tests/sim/cluster/crashes/disk_world.h"
#include "tests/sim/cluster/harmless/harmless_world.h"
#include "tests/sim/cluster/lost/lost_world.h"
#include "tests/sim/cluster/mutants.h"
#include "tests/sim/cluster/procedures/procedure_world.h"
#include "tests/sim/cluster/shrink.h"

namespace hayward::sim {
namespace {

constexpr std::string_view usage =
    "Usage: hayward-sim [--seed N] [--seeds N | --seconds N] [--processes N] [--harmless] [--story] [--mutant M]\n"
    "  --seed N     the first seed (1)\n"
    "  --seeds N    how many seeds to run (1 if there is a --seed, else 100)\n"
    "  --seconds N  run seeds for this time, also after a violation\n"
    "  --processes N  how many simulations run at the same time (1)\n"
    "  --topic-rules  the administrators also protect topics, and set rules for them\n"
    "  --harmless   only harmless events, which must cause no fence, no election and no alarm\n"
    "  --lost-disks  voters get empty or old disks, which must raise the alarm and harm no broker\n"
    "  --procedures  an operator follows the manual, and no guard may stand in the way\n"
    "  --crashes    controllers are rolled or lost, which must fence nobody; then brokers crash\n"
    "  --broker-disks  brokers return with new disks, which must not lead while another replica has the records\n"
    "  --marks      the administrators also drain and demote brokers\n"
    "  --combined   brokers start and end with their voters, and their copies of the log may be short\n"
    "  --story      print what happens, even if nothing fails\n"
    "  --report=F   write the numbers of faults and checks to this file, as Markdown tables\n"
    "  --save=D     save the committed log and the snapshots of one seed in this folder\n"
    "  --metadata-version N  the highest metadata.version (33)\n"
    "  --mutant M   switch on this deliberate bug (tests/mutants/mutant.h); needs a build with HAYWARD_MUTANTS\n";

constexpr std::string_view report_head =
    "# Simulated clusters\n\n"
    "Written by `hayward-sim --report=FILE`. The ids of the invariants are those of\n"
    "[invariants.md](../invariants.md).\n\n";

struct Arguments {
  std::uint64_t first = 1;
  std::uint64_t seeds = 0;
  double seconds = 0;
  std::uint64_t processes = 1;
  bool topic_rules = false;
  bool tell = false;
  bool harmless = false;
  bool lost_disks = false;
  bool procedures = false;
  bool crashes = false;
  bool broker_disks = false;
  bool marks = false;
  bool combined = false;
  const KnownMutant* mutant = nullptr;
  std::string report;
  std::string save_to;
  std::int16_t newest_metadata_version = ClusterWorld::Options{}.newest_metadata_version;
};

// The totals of a group of simulations, for one row of the summary.
struct Figures {
  std::uint64_t clusters = 0;
  std::uint64_t faults = 0;
  std::uint64_t events = 0;
  double simulated_s = 0;
  double cpu_s = 0;

  void add(const Figures& other) {
    clusters += other.clusters;
    faults += other.faults;
    events += other.events;
    simulated_s += other.simulated_s;
    cpu_s += other.cpu_s;
  }
};

std::string row(std::string_view which, const Figures& figures) {
  if (figures.clusters == 0) return "";
  constexpr double hour_s = 3600, days_per_year = 365;
  char line[200];
  std::snprintf(line, sizeof line, "| %s | %llu | %.1f | %.0f | %.0f | %.0f | %.0f | %.1f |\n", which.data(),
                static_cast<unsigned long long>(figures.clusters), figures.simulated_s / hour_s,
                static_cast<double>(figures.faults) / figures.simulated_s * hour_s,
                static_cast<double>(figures.events) / figures.simulated_s, figures.cpu_s,
                static_cast<double>(figures.events) / figures.cpu_s,
                figures.simulated_s / figures.cpu_s / days_per_year);
  return line;
}

const KnownMutant* activate_mutant([[maybe_unused]] std::string_view name) {
#ifdef HAYWARD_MUTANTS
  for (const KnownMutant& known : known_mutants) {
    if (known.name != name) continue;
    active_mutant = known.mutant;
    return &known;
  }
#endif
  return nullptr;
}

ClusterWorld::Options options_of(const Arguments& arguments, std::uint64_t seed) {
  ClusterWorld::Options options =
      arguments.mutant != nullptr ? arguments.mutant->options(seed) : ClusterWorld::options_for_seed(seed);
  if (arguments.marks) options = ClusterWorld::options_with_marks(seed);
  if (arguments.combined) options = ClusterWorld::options_with_combined_nodes(seed);
  options.newest_metadata_version = arguments.newest_metadata_version;
  options.save_to = arguments.save_to;
  if (arguments.topic_rules) options = {.seed = seed, .work = Work::topic_rules, .save_to = arguments.save_to};
  return options;
}

bool parse(int count, char** words, Arguments& out) {
  const std::map<std::string_view, bool*> flags = {
      {"--topic-rules", &out.topic_rules},   {"--story", &out.tell},
      {"--harmless", &out.harmless},         {"--lost-disks", &out.lost_disks},
      {"--procedures", &out.procedures},     {"--crashes", &out.crashes},
      {"--broker-disks", &out.broker_disks}, {"--marks", &out.marks},
      {"--combined", &out.combined}};
  bool has_seed = false;
  for (int i = 1; i < count; ++i) {
    const std::string_view word = words[i];
    if (const auto flag = flags.find(word); flag != flags.end()) {
      *flag->second = true;
      continue;
    }
    if (word.starts_with("--report=") || word.starts_with("--save=")) {
      (word.starts_with("--save=") ? out.save_to : out.report) = word.substr(word.find('=') + 1);
      continue;
    }
    if (++i == count) return false;
    if (word == "--mutant") {
      out.mutant = activate_mutant(words[i]);
      if (out.mutant == nullptr) return false;
      out.harmless = out.harmless || out.mutant->needs_harmless_world();
      out.lost_disks = out.mutant->needs_lost_world();
      out.procedures = out.mutant->needs_procedure_world();
      out.crashes = out.mutant->needs_crash_world();
      out.broker_disks = out.mutant->needs_disk_world();
      continue;
    }
    char* end = nullptr;
    const std::uint64_t value = std::strtoull(words[i], &end, 10);
    if (*end != '\0' || end == words[i]) return false;
    if (word == "--seed") out.first = value;
    else if (word == "--seeds") out.seeds = value;
    else if (word == "--seconds") out.seconds = static_cast<double>(value);
    else if (word == "--processes") out.processes = std::max<std::uint64_t>(value, 1);
    else if (word == "--metadata-version") out.newest_metadata_version = static_cast<std::int16_t>(value);
    else return false;
    has_seed = has_seed || word == "--seed";
  }
  if (out.seconds > 0) out.seeds = UINT64_MAX;
  else if (out.seeds == 0) out.seeds = has_seed ? 1 : 100;
  return true;
}

// Searches for a simpler simulation with the same violation, and prints its story.
void explain(const ClusterWorld::Options& options, const std::string& violation) {
  std::printf("Searching for a simpler simulation ...\n");
  ClusterWorld::Options simple = shrink(options, invariant_of(violation));
  simple.tell = true;
  std::printf("%.1f s with faults of %zu kinds are enough:\n", static_cast<double>(simple.faults_ms) / 1000,
              fault_kinds - simple.without.count());
  ClusterWorld world(simple);
  const auto again = world.run();
  std::printf("VIOLATION: %s\n", again.value_or("none. This simulation is not deterministic!").c_str());
}

// Prints how often each fault occurred and each invariant was checked. Returns false if one of these numbers is still 0
// after many simulations.
bool report(const Arguments& arguments, std::uint64_t seeds, const std::string& summary, const Tally& all) {
  const auto table_of = arguments.lost_disks || arguments.procedures ? lost_disks_table
                        : arguments.harmless || arguments.crashes || arguments.broker_disks || arguments.combined
                            ? harmless_table
                            : coverage_tables;
  const auto missing_in = arguments.lost_disks     ? cases_that_never_occurred
                          : arguments.procedures   ? procedures_that_never_occurred
                          : arguments.crashes      ? crash_cases_that_never_occurred
                          : arguments.broker_disks ? disk_cases_that_never_occurred
                          : arguments.combined     ? combined_cases_that_never_occurred
                          : arguments.harmless     ? mishaps_that_never_occurred
                                                   : never_reached;
  const std::string tables = table_of(all);
  std::printf("%s\n%s\n", tables.c_str(), summary.c_str());
  if (!arguments.report.empty()) std::ofstream(arguments.report) << report_head << summary << "\n\n" << tables;
  if (seeds < seeds_of_a_long_run || arguments.mutant != nullptr || arguments.marks) return true;
  const std::vector<std::string> missing = missing_in(all);
  for (const std::string& what : missing) std::printf("NEVER REACHED: %s\n", what.c_str());
  return missing.empty();
}

// The results of the simulations that one process has run.
struct Result {
  std::uint64_t done = 0;  // simulations without a violation
  Figures short_lived, long_lived;
  Tally all;
  std::map<std::uint64_t, std::string> violations;  // by seed
  std::uint64_t aborted = 0;                        // processes that crashed, usually because an assertion failed

  void add(const Result& other) {
    done += other.done;
    short_lived.add(other.short_lived);
    long_lived.add(other.long_lived);
    for (const auto& [what, times] : other.all) all[what] += times;
    violations.insert(other.violations.begin(), other.violations.end());
  }
};

// Runs one simulation, and adds it to `result`. If it has no violation, also adds it to `figures`.
template <class World>
void run_world(const typename World::Options& options, std::uint64_t (*count_faults)(const Tally&), Figures& figures,
               Result& result) {
  const std::clock_t cpu_begun = std::clock();
  World world(options);
  if (const auto violation = world.run()) {
    std::printf("Seed %llu: %s\n", static_cast<unsigned long long>(options.seed), violation->c_str());
    std::fflush(stdout);
    result.violations[options.seed] = *violation;
    return;
  }
  const double cpu_s = static_cast<double>(std::clock() - cpu_begun) / CLOCKS_PER_SEC;
  figures.add({1, count_faults(world.tally()), world.events(), static_cast<double>(world.simulated_ns()) / 1e9, cpu_s});
  for (const auto& [what, times] : world.tally()) result.all[what] += times;
  ++result.done;
}

// Runs every N-th seed, where N is the number of processes. Without --seconds, it returns after the first violation.
Result run_seeds(const Arguments& arguments, std::uint64_t process) {
  Result result;
  using Clock = std::chrono::steady_clock;
  const auto begun = Clock::now();
  const auto elapsed = [&] { return std::chrono::duration<double>(Clock::now() - begun).count(); };
  for (std::uint64_t i = process; i < arguments.seeds; i += arguments.processes) {
    if (arguments.seconds > 0 && elapsed() >= arguments.seconds) break;
    const std::uint64_t seed = arguments.first + i;
    const bool tell = arguments.tell && arguments.mutant == nullptr;
    note_seed(seed, arguments.harmless);
    if (arguments.lost_disks) {
      note_on_abort("To see the story, run: hayward-sim --lost-disks --story --seed " + std::to_string(seed) + "\n");
      run_world<LostWorld>({.seed = seed, .tell = tell}, lost_disks_in, result.short_lived, result);
    } else if (arguments.procedures) {
      note_on_abort("To see the story, run: hayward-sim --procedures --story --seed " + std::to_string(seed) + "\n");
      run_world<ProcedureWorld>({.seed = seed, .tell = tell}, procedures_in, result.short_lived, result);
    } else if (arguments.crashes) {
      note_on_abort("To see the story, run: hayward-sim --crashes --story --seed " + std::to_string(seed) + "\n");
      run_world<CrashWorld>({.seed = seed, .tell = tell}, crashes_in, result.short_lived, result);
    } else if (arguments.broker_disks) {
      note_on_abort("To see the story, run: hayward-sim --broker-disks --story --seed " + std::to_string(seed) + "\n");
      run_world<DiskWorld>({.seed = seed, .tell = tell}, changed_disks_in, result.short_lived, result);
    } else if (arguments.harmless) {
      run_world<HarmlessWorld>({.seed = seed, .tell = tell}, mishaps_in, result.short_lived, result);
    } else {
      ClusterWorld::Options options = options_of(arguments, seed);
      options.tell = tell;
      if (arguments.marks)
        note_on_abort("To see the story, run: hayward-sim --marks --story --seed " + std::to_string(seed) + "\n");
      if (arguments.combined)
        note_on_abort("To see the story, run: hayward-sim --combined --story --seed " + std::to_string(seed) + "\n");
      run_world<ClusterWorld>(options, faults_in, options.long_lived ? result.long_lived : result.short_lived, result);
    }
    if (!result.violations.empty() && arguments.seconds == 0) break;
  }
  return result;
}

// --- several processes: each writes its result to a pipe, as text

void write_result(const Result& result, std::FILE* to) {
  for (const Figures* f : {&result.short_lived, &result.long_lived})
    std::fprintf(to, "%lu %lu %lu %.17g %.17g\n", f->clusters, f->faults, f->events, f->simulated_s, f->cpu_s);
  for (const auto& [what, times] : result.all) std::fprintf(to, "%lu %s\n", times, what.c_str());
  for (const auto& [seed, violation] : result.violations) std::fprintf(to, "0 %lu %.900s\n", seed, violation.c_str());
}

Result read_result(std::FILE* from) {
  Result result;
  for (Figures* f : {&result.short_lived, &result.long_lived}) {
    if (std::fscanf(from, "%lu %lu %lu %lf %lf", &f->clusters, &f->faults, &f->events, &f->simulated_s, &f->cpu_s) != 5)
      return {};
    result.done += f->clusters;
  }
  std::uint64_t times = 0;
  char what[1000];
  while (std::fscanf(from, "%lu %999[^\n]%*[^\n]", &times, what) == 2) {
    char* end = what;
    if (times > 0) result.all[what] = times;
    else if (const std::uint64_t seed = std::strtoull(what, &end, 10)) result.violations[seed] = end + 1;
  }
  return result;
}

[[noreturn]] void fail(const char* call) {
  std::perror(call);
  std::exit(2);
}

// Processes are faster than threads, because shared pointers need no atomic operations in a process with only one
// thread.
Result run_processes(const Arguments& arguments) {
  std::vector<std::FILE*> results;
  std::vector<pid_t> children;
  for (std::uint64_t i = 0; i < arguments.processes; ++i) {
    int ends[2];
    if (pipe(ends) != 0) fail("pipe");
    const pid_t child = fork();
    if (child < 0) fail("fork");
    if (child == 0) {
      prctl(PR_SET_PDEATHSIG, SIGTERM);
      const Result own = run_seeds(arguments, i);
      std::FILE* to = fdopen(ends[1], "w");
      write_result(own, to);
      std::fclose(to);
      std::exit(own.violations.empty() ? 0 : 1);
    }
    children.push_back(child);
    close(ends[1]);
    results.push_back(fdopen(ends[0], "r"));
  }
  // Each result fits into the buffer of its pipe, so a process can end before its result is read.
  int status = 0;
  Result result;
  while (wait(&status) > 0) {
    if (WIFSIGNALED(status) && WTERMSIG(status) != SIGTERM) ++result.aborted;
    if (status == 0 || arguments.seconds > 0) continue;
    for (const pid_t child : children) kill(child, SIGTERM);
  }
  for (std::FILE* from : results) result.add(read_result(from));
  return result;
}

std::string violations_of(const Result& result) {
  if (result.aborted > 0) return std::to_string(result.aborted) + " processes aborted.\n\n";
  if (result.violations.empty()) return "no violation.\n\n";
  std::string text = std::to_string(result.violations.size()) + " more with a violation:\n\n";
  for (const auto& [seed, violation] : result.violations)
    text += "- seed " + std::to_string(seed) + ": " + violation + "\n";
  return text + "\n";
}

int run(const Arguments& arguments) {
  const Result result = arguments.processes == 1 ? run_seeds(arguments, 0) : run_processes(arguments);
  const bool good = result.aborted == 0 && result.violations.empty();
  if (!good && arguments.mutant != nullptr && !arguments.tell) return 1;
  Figures sum = result.short_lived;
  sum.add(result.long_lived);
  const std::string summary =
      std::to_string(result.done) + " simulated clusters (from seed " + std::to_string(arguments.first) + "), " +
      violations_of(result) +
      "| clusters | number | simulated hours | faults per simulated hour | events per simulated second | CPU seconds | "
      "events per CPU second | simulated years per core and day |\n|---|--:|--:|--:|--:|--:|--:|--:|\n" +
      row(arguments.harmless ? "with harmless events" : "short-lived, with faults all the time", result.short_lived) +
      row("long-lived, mostly quiet", result.long_lived) + row("all", sum);
  const bool complete = report(arguments, arguments.topic_rules ? 0 : result.done, summary, result.all);
  if (!result.violations.empty() && arguments.seconds == 0 && arguments.save_to.empty()) {
    const auto& [seed, violation] = *result.violations.begin();
    if (arguments.lost_disks) LostWorld({.seed = seed, .tell = !arguments.tell}).run();
    else if (arguments.procedures) ProcedureWorld({.seed = seed, .tell = !arguments.tell}).run();
    else if (arguments.crashes) CrashWorld({.seed = seed, .tell = !arguments.tell}).run();
    else if (arguments.broker_disks) DiskWorld({.seed = seed, .tell = !arguments.tell}).run();
    else if (!arguments.harmless) explain(options_of(arguments, seed), violation);
    else if (!arguments.tell || arguments.mutant != nullptr) HarmlessWorld({.seed = seed, .tell = true}).run();
  }
  return good && complete ? 0 : 1;
}

}  // namespace
}  // namespace hayward::sim

int main(int count, char** words) {
  hayward::sim::Arguments arguments;
  if (!hayward::sim::parse(count, words, arguments)) {
    std::fputs(hayward::sim::usage.data(), stderr);
    return 2;
  }
  return hayward::sim::run(arguments);
}
