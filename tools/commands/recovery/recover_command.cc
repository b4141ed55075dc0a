// `hayward recover`, `hayward backup` and `hayward list-replicas`: the commands of docs/operating/recovery.md.
#include <unistd.h>

#include "engine/base/json.h"
#include "tools/commands/access_flags.h"
#include "tools/commands/commands.h"
#include "tools/commands/recovery/install.h"
#include "tools/commands/recovery/listing.h"
#include "tools/commands/recovery/plan.h"
#include "tools/commands/recovery/tar_stream.h"
#include "tools/commands/steps.h"
#include "tools/lib/base/confirm.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/backup.h"
#include "tools/lib/log_copy/private_copy.h"
#include "tools/server/config/text.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr const char* recover_footer =
    R"(Stop all controllers, and leave the brokers running. Collect copies of meta.properties and __cluster_metadata-0 in one
folder: from one broker, and from each controller that has kept its disk. A backup is a copy, too. The command asks the
brokers whether the newest copy is current. Read the plan, recover every controller from the same copies, and then start
them all. An empty disk needs no formatting. If a controller has run on an empty or old disk, the brokers can have
different histories, so take a copy from every broker.
  hayward recover -c server.properties --from copies --ignore-own-log --dry-run
  hayward recover -c server.properties --from copies --ignore-own-log
Never empty the directory of a combined node, because it also holds partitions.
docs/operating/recovery.md has the steps, and the other cases.
Exit codes: 0 done; 1 failed, and can be repeated; 2 wrong arguments or not confirmed; 3 refused, the log is unchanged.)";

struct RecoverArguments {
  recovery::RecoverOptions options;
  std::string config, command_config;
  std::vector<std::string> assumed_down;
  bool container = false, yes = false, dry_run = false, json = false;
};

// Unpacks the tar stream of `--from -`, and puts its folder in the place of the "-". The result owns that folder.
std::unique_ptr<recovery::PrivateCopy> receive_copies(RecoverArguments& arguments) {
  auto& copies = arguments.options.copies;
  if (std::erase(copies, "-") == 0) return nullptr;
  if (!arguments.yes && !arguments.dry_run)
    throw Stop(exit_usage,
               "--from - uses standard input, so the plan cannot be confirmed there. Read the plan with "
               "--dry-run, and then repeat the command with --yes");
  if (::isatty(STDIN_FILENO) == 1)
    throw Stop(exit_usage, "--from -: expected a tar archive on standard input, found a terminal");
  auto received = std::make_unique<recovery::PrivateCopy>();
  copies.push_back(recovery::unpack_copies(stdin, received->path()));
  return received;
}

int recover(RecoverArguments& arguments) {
  std::vector<std::string> notes;
  const auto properties = read_node_settings(arguments.config, arguments.container, notes);
  const auto settings = check_settings(properties, config::Purpose::storage);
  const auto unclean = properties->find("unclean.leader.election.enable");
  arguments.options.unclean_by_default = unclean != properties->end() && config::upper(unclean->second) != "FALSE";
  const auto received = receive_copies(arguments);
  const auto& directory = settings.log.metadata_dir;
  auto lock = arguments.dry_run ? std::nullopt : recovery::lock_if_used(directory);
  const std::string& security = arguments.command_config.empty() ? arguments.config : arguments.command_config;
  // The answers of the brokers are final only if no controller runs.
  const auto ask_brokers = [&](recovery::Plan& begun, const auto& brokers) {
    begun.quorum_runs =
        !recovery::check_controllers_stopped(begun, arguments.assumed_down, security, arguments.dry_run);
    if (arguments.dry_run && !begun.quorum_runs) recovery::lock_if_used(directory);  // refuses as the real run would
    return recovery::ask_brokers(brokers, begun.cluster_id, security);
  };
  recovery::Plan plan = recovery::make_plan(arguments.options, settings, ask_brokers);
  plan.warnings.insert(plan.warnings.end(), notes.begin(), notes.end());
  if (!arguments.json) recovery::print_plan(plan, settings);
  std::fflush(stdout);
  if (!arguments.dry_run) {
    if (!arguments.yes) {
      recovery::confirm_plan(arguments.json);
      recovery::check_controllers_stopped(plan, arguments.assumed_down, security);  // the answer may have taken long
    }
    recovery::lock_for_writing(directory, lock);
    recovery::install(plan, settings);
  }
  if (arguments.json) std::puts(recovery::plan_json(plan, !arguments.dry_run).c_str());
  else if (plan.quorum_runs)
    terminal::print(
        "This was a dry run beside a running quorum. Nothing was changed. A real run needs all controllers stopped.\n");
  else if (arguments.dry_run) terminal::print("This was a dry run. Nothing was changed.\n");
  else terminal::print("Done. {}\n", recovery::next_step(plan));
  return exit_ok;
}

}  // namespace

void add_recover(CLI::App& app) {
  auto* command =
      app.add_subcommand("recover", "Rebuild a controller of a lost quorum from the newest copy of the log");
  command->footer(recover_footer);
  auto arguments = std::make_shared<RecoverArguments>();
  auto& options = arguments->options;
  command->add_option("-c,--config", arguments->config, "the controller's server.properties");
  command->add_flag("--container", arguments->container, "read the settings as `hayward container` does");
  command->add_option("--from", options.copies,
                      "backups, log directories of brokers and controllers, copies of them, or a folder of copies;\n"
                      "- reads a tar archive of them from standard input into $TMPDIR, and needs --yes or --dry-run");
  command->add_option("-t,--cluster-id", options.cluster_id, "refuse copies of any other cluster");
  command->add_flag("--standalone", options.standalone,
                    "make this node the only voter of a dynamic quorum; use it on one node only");
  command->add_option("--replicas", options.listings,
                      "if only an old copy is left: the files from `hayward list-replicas`, or their folder");
  command
      ->add_option("--without-brokers", options.without_brokers,
                   "ID,... or all: go on although the copies do not cover these brokers; this can lose data")
      ->delimiter(',');
  command->add_flag("--ignore-own-log", options.ignore_own_log, "set the log of this node aside without using it");
  command->add_flag("--accept-torn-end", options.accept_torn_end, "use copies whose last batch is incomplete");
  command->add_flag("--accept-break", options.accept_break,
                    "use a broker's copy only up to the place where another history was appended to it");
  command
      ->add_option("--assume-down", arguments->assumed_down,
                   "host:port,... that accept connections but are no controllers")
      ->delimiter(',');
  command->add_option("--command-config", arguments->command_config,
                      std::string(command_config_help) + ";\ndefault: the file of --config");
  command->add_flag("--yes", arguments->yes, "carry out the plan without asking");
  command->add_flag("--dry-run", arguments->dry_run,
                    "show the plan, but change nothing; this also works while the quorum runs");
  command->add_flag("--json", arguments->json, "print one JSON object instead of text; needs --yes or --dry-run");
  on_run(*command, [arguments] { return recover(*arguments); });
}

void add_backup(CLI::App& app) {
  auto* command = app.add_subcommand("backup", "Copy the metadata log of a running quorum, Hayward or Java");
  auto options = std::make_shared<recovery::BackupOptions>();
  auto access = std::make_shared<AccessFlags>();
  command->add_option("directory", options->directory, "a new or empty directory, or a backup to bring up to date")
      ->required();
  add_access_flags(*command, *access);
  const auto* cluster_id = command->add_option("-t,--cluster-id", options->cluster_id, "refuse any other cluster");
  command->add_flag("--follow", options->follow, "stay current until SIGTERM, also across changes of the leader");
  auto listener = std::make_shared<std::string>();
  command->add_option("--http-listener", *listener, "host:port at which to serve /metrics; empty: nowhere")
      ->needs("--follow");
  const auto* timeout = command
                            ->add_option("--timeout-ms", options->search.timeout_ms,
                                         "how long to try without progress; --follow gives up only if this flag "
                                         "is\ngiven, and only before its first leader")
                            ->check(CLI::Range(1, 600000))
                            ->capture_default_str();
  command
      ->add_option("--segment-bytes", options->segment_bytes,
                   "after so many bytes, replace old records by the leader's snapshot")
      ->check(CLI::Range(1, 1 << 30))
      ->capture_default_str();
  options->heed_alarms = true;
  command->add_flag_callback(
      "--ignore-alarms", [options] { options->heed_alarms = false; },
      "copy a log although the controllers show lost metadata or two histories");
  command->add_flag("--dry-run", options->dry_run, "show the plan, but change nothing");
  command->add_flag("--json", options->json, "print a JSON object instead of text; with --follow, one for each leader");
  on_run(*command, [options, access, listener, timeout, cluster_id] {
    options->has_cluster_id = cluster_id->count() > 0;
    options->patient = timeout->count() == 0 && !options->dry_run;
    if (options->directory.empty()) throw Stop(exit_usage, "expected a directory, found an empty name");
    resolve_access(*access, options->search);
    options->http = or_stop(parse_http_listener("--http-listener", *listener), exit_usage);
    recovery::back_up(*options);
    return exit_ok;
  });
}

void add_list_replicas(CLI::App& app) {
  auto* command =
      app.add_subcommand("list-replicas", "Print what a stopped broker has on its disks, for `recover --replicas`");
  auto directories = std::make_shared<std::vector<std::string>>();
  command->add_option("directories", *directories, "all of the broker's log.dirs, and its metadata.log.dir")
      ->required();
  on_run(*command, [directories] {
    if (std::fputs(recovery::list_replicas(*directories).c_str(), stdout) < 0 || std::fflush(stdout) != 0)
      throw Stop(exit_failed, "cannot write the listing");
    return exit_ok;
  });
}

}  // namespace hayward::tools
