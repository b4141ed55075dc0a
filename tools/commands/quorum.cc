// `hayward quorum`: shows the leader, how far voters are behind and which nodes can be stopped safely; adds and removes
// voters. Works with Hayward's and Java's controllers.
// Owner: tools. Runs on the main thread.
#include "tools/lib/client/quorum.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "engine/base/counted.h"
#include "tools/commands/access_flags.h"
#include "tools/commands/commands.h"
#include "tools/commands/history/explain/explain.h"
#include "tools/commands/quorum/change_voters.h"
#include "tools/commands/quorum/history.h"
#include "tools/commands/quorum/print.h"
#include "tools/commands/steps.h"
#include "tools/commands/wait_flag.h"
#include "tools/lib/base/wait.h"
#include "tools/lib/client/lost_metadata.h"
#include "tools/lib/client/node_role.h"
#include "tools/server/config/listeners.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr const char* quorum_description =
    "Show and change the voters and the leader, and say which nodes can be stopped";
constexpr const char* quorum_footer =
    R"(--controller can name any controllers of the quorum, Hayward or Java; the tool finds the leader, also after a change of
leader. Without this flag, may-stop, add, remove and transfer say on standard error which cluster they use.
Examples:
  Is the quorum healthy, who leads, since when and why, and which nodes can be stopped now?
    hayward quorum status --controller 10.0.0.1:9093,10.0.0.2:9093
  Restart a node only if the quorum can work without it:
    hayward quorum may-stop 3002 --controller 10.0.0.1:9093 && systemctl restart hayward
  Afterwards, wait for up to five minutes until it is up to date again:
    hayward quorum status --wait 5m --controller 10.0.0.1:9093
  Stop a broker only if all its partitions keep min.insync.replicas:
    hayward quorum may-stop 1 --controller 10.0.0.1:9093 && systemctl stop kafka
  Make a new controller a voter. First format it with --no-initial-controllers and start it, then run on its machine:
    hayward quorum add --wait 5m --config server.properties --controller 10.0.0.1:9093
  Remove a voter, then stop it:
    hayward quorum remove 3001 --controller 10.0.0.1:9093
  Let another voter lead, without a restart:
    hayward quorum transfer 3002 --controller 10.0.0.1:9093
  Replace the disk of a voter of a static quorum. Stop it, and run on its machine (its own help has the exit codes):
    hayward quorum refill --config server.properties
States of a voter: "current" has fetched the whole log within the last --patience-ms; "behind" fetches, but does not
have the whole log; "silent" does not fetch. All times are by the leader's clock. A voter that does not answer this tool
("no answer") counts as not up to date, even if the leader has not noticed yet. The leader needs a majority of the
voters to commit anything.
Exit codes: 0 healthy, yes, or done; 1 a voter is not up to date, no, or refused (nothing was changed); 2 wrong
arguments; 4 no controller answers, or there is no leader. `status` also exits with 1 if it finds a broker ahead or two
histories.)";

struct QuorumOptions {
  AccessFlags access;
  ChangeOptions change;
  bool has_arguments = true;
  bool json = false;
  std::size_t history = 3;
  std::int32_t node = -1;
  std::string config, directory, endpoint;
  bool broker = false, quorum_only = false;
  int min_insync_replicas = 0;
  std::string cluster_id;
};

void print(const std::string& text) { std::fputs(text.c_str(), stdout); }

// Prints the signs of lost metadata, and returns whether there are any.
bool report_lost_metadata(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) report_error(exit_failed, line);
  return !lines.empty();
}

// `alarms` are the signs of lost metadata. Returns an empty text if the quorum is healthy.
std::string why_not_healthy(const std::expected<Leader, ClientError>& leader, const std::vector<std::string>& alarms) {
  if (!leader) return leader.error().line;
  if (!alarms.empty()) return alarms.front();
  const QuorumView& view = leader->view;
  if (view.high_watermark < 0) return "the leader has not committed anything yet";
  return view.healthy() ? ""
                        : fmt::format("{} of {} up to date", view.up_to_date(), counted(view.voters.size(), "voter"));
}

int show_quorum(const QuorumOptions& options, Leader& leader, const std::vector<std::string>& alarms) {
  const auto history = try_step([&] { return read_history(leader.client, leader.view, options.history); });
  if (!history) report_error(0, fmt::format("cannot read when the leader changed: {}", history.error().what()));
  const auto changes = history.value_or(std::vector<LeaderChange>{});
  print(options.json ? status_json(leader.view, changes, alarms)
                     : status_text(leader.view, changes, options.change.search));
  if (report_lost_metadata(alarms)) return exit_failed;
  return leader.view.healthy() ? exit_ok : exit_failed;
}

int quorum_status(const QuorumOptions& options) {
  const LeaderSearchOptions& search = options.change.search;
  for (Wait wait(options.change.wait);;) {
    auto leader = find_leader(search);
    if (leader && search.probe) probe(leader->view, search.security, true);
    const auto alarms = find_lost_metadata(search, leader ? &*leader : nullptr);
    const std::string reason = why_not_healthy(leader, alarms);
    if (!reason.empty() && wait.again(reason)) continue;
    if (leader) return show_quorum(options, *leader, alarms);
    report_lost_metadata(alarms);
    throw Stop(exit_unavailable, reason);
  }
}

int replication(const QuorumOptions& options) {
  const QuorumView view = Quorum(options.change.search).leader().view;
  print(options.json ? replication_json(view) : replication_text(view));
  return view.healthy() ? exit_ok : exit_failed;
}

// A broker that is ahead does not start again, and the leader's partitions are then not the real ones.
std::optional<std::string> alarm_against_stop(const LeaderSearchOptions& search, Leader& leader, NodeId id) {
  const ReplicaView* node = leader.view.find(id);
  const bool follows = node != nullptr && node->state != ReplicaState::silent;
  for (std::string& alarm : find_lost_metadata(search, &leader))
    if (!follows || !is_about_few_brokers(alarm)) return std::move(alarm);
  return std::nullopt;
}

int tell_verdict(NodeId id, const Verdict& verdict) {
  terminal::print("{} {} be stopped now: {}{}{}\n", id.value, verdict.allowed ? "can" : "must not", verdict.reason,
                  verdict.advice.empty() ? "" : "; ", verdict.advice);
  return verdict.allowed ? exit_ok : exit_failed;
}

int may_stop_command(const QuorumOptions& options) {
  const LeaderSearchOptions& search = options.change.search;
  Quorum quorum(search);
  Leader& leader = quorum.leader();
  // Kafka's tools list the broker of a combined node under its alias, but a stop takes the whole node away.
  const ReplicaView* named = leader.view.find(NodeId{options.node});
  const NodeId id = named != nullptr ? named->node() : NodeId{options.node};
  NodeRole role = find_role(search, leader, id);
  announce_cluster(search, role.cluster_id, leader.address);
  if (!options.cluster_id.empty() && role.cluster_id != options.cluster_id) {
    const auto is_own = role.cluster_id.empty() ? leads_cluster(leader, options.cluster_id) : false;
    if (!is_own.has_value())
      throw Stop(exit_failed,
                 "cannot check --cluster-id, because Java's leader confirms it only to users with the right ALTER or "
                 "CLUSTER_ACTION. Use another user, or leave the flag out");
    if (!*is_own) {
      return tell_verdict(id, {false,
                               fmt::format("expected the cluster {}, found {} at {}", options.cluster_id,
                                           role.cluster_id.empty() ? "another" : role.cluster_id, leader.address),
                               "correct the address"});
    }
    role.cluster_id = options.cluster_id;
  }
  if (search.probe) probe(leader.view, search.security, false);
  const ReplicaView* node = leader.view.find(id);
  const bool is_controller = node != nullptr && (node->voter || !node->address.empty());
  if (options.broker || std::ranges::count(leader.view.observers, id, &ReplicaView::alias_of) > 0)
    role.is_broker = true;
  // A leader that has lost its metadata does not know its brokers.
  if (!options.quorum_only && (role.is_broker != false || !is_controller)) {
    if (const auto alarm = alarm_against_stop(search, leader, id)) return tell_verdict(id, {false, *alarm, {}});
  }
  std::optional<Verdict> of_broker;
  // Under Java's leader, only the metadata tells whether a controller is also a broker.
  if (!options.quorum_only && role.is_broker != false) {
    const int code = run_until_stop([&] {
      if (role.cluster_id.empty() && !leader.told_cluster_id)
        throw Stop(exit_failed, "the leader did not tell its cluster id. Add --cluster-id");
      of_broker = explain::may_stop_broker({.directory = {}, .cluster_id = role.cluster_id, .search = search},
                                           leader.view, id, options.min_insync_replicas);
      return exit_ok;
    });
    if (code != exit_ok) {
      throw Stop(code == exit_unavailable ? exit_unavailable : exit_failed,
                 "cannot check {}. To check only the quorum, add --quorum-only",
                 role.is_broker.has_value() ? "the partitions of this broker"
                                            : "whether this node is a broker with partitions");
    }
  }
  if (node == nullptr && !of_broker)
    throw Stop(exit_usage, "expected a voter or observer of this quorum, found {} ({} lists them)", id.value,
               search.advise("quorum status"));
  if (of_broker && (!of_broker->allowed || !is_controller)) return tell_verdict(id, *of_broker);
  const Verdict of_quorum = may_stop(leader.view, id);
  return tell_verdict(id, of_quorum.allowed ? of_broker.value_or(of_quorum) : of_quorum);
}

int finish(const QuorumOptions& options, const QuorumView& view, const std::string& what) {
  if (!options.json)
    print((options.change.dry_run ? "dry run, nothing was changed; the result would be: " : "") + what + "\n");
  print(options.json ? replication_json(view) : replication_text(view));
  return exit_ok;
}

DirectoryId named_directory(const QuorumOptions& options) {
  if (const auto id = Uuid::parse(options.directory)) return DirectoryId{*id};
  throw Stop(exit_usage, "--directory-id: expected 22 characters of base64url, found \"{}\"", options.directory);
}

// The controller that --id, --directory-id and --endpoint describe.
core::Voter named_controller(const QuorumOptions& options) {
  if (options.node < 0 || options.directory.empty() || options.endpoint.empty())
    throw Stop(exit_usage, "expected --config FILE, or all of --id, --directory-id and --endpoint");
  core::Voter voter;
  voter.id = NodeId{options.node};
  voter.directory = named_directory(options);
  voter.endpoints = or_stop(config::parse_listeners("--endpoint", options.endpoint), exit_usage);
  return voter;
}

int add(const QuorumOptions& options) {
  const core::Voter voter = options.config.empty() ? named_controller(options) : read_controller(options.config);
  return finish(options, add_voter(options.change, voter),
                fmt::format("{} (directory {}) is a voter", voter.id.value, voter.directory.to_string()));
}

int remove(const QuorumOptions& options) {
  const auto directory = options.directory.empty() ? std::nullopt : std::optional(named_directory(options));
  return finish(options, remove_voter(options.change, NodeId{options.node}, directory),
                fmt::format("{} is no longer a voter", options.node));
}

int transfer(const QuorumOptions& options) {
  const auto wanted = options.node < 0 ? std::nullopt : std::optional(NodeId{options.node});
  // A person who gives no argument at all may only be trying the command. Any redirection is the sign of a script.
  const bool asks = !options.has_arguments && std::ranges::all_of(std::array{0, 1, 2}, ::isatty);
  const auto done = transfer_leadership(options.change, wanted, asks);
  return finish(options, done.view, fmt::format("{} is the leader", done.leader.value));
}

using Run = int (*)(const QuorumOptions&);

CLI::App* add_sub(CLI::App& quorum, const char* name, const char* text, const std::shared_ptr<QuorumOptions>& options,
                  Run run) {
  auto* sub = quorum.add_subcommand(name, text);
  auto& search = options->change.search;
  add_access_flags(*sub, options->access);
  sub->add_option("--timeout-ms", search.timeout_ms,
                  "how long to search for the leader, and how long a change may take")
      ->check(CLI::Range(1, 600000))
      ->capture_default_str();
  sub->add_option("--patience-ms", search.patience_ms, "a voter whose last fetch is older counts as silent")
      ->check(CLI::Range(1, 600000))
      ->capture_default_str();
  sub->add_flag("!--no-probe", search.probe,
                "do not check whether every voter answers; rely on what the leader reports");
  sub->footer("`hayward help quorum` has examples, states and exit codes.");
  on_run(*sub, [sub, options, run] {
    options->has_arguments = !sub->parse_order().empty();
    resolve_access(options->access, options->change.search);
    return run(*options);
  });
  return sub;
}

void add_change_options(CLI::App* sub, const std::shared_ptr<QuorumOptions>& options) {
  sub->add_flag("--dry-run", options->change.dry_run, "check everything, but change nothing");
  sub->add_flag("--force", options->change.force, "send the request to the leader even if a check of this tool fails");
  sub->add_flag("--json", options->json, "print one JSON object instead of text");
}

}  // namespace

void add_quorum(CLI::App& app) {
  auto* quorum = app.add_subcommand("quorum", quorum_description);
  quorum->require_subcommand(1);
  quorum->footer(quorum_footer);
  auto options = std::make_shared<QuorumOptions>();
  auto* status_sub = add_sub(
      *quorum, "status",
      "show the leader, since when and why it leads, the state of each voter, and which nodes can be stopped now",
      options, quorum_status);
  status_sub->add_option("--history", options->history, "how many changes of the leader to show")
      ->check(CLI::Range(0, 100))
      ->capture_default_str();
  status_sub->add_flag("--programs")
      ->description("has no effect, because the build of each Hayward controller is always shown");
  status_sub->add_flag("--json", options->json, "print one JSON object instead of text");
  add_wait_flag(*status_sub, options->change.wait, "the quorum is healthy");
  auto* replication_sub = add_sub(*quorum, "replication",
                                  "show log end, lag and last fetch of every voter and observer", options, replication);
  replication_sub->add_flag("--json", options->json, "print one JSON object instead of text");
  auto* stop_sub = add_sub(*quorum, "may-stop", "check whether this node can be stopped now; exit code 0: yes, 1: no",
                           options, may_stop_command);
  stop_sub->add_option("node", options->node, "id of the node")->required()->check(CLI::Range(0, INT32_MAX));
  stop_sub->add_flag("--broker", options->broker,
                     "check the partitions of this node, even if the leader does not list it as a broker");
  stop_sub
      ->add_flag("--quorum-only", options->quorum_only,
                 "do not check whether the node has partitions, which needs the right CLUSTER_ACTION")
      ->excludes("--broker");
  stop_sub
      ->add_option("--min-insync-replicas", options->min_insync_replicas,
                   "the value in the brokers' files, for topics that have none in the metadata; default: ask the "
                   "brokers, or else 2")
      ->check(CLI::Range(1, INT32_MAX));
  stop_sub->add_option("-t,--cluster-id", options->cluster_id,
                       "answer no if the leader names another cluster; needed if it does not tell the id to this user");
  auto* add_command = add_sub(
      *quorum, "add", "make a running controller a voter, once it has caught up (needs kraft.version 1)", options, add);
  add_command->add_option("-c,--config", options->config,
                          "the new controller's server.properties; its log directory must be readable here");
  add_command->add_option("--id", options->node, "without --config: id of the new controller");
  add_command->add_option("--directory-id", options->directory,
                          "without --config: directory.id from its meta.properties");
  add_command->add_option("--endpoint", options->endpoint,
                          "without --config: its controller listeners, NAME://host:port,...");
  add_change_options(add_command, options);
  add_wait_flag(*add_command, options->change.wait, "the new controller has caught up")->excludes("--force");
  auto* remove_command = add_sub(*quorum, "remove", "remove a voter (needs kraft.version 1)", options, remove);
  remove_command->add_option("node", options->node, "id of the node")->required()->check(CLI::Range(0, INT32_MAX));
  remove_command->add_option("--directory-id", options->directory, "only needed if two voters have this id");
  add_change_options(remove_command, options);
  auto* transfer_command = add_sub(*quorum, "transfer",
                                   "move the leadership from a Hayward controller to another voter; if a different one "
                                   "wins, repeat, up to five elections",
                                   options, transfer);
  transfer_command
      ->add_option("node", options->node,
                   "id of the new leader (default: the voter with the longest log, and on a terminal, the command "
                   "asks first if it has no argument at all)")
      ->check(CLI::Range(0, INT32_MAX));
  add_change_options(transfer_command, options);
  add_refill(*quorum);
}

}  // namespace hayward::tools
