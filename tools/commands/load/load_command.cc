// The flags and the help of `hayward load`.
#include "tools/commands/load/load_command.h"

#include <memory>

#include "tools/commands/commands.h"

namespace hayward::tools {
namespace {

constexpr const char* load_description = "Measure a controller of a test cluster, Hayward or Java, with model brokers";
constexpr const char* load_footer =
    R"(The model brokers register, send heartbeats, stop and return, while topics are created and in-sync replicas change.
The report has the latency of every kind of request.

Phases, in the order given by --phases:
  register, unfence  every broker registers, then sends heartbeats until it is unfenced; always the first two
  steady             heartbeats for --duration seconds: at --rate per second, or in a closed loop
  create             --clients connections create --topics topics
  alter-partition    --alter-partitions changes of in-sync replicas in those topics, as partition leaders send them
  kill               the last --kill brokers fall silent, or crash with --crash. Measures the outage in the log:
                     the time from the kill until they are fenced, and their partitions have a new leader (or none)
  return             the killed brokers register again and are unfenced
During create, alter-partition, kill and return, the other brokers send a heartbeat every --heartbeat-interval seconds.
The report lists these heartbeats as phases of their own: create/heartbeats and so on. A broker that waits for others
also keeps its lease. The verdict says how often the controller has fenced a living broker.

With --rate (open loop), latency is measured from the time at which a request was due, even if the response before it
was late. Without --rate (closed loop), each broker sends its next heartbeat when it has the last response.

With --sweep, the brokers then send heartbeats at each of its rates, for --duration seconds. The report has each rate's
latencies, and the highest rate with a p99 below --latency-limit-ms. The sweep ends when requests fail, or at the first
rate at which the brokers fall a second behind. That is no failure, but the heartbeats that they did not send count as
unanswered. Each broker has one heartbeat at a time, so high rates need many brokers. Each rate is a phase with a name
such as sweep/5000, and a threshold without PHASE applies to all of them.

A threshold has the form [PHASE.]METRIC>VALUE or [PHASE.]METRIC<VALUE; without PHASE it applies to every phase.
METRIC: p50 p90 p99 p99.9 p99.99 max mean (with unit us, ms or s), errors unanswered ok sent rate.
The phase kill also has outage (with unit) and leaderless. Its other times count from the end of the brokers' sessions.
The whole run has false_fences: how often a living broker was fenced.
A missed threshold gives exit code 1. So does any error or missing response, unless a threshold for its phase has the
metric errors or unanswered. For example, 'steady.errors>10' allows ten errors in that phase, and none in the others.

Works with any Kafka controller from 3.9 on. It refuses a cluster that has real brokers, even stopped ones, unless you
add --allow-real-brokers. At the end, it removes the brokers and topics that it has created, also after a failure or
Ctrl+C. With --keep-brokers, they stay, and it prints the command that removes them.

Examples:
  The latency curve of 1,000 brokers that also fetch the log. The phase steady before it warms the controller up:
    hayward load --brokers 1000 --observers 1000 --sweep 5000,10000,20000,40000,80000,160000 --report curve.html
  300 brokers send 10,000 heartbeats per second for 30 s; fails if more than 1 of 1,000 takes longer than 5 ms:
    hayward load --controller 127.0.0.1:9093 --brokers 300 --rate 10000 --duration 30 --fail-if 'steady.p99.9>5ms'
  16 clients create 1,000 topics with 10 partitions each, while 3 brokers send heartbeats:
    hayward load --phases register,unfence,create --brokers 3 --clients 16 --topics 1000 --partitions 10
  40 of 340 brokers with 200,000 partitions stop; a third of the partitions has a replica on another broker:
    hayward load --phases register,unfence,create,kill,return --brokers 340 --kill 40 --survivors 33 --topics 2000 \
      --partitions 100 --replication-factor 3 --clients 4 --fail-if 'kill/heartbeats.errors>0' --fail-if 'kill.max>2s'
  One of 6 brokers crashes; fails if the outage is longer than 1 s:
    hayward load --phases register,unfence,create,kill --brokers 6 --kill 1 --crash --replication-factor 3 \
      --fail-if 'kill.outage>1s'
  Compare two controllers, or two versions, in one page:
    hayward load --controller OLD:9093 --json old.json
    hayward load --controller NEW:9093 --report new.html --compare old.json
Exit codes: 0 passed; 1 failed (see above); 2 wrong arguments, or real brokers; 4 no controller answers.)";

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
  command.add_flag("--from-end", load.from_end, "the brokers fetch only new records, as if they had run for a while");
  command.add_option("--threads", options.run.threads, "number of threads of the load generator")
      ->check(CLI::Range(1, 256))
      ->capture_default_str();
  command
      .add_option("--rate", load.rate_per_s, "steady: heartbeats per second of all brokers together; 0: closed loop")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  auto* sweep =
      command.add_option("--sweep", load.sweep, "comma-separated rates of heartbeats, to draw a latency curve")
          ->delimiter(',')
          ->check(CLI::Range(1, 10'000'000));
  command
      .add_option("--latency-limit-ms", options.p99_limit_ms,
                  "sweep: the report names the highest rate with a lower p99")
      ->check(CLI::Range(0.001, 3'600'000.0))
      ->needs(sweep)
      ->capture_default_str();
  command.add_option("--duration", load.duration_s, "steady, and each rate of a sweep: duration in seconds")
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

void add_load(CLI::App& app) {
  auto* command = app.add_subcommand("load", load_description);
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
  command->add_flag("--allow-real-brokers", options->allow_real_brokers,
                    "run although the cluster has real brokers; their topics can get replicas on model brokers");
  auto* keep = command->add_flag("--keep-brokers", options->keep_brokers,
                                 "leave the model brokers and the topics of this run in the cluster");
  command->add_flag("--clean-up")->description("remove those brokers and topics, which is the default")->excludes(keep);
  auto* remove = command->add_flag(
      "--remove-brokers", options->remove_brokers,
      "run no test, but unregister the model brokers that an earlier run with this --first-id and --brokers has left");
  remove->excludes(keep);
  command
      ->add_option("--remove-topics", options->remove_topics,
                   "also delete the topics of that run, whose names begin like load-0123abcd-")
      ->type_name("PREFIX")
      ->needs(remove);
  command->add_flag("--quiet", options->quiet, "do not print the progress every second");
  command->footer(load_footer);
  // An empty name is usually a variable that a script has not set.
  for (const char* flag : {"--json", "--report", "--compare"}) {
    command->get_option(flag)->check(
        [](const std::string& path) { return path.empty() ? "expected a file, found nothing" : ""; });
  }
  on_run(*command, [options] { return run_load_command(*options); });
}

}  // namespace hayward::tools
