// `hayward format`: prepares log directories, with the options of `kafka-storage format`.
// Owner: tools. Runs on the main thread.
#include "tools/commands/format/format_command.h"

#include <fmt/format.h>

#include <cstdio>
#include <filesystem>

#include "engine/base/address_of.h"
#include "engine/base/counted.h"
#include "engine/base/prng.h"
#include "engine/host/ring/backend.h"
#include "log/io/names.h"
#include "log/store/format_directory.h"
#include "tools/commands/commands.h"
#include "tools/commands/steps.h"
#include "tools/server/monitor/http_settings.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/random_seed.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

log::FormatRequest make_request(const FormatOptions& options, const config::ServerConfig& config,
                                const FormatPlan& plan) {
  log::FormatRequest request;
  request.cluster_id = plan.cluster_id;
  request.node_id = config.node.node_id;
  for (const auto& dir : config.log.log_dirs) request.directories.push_back(dir);
  request.metadata_directory = config.log.metadata_dir;
  request.metadata_directory_id = plan.metadata_directory_id;
  request.bootstrap_records = plan.bootstrap_records();
  request.has_credentials = !plan.scram.empty();
  request.separate_bootstrap = !plan.metadata_version.bootstrap_in_snapshot();
  request.kraft_version = plan.kraft_version;
  request.voters = plan.voters;
  request.ignore_formatted = options.ignore_formatted;
  request.random_seed = random_seed();
  return request;
}

void print_plan(const FormatPlan& plan) {
  terminal::print("cluster {}, metadata.version {}\n", plan.cluster_id, plan.metadata_version.name());
  for (const auto& [name, level] : plan.features)
    if (name != core::metadata_version_feature) terminal::print("  {}={}\n", name, level);
  terminal::print("  kraft.version={}\n", plan.kraft_version);
  for (const auto& voter : plan.voters)
    terminal::print("voter {} at {}, directory {}\n", voter.id.value, address_of(voter.endpoints[0]),
                    voter.directory.to_string());
  for (const auto& credential : plan.scram)
    terminal::print("SCRAM-SHA-{} credential of {}\n", credential.mechanism == 1 ? 256 : 512, credential.name);
}

void print_work(const log::FormatWork& work, bool dry_run) {
  for (const std::string& directory : work.unreadable) {
    terminal::print("I/O error trying to read log directory {}. Ignoring...\n", directory);
  }
  for (const auto& directory : work.directories) {
    terminal::print(
        "{} {}: {}\n", directory.kind, directory.path,
        directory.formatted ? "already formatted, not changed" : "directory id " + directory.id.to_string());
  }
  for (const auto& file : work.files)
    terminal::print("{} {}/{}, {}\n", dry_run ? "would write" : "wrote", file.directory, file.name,
                    counted(file.content.size(), "byte"));
}

void print_needed_brokers(const FormatPlan& plan) {
  const std::string_view level = plan.metadata_version.name();
  if (plan.metadata_version == core::latest_metadata_version(false)) {
    terminal::print(
        "A new cluster at this level needs brokers of Kafka {} or later. For older ones, format with "
        "--release-version.\n",
        level.substr(0, level.find('-')));
  }
}

// Prints the wrong addresses that Kafka accepts, and returns whether to go on. Platforms run `format
// --ignore-formatted` before every start, so for a node that is formatted already, they are only warnings.
bool accept_addresses(config::Faults faults, const config::ServerConfig& config, bool is_formatted) {
  if (const auto http = read_http_settings(config.node.static_configs); !http) faults.push_back(http.error());
  for (const std::string& fault : faults) report_error(exit_usage, is_formatted ? "warning: " + fault : fault);
  return is_formatted || faults.empty();
}

// Platforms run `format --ignore-formatted` before every start, with the options of their own Kafka, which can be newer
// than Hayward. That must not keep a node of a running cluster from starting.
FormatPlan choose_plan(const FormatOptions& options, const config::ServerConfig& config, bool is_formatted) {
  const DirectoryId id{Prng(random_seed()).uuid()};
  auto plan = try_step([&] { return plan_format(options.arguments, config, id); });
  if (plan) return std::move(*plan);
  if (!options.ignore_formatted) throw Stop(plan.error());
  FormatArguments arguments;
  std::string outcome;
  const auto latest = core::latest_metadata_version(config.node.unstable_feature_versions);
  if (is_formatted) {
    // The other options only decide what a new metadata directory contains.
    arguments.cluster_id = options.arguments.cluster_id;
    arguments.no_initial_controllers = true;
    outcome = "This has no effect, because the metadata directory is formatted already";
  } else if (options.may_lower_level && is_later_release(options.arguments.release_version, latest)) {
    // A new disk takes the level of its quorum. A new cluster can raise its level later, and newer brokers accept it.
    arguments = options.arguments;
    arguments.release_version = latest.name();
    outcome = "Using " + arguments.release_version + ", which matters only if this node begins a new cluster";
  } else {
    throw Stop(plan.error());
  }
  auto other = plan_format(arguments, config, id);
  report_error(exit_ok, fmt::format("warning: {}. {}", plan.error().what(), outcome));
  return other;
}

}  // namespace

int format(const FormatOptions& options, const std::expected<Properties, config::Faults>& properties) {
  const auto settings = check_settings(properties, config::Purpose::storage);
  std::error_code error;
  const bool is_formatted = std::filesystem::exists(settings.log.metadata_dir / log::meta_properties_name, error);
  const auto plan = choose_plan(options, settings, is_formatted);
  if (!accept_addresses(plan.wrong_hosts, settings, is_formatted)) return exit_usage;
  // This is usually an unset variable. But Kafka runs such clusters, and they need new nodes, too.
  if (plan.cluster_id.empty())
    report_error(exit_ok,
                 "warning: the cluster id is empty. Unless the other nodes have an empty id, too, delete what this "
                 "command writes, and format again with the right id; `hayward random-uuid` makes a new one");
  auto opened = ring::open_port({}, ring::Backend::epoll);
  if (!opened) throw Stop(exit_unavailable, opened.error().what);
  const auto work = log::format_directories(*opened->port, make_request(options, settings, plan), options.dry_run);
  if (!work) return report_error(work.error());
  if (!is_formatted) print_plan(plan);
  print_work(*work, options.dry_run);
  if (!is_formatted) print_needed_brokers(plan);
  return exit_ok;
}

void add_format_options(CLI::App& command, FormatArguments& arguments) {
  command.add_flag("-s,--standalone", arguments.standalone,
                   "start a new dynamic quorum with this node as its only voter");
  command.add_option(
      "-I,--initial-controllers", arguments.initial_controllers,
      "start a new dynamic quorum with these voters: id@host:port:directoryId,... (the same list on each)");
  command.add_flag("-N,--no-initial-controllers", arguments.no_initial_controllers,
                   "this node will join an existing dynamic quorum");
  command.add_option("-r,--release-version", arguments.release_version,
                     "use the metadata.version and features of this Kafka release, e.g. 4.2");
  command.add_option("-f,--feature", arguments.features, "name=level of one feature; may be repeated");
  command.add_option("-S,--add-scram", arguments.scram, "SCRAM-SHA-256=[name=alice,password=secret]; may be repeated");
}

void add_format(CLI::App& app) {
  auto* command =
      app.add_subcommand("format", "Prepare the log directories of a controller, like `kafka-storage format`");
  auto options = std::make_shared<FormatOptions>();
  auto config = std::make_shared<std::string>();
  auto& arguments = options->arguments;
  command->add_option("-c,--config", *config, "the controller's server.properties")->required();
  command
      ->add_option("-t,--cluster-id", arguments.cluster_id,
                   "the id of the cluster; `hayward random-uuid` makes a new one")
      ->required();
  add_format_options(*command, arguments);
  command->add_flag("-g,--ignore-formatted", options->ignore_formatted,
                    "format only the directories that are not formatted yet");
  command->add_flag("--dry-run", options->dry_run,
                    "check everything and print what would be written, but write nothing");
  on_run(*command, [options, config] { return format(*options, config::load_properties(*config, {})); });
}

}  // namespace hayward::tools
