// `hayward quorum refill`: replaces the disk of one voter of a static quorum, while the other voters run.
#include <cstdio>
#include <memory>

#include "engine/base/json.h"
#include "tools/commands/commands.h"
#include "tools/commands/recovery/refill.h"
#include "tools/commands/steps.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/copy.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr const char* refill_footer =
    R"(Stop this node, leave the other voters running, and run the command as the node's user. Then start the node, as Hayward
or Java. The directory needs no formatting, and an old log stays in the folder replaced.N. The addresses of the other
voters, and the settings for TLS and SASL, come from the node's own settings.
  hayward quorum refill -c server.properties
Exit codes: 0 done; 1 failed, and can be repeated; 2 wrong arguments; 3 refused, the log is unchanged; 4 there is no
leader.)";

struct RefillArguments {
  recovery::RefillOptions options;
  std::string config, command_config;
  bool container = false, json = false;
};

void print_refilled(const recovery::Refilled& done, const RefillArguments& arguments,
                    const config::ServerConfig& settings) {
  const bool dry_run = arguments.options.dry_run;
  if (arguments.json) {
    Json json;
    json.begin_object().key("done").value(!dry_run).key("cluster_id").value(done.cluster_id);
    json.key("leader").value(done.leader.value).key("epoch").value(done.epoch.value);
    json.key("end_offset").value(done.end.value).key("old_log").value(done.old_log.value_or(""));
    return terminal::print("{}\n", json.end_object().text());
  }
  terminal::print("Cluster {}, leader {}: {} {} the log up to offset {} of epoch {}.\n",
                  recovery::shown_cluster_id(done.cluster_id), done.leader.value, settings.log.metadata_dir.string(),
                  dry_run ? "would get" : "has", done.end.value, done.epoch.value);
  if (done.old_log) terminal::print("The old log {} kept in {}.\n", dry_run ? "would be" : "is", *done.old_log);
  if (dry_run) terminal::print("This was a dry run. Nothing was changed.\n");
  else terminal::print("Done. Start node {}.\n", settings.node.node_id.value);
}

int refill_voter(RefillArguments& arguments) {
  std::vector<std::string> notes;
  const auto properties = read_node_settings(arguments.config, arguments.container, notes);
  for (const std::string& note : notes) report_error(exit_ok, "warning: " + note);
  const auto settings = check_settings(properties, config::Purpose::storage);
  arguments.options.security =
      or_stop(arguments.command_config.empty() ? client_security_from(*properties)
                                               : load_client_security(arguments.command_config),
              exit_usage);
  print_refilled(recovery::refill(arguments.options, settings), arguments, settings);
  return exit_ok;
}

}  // namespace

void add_refill(CLI::App& quorum) {
  auto* command = quorum.add_subcommand(
      "refill", "fill the new disk of a stopped voter from the leader, while the others run (needs kraft.version 0)");
  command->footer(refill_footer);
  auto arguments = std::make_shared<RefillArguments>();
  auto& options = arguments->options;
  command->add_option("-c,--config", arguments->config, "the stopped controller's server.properties");
  command->add_flag("--container", arguments->container, "read the settings as `hayward container` does");
  command->add_option("--command-config", arguments->command_config,
                      std::string(command_config_help) + ";\ndefault: the controller's own settings");
  command->add_option("-t,--cluster-id", options.cluster_id,
                      "refuse any other cluster; needed if the leader does not tell the id to this user");
  command
      ->add_option("--assume-down", options.assumed_down,
                   "host:port,... of voters whose process you know to be stopped: another voter that does not\n"
                   "answer, or this one if a proxy accepts its connections")
      ->delimiter(',');
  command->add_option("--timeout-ms", options.timeout_ms, "how long each step may take without progress")
      ->check(CLI::Range(1, 600000))
      ->capture_default_str();
  command->add_flag("--dry-run", options.dry_run, "check everything with a copy in TMPDIR, but change nothing");
  command->add_flag("--json", arguments->json, "print one JSON object instead of text");
  on_run(*command, [arguments] { return refill_voter(*arguments); });
}

}  // namespace hayward::tools
