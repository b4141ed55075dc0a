// `hayward check`: says whether this node can switch from Java's controller to Hayward, and what would differ.
#include "engine/base/json.h"
#include "tools/commands/check/check.h"
#include "tools/commands/commands.h"
#include "tools/commands/container_directory.h"
#include "tools/commands/steps.h"
#include "tools/lib/client/controller_access.h"
#include "tools/server/config/misplaced_secrets.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr const char* check_footer =
    "Run it as the user and with the environment variables of the controller, which may keep running.\n"
    "The exit code is that of the first problem: 0 none; 1 the quorum cannot spare this node now; 2 settings or keys;\n"
    "3 the log directory; 4 a port is taken, a limit is too low, or a voter does not answer or refuses the login.";

struct CheckArguments {
  std::vector<std::string> overrides;
  check::Options options;
  bool json = false;
};

// The values of overrides are left out, because they can be passwords.
std::string command_after_check(const CheckArguments& arguments, const check::Findings& findings) {
  if (arguments.options.container) return "hayward container";
  std::string command = findings.java_home.empty()
                            ? "hayward run -c "
                            : "JAVA_HOME=" + as_shell_word(findings.java_home) + " " +
                                  (arguments.options.kafka.empty() ? "KAFKA" : as_shell_word(arguments.options.kafka)) +
                                  "/bin/kafka-server-start.sh ";
  command += as_shell_word(arguments.options.config);
  for (const std::string& setting : arguments.overrides)
    command += " --override " + as_shell_word(config::shown_override(setting) + "=...");
  return command;
}

const char* result_of(const check::Finding& finding) {
  if (finding.result == check::Finding::Result::ok) return "ok";
  return finding.result == check::Finding::Result::note ? "note" : "problem";
}

void print_findings(const check::Findings& findings, const std::string& next) {
  for (const check::Finding& finding : findings.all)
    terminal::print("{:<8} {:<12} {}\n", result_of(finding), finding.subject, finding.text);
  if (std::ranges::count(findings.all, "volume", &check::Finding::subject) > 0)
    terminal::print("\nIf the switch replaces a container or pod, move the data to a volume first, or it is lost.\n");
  if (findings.exit_code != exit_ok) terminal::print("\nDo not switch yet. Correct the problems, and check again.\n");
  else
    terminal::print(
        "\nThis node can switch between Java and Hayward. To run Hayward, stop the node, and start it for example "
        "by:\n  {}\n",
        next);
}

void print_findings_as_json(const check::Findings& findings, const std::string& next) {
  Json json;
  json.begin_object().key("can_switch").value(findings.exit_code == exit_ok).key("findings").begin_array();
  for (const check::Finding& finding : findings.all) {
    json.begin_object().key("result").value(result_of(finding)).key("subject").value(finding.subject);
    json.key("text").value(finding.text).end_object();
  }
  json.end_array();
  if (findings.exit_code == exit_ok) json.key("next_command").value(next);
  std::puts(json.end_object().text().c_str());
}

int run_check(const CheckArguments& arguments) {
  const bool container = arguments.options.container;
  if (container == !arguments.options.config.empty())
    throw Stop(exit_usage, "expected either --config FILE or --container");
  auto properties =
      container ? read_container_settings() : config::load_properties(arguments.options.config, arguments.overrides);
  check::Findings findings;
  if (properties && container) {
    std::vector<std::string> notes;
    if (const auto chosen = choose_container_directory(*properties, notes); !chosen)
      findings.problem(exit_refused, "directory", chosen.error());
    for (const std::string& note : notes) findings.note("directory", note);
  }
  check::check_node(std::move(properties), arguments.options, findings);
  for (check::Finding& finding : findings.all) finding.text = without_secrets(finding.text);
  if (arguments.json) print_findings_as_json(findings, command_after_check(arguments, findings));
  else print_findings(findings, command_after_check(arguments, findings));
  return findings.exit_code;
}

}  // namespace

void add_check(CLI::App& app) {
  auto* command = app.add_subcommand("check", "Say whether this node can switch to Hayward; changes nothing");
  command->footer(check_footer);
  auto arguments = std::make_shared<CheckArguments>();
  auto* file = command->add_option("-c,--config", arguments->options.config, "the controller's server.properties");
  command->add_option("--override", arguments->overrides, "key=value, replaces a setting of the file; may be repeated")
      ->needs(file);
  command->add_flag("--container", arguments->options.container, "use the settings of `hayward container`");
  command->add_option("--user", arguments->options.user,
                      "as root: check with the rights of this user; by default, that of the running controller, or "
                      "else the log's owner");
  command
      ->add_option("--kafka", arguments->options.kafka,
                   "for a combined node or JMX: the folder of the Kafka to try; by default, that of the running node")
      ->check(CLI::ExistingDirectory);
  command->add_flag("--skip-voters", arguments->options.skip_voters,
                    "do not connect to other controllers or to brokers");
  command
      ->add_option("--timeout-ms", arguments->options.timeout_ms,
                   "how long to wait for each voter, for a leader, and for all brokers")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_flag("--json", arguments->json, "print the findings as JSON");
  on_run(*command, [arguments] { return run_check(*arguments); });
}

}  // namespace hayward::tools
