// Sends extreme requests of every API, up to 100 MiB, to an active controller, and checks their time and memory. Most
// requests have one field that is huge, repeated or extreme; others have random combinations of such fields. Requests
// are sent both directly and in Envelopes, as a broker forwards them.
// Each error is printed with the options that repeat it:
//   hostile_requests --api CreateTopics --version 7 --edit Topics.Name:long:40000
//   hostile_requests --only-random --random 1 --seed 17
// With --print, it only writes the requests to its output. test_hostile_requests.py sends them to three real voters.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <map>
#include <string>

#include "schemas/messages/api_keys.h"
#include "tests/hostile/meter.h"
#include "tests/hostile/plan.h"
#include "tests/hostile/trial.h"
#include "tests/source_folder.h"

namespace hayward::hostile {
namespace {

constexpr double usual_ms = 10;  // on the machine of docs/reference/performance.md, when it is quiet

// Like a large request, this work allocates many small objects, compares texts and follows pointers.
double time_fixed_work_ms() {
  constexpr unsigned entries = 30'000;
  const double begun_ms = thread_cpu_ms();
  std::map<std::string, unsigned> counts;
  for (unsigned i = 0; i < entries; ++i) ++counts["a name that needs the heap " + std::to_string(i * 7919 % entries)];
  return thread_cpu_ms() - begun_ms;
}

// Finds out how slow the machine is at this moment. CPU time does not include waiting for a core, but it still grows on
// an older processor, and when other processes or virtual machines use the same caches and memory.
//
// Returns how many times longer some fixed work takes than on the machine for which the time limits were chosen, but at
// least 1. The work uses no code of Hayward, so a slower Hayward does not change the result.
double measure_slowness() {
  if (is_sanitized) return 1;  // the limits for sanitizers are wide enough for every machine
  const double fastest_ms = std::min({time_fixed_work_ms(), time_fixed_work_ms(), time_fixed_work_ms()});
  return std::max(fastest_ms / usual_ms, 1.0);
}

struct Options {
  Choice choice;
  bool forwarded = false;
  bool direct = false;
  std::vector<std::string> edits;
  std::uint64_t seed = 1;
  int random = 500;
  int random_seconds = 0;
  Limits limits;
  std::string report;
  bool print = false;
  std::map<std::string, std::string> placeholders;
};

constexpr int tries = 3;

// The highest costs of the requests of one API.
struct Tally {
  std::size_t sent = 0;
  std::size_t faults = 0;
  std::size_t largest_request = 0;
  double longest_ms = 0;
  double memory_factor = 0;  // memory divided by the size of the request, for requests above 1 MiB
};

class Run {
 public:
  explicit Run(const Options& options)
      : options_(options),
        catalogue_(source_folder()),
        plan_(catalogue_, options.choice),
        subject_(catalogue_),
        placeholders_(subject_.placeholders()) {
    for (const auto& [name, text] : options.placeholders) {
      if (const auto uuid = Uuid::parse(text)) placeholders_.at(name).uuid = *uuid;
      else placeholders_.at(name).number = std::stoll(text);
    }
  }

  void all() {
    if (!options_.forwarded)
      plan_.send_single_changes(false, [&](const Case& trial) { return send({trial}, trial.to_text()); });
    if (!options_.direct)
      plan_.send_single_changes(true, [&](const Case& trial) { return send({trial}, trial.to_text()); });
    random();
  }

  void random() {
    const double until = seconds() + options_.random_seconds;
    for (int i = 0; i < options_.random || seconds() < until; ++i) {
      const std::uint64_t seed = options_.seed + static_cast<std::uint64_t>(i);
      const std::vector<Case> sequence = plan_.random(seed);
      std::string text = "--only-random --random 1 --seed " + std::to_string(seed);
      for (const Case& trial : sequence) text += " [" + trial.to_text() + "]";
      send(sequence, text);
    }
  }

  void one() {
    for (const Catalogue::Entry* request : plan_.requests()) {
      Case trial{request, plan_.versions(*request).back(), options_.forwarded, {}};
      for (const std::string& text : options_.edits) trial.edits.push_back(*Edit::parse(text));
      print_all_ = true;
      send({trial}, trial.to_text());
    }
  }

  int end() const {
    if (options_.print) return 0;
    Tally sum;
    for (const auto& [api, tally] : tallies_) {
      sum.sent += tally.sent;
      sum.faults += tally.faults;
    }
    std::printf("hostile requests: %zu sent, %zu faults\n", sum.sent, sum.faults);
    if (!options_.report.empty()) write_report(sum);
    return sum.faults == 0 && sum.sent > 0 ? 0 : 1;  // with an unknown --api, no request is sent
  }

 private:
  static double seconds() { return static_cast<double>(std::time(nullptr)); }

  Limits limits_for_this_machine() const {
    Limits limits = options_.limits;
    const double slowness = measure_slowness();
    limits.step_ms *= slowness;
    limits.reload_ms_per_mb *= slowness;
    return limits;
  }

  // Returns true if no error was found.
  bool send(const std::vector<Case>& sequence, const std::string& text) {
    std::vector<Message> messages;
    for (const Case& trial : sequence) {
      if (auto message = build(catalogue_, placeholders_, trial)) messages.push_back(std::move(*message));
    }
    if (options_.print) std::ranges::for_each(messages, [&](const Message& message) { print(message, text); });
    if (messages.empty() || options_.print) return true;
    Result result = run(subject_, messages, options_.limits);
    // The machine may be busy, so a slow request is sent again. It is an error only if every attempt is too slow.
    for (int i = 1; i < tries && result.slow; ++i) {
      std::printf("REPEATED %s: %s\n", text.c_str(), result.fault.c_str());
      std::fflush(stdout);
      const Result again = run(subject_, messages, limits_for_this_machine());
      if (!again.slow || again.cost.longest_ms < result.cost.longest_ms) result = again;
    }
    add(sequence.size() == 1 ? sequence[0].request->name : "sequences", result);
    if (!result.fault.empty() || print_all_) {
      std::printf("%s %s | %zu bytes, %s, %.1f ms, %.2f MiB, %zu bytes written, reload %.1f ms | %s\n",
                  result.fault.empty() ? "ok" : "FAULT", text.c_str(), result.request_bytes, result.outcome.c_str(),
                  result.cost.longest_ms, static_cast<double>(result.cost.peak_bytes) / (1 << 20), result.written_bytes,
                  result.reload_ms, result.fault.c_str());
      std::fflush(stdout);
    }
    return result.fault.empty();
  }

  // Writes the line "KEY VERSION IS_FLEXIBLE SIZE OPTIONS", and then the body.
  static void print(const Message& message, const std::string& text) {
    const std::int16_t key = message.forwarded ? static_cast<std::int16_t>(messages::ApiKey::envelope) : message.key;
    const std::int16_t version = message.forwarded ? std::int16_t{0} : message.version;
    const bool is_flexible = version >= messages::find_api(key)->first_flexible_version;
    std::printf("%d %d %d %zu %s\n", key, version, is_flexible ? 1 : 0, message.body.size(), text.c_str());
    if (!message.body.empty()) std::fwrite(message.body.data(), 1, message.body.size(), stdout);
  }

  void add(const std::string& name, const Result& result) {
    Tally& tally = tallies_[name.substr(0, name.find('/'))];
    ++tally.sent;
    tally.faults += result.fault.empty() ? 0 : 1;
    tally.largest_request = std::max(tally.largest_request, result.request_bytes);
    tally.longest_ms = std::max(tally.longest_ms, result.cost.longest_ms);
    if (result.request_bytes < (1 << 20)) return;
    tally.memory_factor = std::max(
        tally.memory_factor, static_cast<double>(result.cost.peak_bytes) / static_cast<double>(result.request_bytes));
  }

  void write_report(const Tally& sum) const {
    std::ofstream out(options_.report);
    out << "# Hostile requests\n\n"
        << "The long run of `hostile_requests` (tests/hostile) sent " << sum.sent << " requests and sequences of\n"
        << "requests, and found " << sum.faults << " faults. Every field of every API was huge, repeated, extreme or\n"
        << "invalid text, alone and in random combinations, sent directly and forwarded by a broker. The longest\n"
        << "step is the longest time that a heartbeat must wait, in CPU time. Memory is the memory that the\n"
        << "connection and the node use together, for requests above 1 MiB; the limit is three times the request\n"
        << "and 32 MiB. Of a request above its limit of size, only the beginning is stored.\n\n"
        << "| API | sent | faults | largest request | longest step | memory / request |\n|---|--:|--:|--:|--:|--:|\n";
    for (const auto& [api, tally] : tallies_) {
      char row[200];
      const double largest_mib = static_cast<double>(tally.largest_request) / (1 << 20);
      std::snprintf(row, sizeof(row), "| %s | %zu | %zu | %.1f MiB | %.1f ms | %.1f |\n", api.c_str(), tally.sent,
                    tally.faults, largest_mib, tally.longest_ms, tally.memory_factor);
      out << row;
    }
  }

  const Options& options_;
  Catalogue catalogue_;
  Plan plan_;
  Subject subject_;
  Placeholders placeholders_;
  std::map<std::string, Tally> tallies_;
  bool print_all_ = false;
};

}  // namespace
}  // namespace hayward::hostile

int main(int argc, char** argv) {
  using namespace hayward::hostile;
  Options options;
  options.choice.sizes = {1, 250, 33'000, 1 << 20};
  CLI::App app("Sends extreme requests of every API to an active controller and checks their time and memory.");
  app.add_option("--api", options.choice.api, "only this request of requests.json: CreateTopics, CreateTopics/2");
  app.add_option("--version", options.choice.version, "only this version");
  app.add_option("--shapes", options.choice.shapes, "only these shapes")->delimiter(',');
  app.add_option("--sizes", options.choice.sizes, "sizes of the changed fields, in bytes")->delimiter(',');
  app.add_flag("--forwarded", options.forwarded, "only requests in an Envelope, as a broker forwards them");
  app.add_flag("--direct", options.direct, "only requests without an Envelope");
  app.add_option("--edit", options.edits, "send one request with these changes: PATH:SHAPE:SIZE")
      ->check([](const std::string& text) { return Edit::parse(text) ? "" : "expected PATH:SHAPE:SIZE"; });
  bool only_random = false;
  app.add_option("--random", options.random, "number of random sequences of requests");
  app.add_flag("--only-random", only_random, "only random sequences");
  app.add_option("--random-seconds", options.random_seconds, "send random sequences for at least this time");
  app.add_option("--seed", options.seed, "seed of the first random sequence");
  app.add_option("--step-ms", options.limits.step_ms, "longest time that a heartbeat may wait, in ms of CPU time");
  app.add_option("--report", options.report, "write a table of all APIs to this file");
  app.add_flag("--newest", options.choice.only_newest, "only the highest version");
  app.add_flag("--print", options.print, "write the requests to the output, and send none");
  app.add_option("--placeholder", options.placeholders, "the number or id for a name in requests.json: NAME VALUE");
  CLI11_PARSE(app, argc, argv);
  Run run(options);
  if (!options.edits.empty()) run.one();
  else if (only_random) run.random();
  else run.all();
  return run.end();
}
