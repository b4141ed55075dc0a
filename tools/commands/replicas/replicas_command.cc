// The command line of `hayward replicas`.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "tools/commands/access_flags.h"
#include "tools/commands/commands.h"
#include "tools/commands/replicas/cancel.h"
#include "tools/commands/replicas/console.h"
#include "tools/commands/replicas/demote.h"
#include "tools/commands/replicas/elect/elect.h"
#include "tools/commands/replicas/kafka/kafka_admin.h"
#include "tools/commands/replicas/reach.h"
#include "tools/commands/replicas/status.h"
#include "tools/lib/client/addresses.h"
#include "tools/lib/client/controller_access.h"
#include "tools/server/config/text.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr NodeKind broker_nodes{"--bootstrap-server", "HAYWARD_BOOTSTRAP_SERVER", "127.0.0.1:9092",
                                &ClientSecurity::brokers};
constexpr std::int64_t lowest_rate = 10'000;  // a lower one is most likely a number without its unit
constexpr const char* replicas_footer =
    R"(This command is a client of the brokers, so the controllers may be Hayward or Java. It shows its plan and asks before it
changes anything. It stores nothing: after any interruption, running it again continues the work. After the first
Ctrl-C, it starts no further move, waits for those under way, and removes its throttles. A second Ctrl-C ends it at
once.
Examples:
  Retire broker 7, whether it is running or dead:
    hayward replicas drain 7 --bootstrap-server 10.0.0.1:9092
  See what a new broker would get, and how long that would take at 100 MB/s:
    hayward replicas fill 8 --rate 100MB --dry-run --bootstrap-server 10.0.0.1:9092
  Keep the leaderships away from a broker with a slow disk, and undo this later:
    hayward replicas demote 7 --bootstrap-server 10.0.0.1:9092
    hayward replicas restore 7 --bootstrap-server 10.0.0.1:9092
  See what the replicas of offline partitions have, if the broker that they wait for will never return:
    hayward replicas elect --dry-run --bootstrap-server 10.0.0.1:9092
Exit codes: 0 the goal is reached, or the dry run found no obstacle; 1 refused, or the goal is not reached; 2 wrong
arguments, or the plan was not confirmed; 4 no broker answers, or the brokers reach no controller.)";

struct ReplicasArguments {
  std::optional<std::string> bootstrap, command_config, controller_config;
  int timeout_ms = 30000;
  bool yes = false, json = false;
  std::int64_t rate = 0;
  std::vector<std::int32_t> brokers;
  replicas::Goal goal;
  replicas::Selection selection;
  replicas::Options options;
};
using ReplicasWork = std::function<void(replicas::Session&, ReplicasArguments&)>;

int run_replicas(ReplicasArguments& arguments, const ReplicasWork& work) {
  ControllerAccess access;
  resolve_access({arguments.bootstrap, arguments.command_config}, access, broker_nodes);
  const std::string &servers = access.servers, &file = access.command_config;
  const std::vector<std::string> addresses = access.addresses();
  if (!std::ranges::all_of(addresses, is_host_and_port)) {
    const std::string source = access.servers_source == ValueSource::variable ? broker_nodes.variable : file;
    throw Stop(exit_usage, "{}: expected host:port[,host:port...], found \"{}\"",
               arguments.bootstrap ? broker_nodes.flag : source, servers);
  }
  const auto of_controllers =
      arguments.controller_config
          ? or_stop(load_client_security(*arguments.controller_config, "--controller-config"), exit_usage)
          : access.security;
  if (arguments.rate != 0) arguments.options.rate = arguments.rate;
  arguments.options.patience_s = arguments.timeout_ms / 1000.0;
  arguments.options.access_flags = " --bootstrap-server " + as_shell_word(servers) +
                                   (file.empty() ? "" : " --command-config " + as_shell_word(file));

  replicas::KafkaAdmin admin(addresses, access.security, of_controllers,
                             std::min(arguments.timeout_ms, replicas::request_ms));
  replicas::TerminalConsole console(arguments.json, arguments.yes);
  replicas::Session session{admin, console, arguments.options};
  session.json.begin_object();
  ExitCode exit_code = exit_ok;
  std::optional<std::string> error;
  try {
    work(session, arguments);
  } catch (const Stop& stop) {
    exit_code = stop.exit_code;
    error = without_secrets(stop.what());
    if (exit_code == exit_unavailable && !arguments.bootstrap)
      *error += fmt::format(". Name the brokers with --bootstrap-server or {}", broker_nodes.variable);
  }
  console.clear_bar();
  session.json.key("done").value(!error && !arguments.options.dry_run).key("error").value(error).end_object();
  if (arguments.json) terminal::print("{}\n", session.json.text());
  std::fflush(stdout);
  return error ? report_error(exit_code, *error) : exit_ok;
}

class ReplicasCommands {
 public:
  explicit ReplicasCommands(CLI::App& parent) : parent_(parent) {}

  CLI::App* add(const char* name, const char* text, const ReplicasWork& work) {
    auto* sub = parent_.add_subcommand(name, text);
    sub->add_option("--bootstrap-server", arguments->bootstrap,
                    fmt::format("host:port,... of one or more brokers; default: ${},\nor else those in the file of "
                                "--command-config, or else {}",
                                broker_nodes.variable, broker_nodes.default_address));
    sub->add_option("--command-config", arguments->command_config,
                    fmt::format("file with the properties of a Kafka client, for TLS and SASL; default: ${}",
                                command_config_variable));
    sub->add_option("--timeout-ms", arguments->timeout_ms,
                    "how long to wait for the first answer, and for a broker that the goal needs")
        ->check(CLI::Range(1, 86'400'000))
        ->capture_default_str();
    sub->add_flag("--json", arguments->json, "print one JSON object instead of text");
    sub->footer("`hayward help replicas` has examples and exit codes.");
    on_run(*sub, [arguments = arguments, work] { return run_replicas(*arguments, work); });
    return sub;
  }

  CLI::App* add_change(const char* name, const char* text, const ReplicasWork& work) {
    auto* sub = add(name, text, work);
    sub->add_flag("--dry-run", arguments->options.dry_run,
                  "check everything and show the whole plan, but change nothing");
    sub->add_flag("--yes", arguments->yes, "do not ask");
    return sub;
  }

  CLI::App* add_goal(const char* name, const char* text, replicas::Goal::Kind kind) {
    auto* sub = add_change(name, text, [kind](replicas::Session& session, ReplicasArguments& given) {
      given.goal.kind = kind;
      for (const std::int32_t id : given.brokers) {
        if (!replicas::contains(given.goal.brokers, NodeId{id})) given.goal.brokers.emplace_back(id);
      }
      replicas::reach(session, given.goal);
    });
    const auto is_plausible = [](const std::string& value) -> std::string {
      return parse_integer(value, lowest_rate) ? ""
                                               : "expected at least 10kB with its unit, such as 25MB, found " + value;
    };
    sub->add_option("--rate", arguments->rate,
                    "bytes per second that each broker may receive, such as 100MB; default: that of an interrupted "
                    "run, or else 25MB")
        ->transform(CLI::AsSizeValue(true).description(""))
        ->check(is_plausible)
        ->type_name("SIZE");
    sub->add_option("--moves", arguments->options.places,
                    "how many moves go into and out of each broker at a time; partitions that the rate copies in half "
                    "a second count less")
        ->check(CLI::Range(1, 100))
        ->capture_default_str();
    sub->add_option("--max-disk-percent", arguments->goal.max_disk_percent,
                    "fill no disk above this; a move is cancelled if its disk gets halfway from there to 100")
        ->check(CLI::Range(1, 100))
        ->capture_default_str();
    if (kind == replicas::Goal::Kind::drain || kind == replicas::Goal::Kind::factor) {
      sub->add_flag("--allow-fewer-racks", arguments->goal.allow_fewer_racks,
                    "go on if the brokers that would keep a partition in its racks are down or full");
    }
    sub->add_flag("--force", arguments->options.force,
                  "accept a plan that makes partitions weaker or stops their clients; also start beside the moves and "
                  "throttles of other tools, and leave those as they are");
    return sub;
  }

  CLI::App* add_controller_config(CLI::App* sub) const {
    sub->add_option("--controller-config", arguments->controller_config,
                    "like --command-config, but for the controllers, which change the configs of a stopped broker; "
                    "default: the same file");
    return sub;
  }

  void add_brokers(CLI::App* sub, bool several) const {
    auto* option = sub->add_option("broker", arguments->brokers, several ? "ids of the brokers" : "id of the broker");
    option->required()->check(CLI::Range(0, INT32_MAX));
    if (several) option->delimiter(',');
    else option->expected(1)->allow_extra_args(false);
  }

  const std::shared_ptr<ReplicasArguments> arguments = std::make_shared<ReplicasArguments>();

 private:
  CLI::App& parent_;
};

}  // namespace

void add_replicas(CLI::App& app) {
  using replicas::Session;
  using Kind = replicas::Goal::Kind;
  auto* parent = app.add_subcommand(
      "replicas",
      "Drain, fill or demote a broker, change racks or replication factors, and elect leaders for offline partitions");
  parent->require_subcommand(1);
  parent->footer(replicas_footer);
  ReplicasCommands commands(*parent);
  commands.add_brokers(
      commands.add_goal("drain", "move all replicas away from these brokers, and keep new partitions away",
                        Kind::drain),
      true);
  commands.add_brokers(
      commands.add_goal("fill", "give these brokers their share of the replicas and of the leaderships", Kind::fill),
      true);
  commands.add_goal("racks", "spread each partition as evenly as it can over the racks", Kind::racks);
  auto* factor = commands.add_goal("factor", "change the replication factor of a topic", Kind::factor);
  factor->add_option("topic", commands.arguments->goal.topic, "name of the topic")->required();
  factor->add_option("replicas", commands.arguments->goal.factor, "how many replicas each partition is to have")
      ->required()
      ->check(CLI::Range(1, INT16_MAX));
  const ReplicasWork demote = [](Session& session, ReplicasArguments& given) {
    replicas::demote(session, NodeId{given.brokers.at(0)});
  };
  const ReplicasWork restore = [](Session& session, ReplicasArguments& given) {
    replicas::restore(session, NodeId{given.brokers.at(0)});
  };
  commands.add_brokers(
      commands.add_change("demote", "let a broker lead only where no other replica can; needs a Hayward controller",
                          demote),
      false);
  commands.add_brokers(commands.add_controller_config(commands.add_change(
                           "restore", "remove the marks of drain and demote from a broker, and its cordon", restore)),
                       false);
  auto* elect = commands.add_change(
      "elect", "make the most complete replica of each offline partition its leader; this can lose records",
      [](Session& session, ReplicasArguments& given) { replicas::elect(session, given.selection); });
  // CLI11 reads some values as an empty list, which would mean all partitions. So each value is taken as it is.
  replicas::Selection& selection = commands.arguments->selection;
  auto* topic = elect->add_option("--topic")->description("only this topic; can be repeated; default: all");
  topic->type_name("TEXT")->take_all()->each(
      [&selection](const std::string& name) { selection.topics.push_back(name); });
  auto* partition = elect->add_option("--partition")->description("only this partition of the topics; can be repeated");
  partition->type_name("INT")->take_all()->needs(topic)->each([&selection](const std::string& text) {
    const auto index = parse_number<std::int32_t>(text);
    if (!index || *index < 0)
      throw CLI::ValidationError(fmt::format("expected a number from 0 on, found \"{}\"", text));
    selection.partitions.push_back(*index);
  });
  elect->add_flag("--force", commands.arguments->options.force,
                  "also elect where the logs cannot be compared for certain, or the plan names another risk");
  commands.add("status", "show the moves under way, the brokers with their marks, and all throttles",
               [](Session& session, ReplicasArguments&) { replicas::show_status(session); });
  auto* cancel = commands.add_change("cancel", "end the moves of this command, and remove their throttles",
                                     [](Session& session, ReplicasArguments&) { replicas::cancel(session); });
  commands.add_controller_config(cancel)->add_flag("--force", commands.arguments->options.force,
                                                   "also end the moves of other tools, and remove their throttles");
}

}  // namespace hayward::tools
