// The program `hayward`: finds the command on the command line, runs it and returns its exit code.
// Owner: tools. Runs on the main thread.
#include <fcntl.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "engine/base/secret_parts.h"
#include "engine/host/shard/signal_stack.h"
#include "tools/commands/arguments.h"
#include "tools/commands/commands.h"
#include "tools/commands/decimal_numbers.h"
#include "tools/commands/jvm_child/jvm_child.h"
#include "tools/commands/kafka_names.h"
#include "tools/commands/plain_help.h"
#include "tools/commands/steps.h"
#include "tools/server/launcher/archive.h"
#include "tools/server/launcher/java_command.h"
#include "tools/server/launcher/metrics_port.h"
#include "tools/server/process/crash_report.h"
#include "tools/server/process/end_process.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/report_error.h"
#include "tools/server/security/key_store/fips_mode.h"

namespace {

constexpr const char* description =
    "Hayward, a drop-in replacement for Apache Kafka's KRaft controller.\n"
    "\n"
    "Look at a cluster, Hayward or Java:  hayward status --controller 127.0.0.1:9093\n"
    "What has changed, and from what?     hayward history --since 1h\n"
    "Can a Java controller switch?        hayward check -c server.properties\n"
    "Retire a broker:                     hayward replicas drain 7 --bootstrap-server 127.0.0.1:9092\n"
    "Start a new cluster:                 hayward format -t $(hayward random-uuid) -c server.properties --standalone\n"
    "                                     hayward run -c server.properties\n";
constexpr const char* about_addresses =
    "status, quorum, explain, history, backup and load find the controllers by --controller HOST:PORT,... or\n"
    "$HAYWARD_CONTROLLER (default: 127.0.0.1:9093), and the settings for TLS and SASL by --command-config FILE or\n"
    "$HAYWARD_COMMAND_CONFIG. Addresses in that file replace the default.\n\n";
constexpr const char* footer =
    "Exit codes: 0 success; 1 the command started and failed; 2 wrong arguments or configuration, nothing was done;\n"
    "            3 the log directory cannot be used (not formatted, already formatted, locked, damaged), nothing was\n"
    "            changed; 4 the port is in use, io_uring is not available, or no controller answers.\n"
    "`hayward help COMMAND` explains each command.";

using namespace hayward::tools;

int run_hayward(const std::vector<std::string>& given) {
  CLI::App app(description, "hayward");
  use_plain_help(app);
  app.footer(footer);
  app.set_version_flag("--version", HAYWARD_VERSION);
  app.require_subcommand(1);
  add_status(app);
  add_watch(app);
  add_quorum(app);
  add_explain(app);
  add_history(app);
  add_replicas(app);
  add_check(app);
  add_format(app);
  add_run(app);
  add_container(app);
  add_backup(app);
  add_recover(app);
  add_list_replicas(app);
  add_pack(app);
  add_pause(app);
  add_inspect(app);
  add_info(app);
  add_load(app);
  add_random_uuid(app);
  add_version(app);
  add_help(app);
  read_numbers_as_decimal(app);
  app.footer(std::string(about_addresses) + footer);  // only now, because a new command inherits the footer
  if (given.empty()) {
    std::fputs(app.help().c_str(), stderr);
    return exit_usage;
  }
  if (!given[0].starts_with('-') && find_command(app, given[0]) == nullptr) {
    return report_error(exit_usage, "expected a command (`hayward help` lists them), found \"" +
                                        hayward::shown_value("", given[0]) + "\"");
  }
  try {
    std::vector<std::string> arguments = read_arguments(app, given);
    std::ranges::reverse(arguments);  // CLI11 expects the last argument first
    app.parse(std::move(arguments));
  } catch (const CLI::RuntimeError& failed) {  // see on_run()
    return failed.get_exit_code();
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? exit_ok : exit_usage;
  }
  return exit_ok;
}

// As in Kafka, every error has exit code 1.
int run_as_java(const std::string& called, const std::vector<std::string>& arguments) {
  auto command = launcher::take_java_command(arguments);
  if (!command) return launcher::become_real_java(arguments);
  if (command->needs_jvm) return launcher::become_jvm_of_node(called, *command, arguments);
  launcher::find_files_for_archive();
  hayward::key_store::fips_mode();
  if (command->is_server) launcher::keep_metrics_port(command->settings);
  const int code = run_until_stop(
      [&] { return command->is_server ? run(command->settings, false) : run_hayward(command->arguments); });
  return code == exit_ok ? exit_ok : exit_failed;
}

}  // namespace

int main(int argc, char** argv) {
  // If the caller has closed a standard stream, the next socket or file would take its number, and receive our text.
  for (int stream = 0; stream < 3; ++stream) {
    if (::fcntl(stream, F_GETFD) < 0 && ::open("/dev/null", O_RDWR) < 0) break;
  }
  const hayward::shard::SignalStack signal_stack;
  report_crashes();
  const std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  const std::string called = argc > 0 ? argv[0] : "hayward";
  if (called == "java" || called.ends_with("/java"))
    end_process(run_as_java(called, launcher::keep_piped_settings(arguments)));
  launcher::find_files_for_archive();
  if (arguments.size() == 2 && arguments[0] == jvm_child_flag)
    end_process(run_until_stop([&] { return run_as_jvm_child(arguments[1]); }));
  if (arguments.size() == 2 && arguments[0] == before_java_flag)
    end_process(run_until_stop([&] { return check_before_java(arguments[1]); }));
  hayward::key_store::fips_mode();
  const auto exit_code = run_as_kafka_command(called, arguments, run_hayward);
  end_process(exit_code ? *exit_code : run_hayward(arguments));
}
