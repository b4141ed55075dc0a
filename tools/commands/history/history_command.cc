// `hayward history`: what has changed in the metadata, with the old values and the commands that restore them.
#include "engine/host/ring/wall_clock.h"
#include "tools/commands/commands.h"
#include "tools/commands/history/report.h"
#include "tools/commands/history/times.h"
#include "tools/commands/history/undo/apply.h"
#include "tools/commands/log_source.h"
#include "tools/commands/steps.h"
#include "tools/lib/base/confirm.h"
#include "tools/lib/base/time_text.h"
#include "tools/server/process/printable.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {
namespace {

constexpr const char* history_footer =
    R"(It reads the metadata log of Hayward or of Java's controllers. Only --apply changes something. Secrets stay hidden.
A TIME is an age (90m, 2h, "3 days ago"), a date ("2026-03-01 14:30", "yesterday 14:00", 14:30), or ms since 1970. It is
local unless it ends with UTC, Z or an offset like +01:00.
A change must pass each filter. To choose several values of one filter, repeat its flag.
Exit codes: 0 the log was read, or the undo is done; 1 the undo or its script is not complete; 2 wrong arguments, not
confirmed, or a wrong clock makes offsets necessary; 3 the directory cannot be used; 4 no controller answers.)";

struct HistoryArguments {
  history::Question question;
  LogSource source;
  std::optional<std::string> since, until;
  bool net = false, undo = false, apply = false, yes = false, dry_run = false;
  std::optional<std::string> allow_everyone;
};

std::optional<std::int64_t> time_of(const char* flag, const std::optional<std::string>& text, std::int64_t now_ms) {
  if (!text) return std::nullopt;
  const auto time_ms = history::parse_time(*text, now_ms);
  if (!time_ms) {
    if (const auto zone = history::unknown_zone(); zone && history::parse_time(*text + " UTC", now_ms)) {
      throw Stop(
          exit_usage,
          R"({}: "{}" is a local time, but this system does not know the zone TZ={}. Correct TZ, install the package tzdata, or add an offset to the time, as in "14:30 +01:00")",
          flag, *text, *zone);
    }
    throw Stop(
        exit_usage,
        R"({}: expected a time like 2h, "yesterday 14:00" or "2026-03-01 14:30 UTC", found "{}". A date such as 03/01/2026 can be read in two ways, and so can a time without a zone near a change of the clocks. Offsets have {}-offset)",
        flag, *text, flag);
  }
  return time_ms;
}

void read_window(HistoryArguments& arguments) {
  auto& [since, until] = arguments.question.window;
  const std::int64_t now_ms = ring::system_wall_ms();
  since.time_ms = time_of("--since", arguments.since, now_ms);
  until.time_ms = time_of("--until", arguments.until, now_ms);
  // The list shows whole seconds, so one of its times at both ends means that second.
  if (since.time_ms && arguments.since == arguments.until) until.time_ms = *since.time_ms + 1000;
  if (history::may_lack_its_zone(arguments.since.value_or(""), now_ms) ||
      history::may_lack_its_zone(arguments.until.value_or(""), now_ms))
    arguments.question.warnings.emplace_back(
        "A time without a zone was read as local time. If it is from a list or a log in UTC, add UTC to it");
  // "Nothing has changed" would be a misleading answer to a slip in the time zone.
  if (since.time_ms > now_ms)
    throw Stop(exit_usage,
               "--since: expected a time in the past, found {}. It is now {}. Add \"yesterday\", a date or a zone",
               recovery::utc_text(since.time_ms.value_or(0)), recovery::utc_text(now_ms));
  if ((until.time_ms && since.time_ms >= until.time_ms) || (until.offset && since.offset >= until.offset))
    throw Stop(exit_usage,
               "expected a range that begins before its end, found an empty one. The end is not a part of the range");
  if (arguments.undo && !since.is_set())
    throw Stop(
        exit_usage,
        "--undo: expected --since or --since-offset, because the commands would otherwise undo all that the log has");
}

void check_names(const history::Question& question) {
  const auto is_empty = [](const std::string& name) { return name.empty(); };
  if (std::ranges::any_of(question.filter.topics, is_empty) ||
      std::ranges::any_of(question.filter.principals, is_empty))
    throw Stop(exit_usage, "expected the name of a topic or principal, found an empty one");
  for (const std::string& text : {question.tools.servers, question.tools.command_config})
    if (printable(text) != text)
      throw Stop(exit_usage, "expected an address or a file without control characters, found \"{}\"", text);
}

// With --apply, the old values can come from a directory, but the present ones always come from the quorum.
recovery::Copy read_logs(HistoryArguments& arguments) {
  LogSource& source = arguments.source;
  arguments.question.is_live = source.options.directory.empty();
  if (!arguments.apply || arguments.question.is_live) return source.read();
  recovery::Copy copy = source.read_directory();
  source.options.cluster_id = copy.cluster_id;
  source.options.older_records = {};
  source.read_quorum();
  return copy;
}

int run_history(HistoryArguments& arguments) {
  constexpr std::int64_t most_older_bytes = std::int64_t{2} << 30;  // two segments of the default size
  history::Question& question = arguments.question;
  read_window(arguments);
  check_names(question);
  question.view = arguments.undo ? history::View::undo : arguments.net ? history::View::net : history::View::changes;
  const history::Bound& since = question.window.since;
  arguments.source.options.older_records = {most_older_bytes, since.time_ms, since.offset};
  const recovery::Copy copy = read_logs(arguments);
  const std::int64_t now_ms = ring::system_wall_ms();
  question.clock_lead_ms = copy.time_ms > now_ms ? copy.time_ms - now_ms : 0;  // an old record proves nothing
  question.may_allow_everyone = arguments.allow_everyone != "false";
  std::optional<history::RunningQuorum> quorum;
  if (arguments.undo && arguments.source.temporary != nullptr) {
    auto& target = quorum.emplace(arguments.source.options, *arguments.source.temporary, copy.cluster_id);
    question.clock_lead_ms = target.clock_lead_ms();
    if (!arguments.allow_everyone) question.may_allow_everyone = target.may_allow_everyone();
    question.broker_defaults = [&target](const core::Image& present) { return target.broker_defaults(present); };
  }
  std::optional<history::Applying> applying;
  if (quorum && arguments.apply) {
    quorum->announce();
    const std::function<void()> confirm = [&] {
      if (!arguments.yes) recovery::confirm_plan(question.json);
    };
    question.applying = &applying.emplace(history::Applying{*quorum, arguments.dry_run ? nullptr : confirm});
  }
  static std::shared_ptr<void> memory;  // end_process() destroys no static object
  // The report puts an error into its own object of JSON.
  return run_until_stop([&] {
    memory = history::report(copy, question, stdout);
    return exit_ok;
  });
}

template <class T>
CLI::Option* add_optional(CLI::App& command, const std::string& flag, std::optional<T>& to, const std::string& help) {
  return command.add_option_function<T>(flag, [&to](const T& value) { to = value; }, help);
}

void add_window(CLI::App& command, HistoryArguments& arguments) {
  auto& [since, until] = arguments.question.window;
  const CLI::Range offsets(std::int64_t{0}, INT64_MAX);
  add_optional(command, "--since", arguments.since, "begin at this time; default: the start of the log")
      ->type_name("TIME");
  add_optional(command, "--until", arguments.until, "end before this time; default: the end of the log")
      ->type_name("TIME");
  add_optional(command, "--since-offset", since.offset, "begin at this offset")
      ->check(offsets.description(""))
      ->excludes("--since");
  add_optional(command, "--until-offset", until.offset, "end before this offset")
      ->check(offsets.description(""))
      ->excludes("--until");
}

void add_filter(CLI::App& command, history::Filter& filter) {
  const std::vector<std::string> kinds(history::kind_names.begin(), history::kind_names.end());
  command.add_option("--topic", filter.topics, "only this topic, with its configs and the ACLs that apply to it")
      ->delimiter(',');
  command.add_option("--principal", filter.principals,
                     "only the ACLs, quotas and passwords that apply to User:NAME or NAME");
  command
      .add_option("--broker", filter.brokers, "only this broker, with its replicas and the configs that apply to it")
      ->delimiter(',')
      ->check(CLI::Range(0, INT32_MAX).description(""));
  command.add_option("--kind", filter.kinds, "only changes of this kind")
      ->delimiter(',')
      ->transform(CLI::IsMember(kinds, CLI::ignore_case));
}

}  // namespace

void add_history(CLI::App& app) {
  auto* command = app.add_subcommand("history", "List what has changed, with the old values and how to restore them");
  command->footer(history_footer);
  auto arguments = std::make_shared<HistoryArguments>();
  history::Question& question = arguments->question;
  add_window(*command, *arguments);
  add_filter(*command, question.filter);
  command->add_flag("--net", arguments->net, "show only the difference between the two ends of the range");
  command
      ->add_flag("--undo", arguments->undo,
                 "print the commands of Kafka's tools that undo the changes of configs, ACLs and quotas")
      ->excludes("--net");
  command
      ->add_option("--undo-server", question.tools.servers,
                   "--bootstrap-server of those commands; default: $BOOTSTRAP, when they run")
      ->needs("--undo");
  command->add_option("--undo-config", question.tools.command_config, "--command-config of those commands")
      ->needs("--undo");
  command
      ->add_flag("--apply", arguments->apply,
                 "print no commands, but show the plan, ask, and send it to the controller")
      ->needs("--undo")
      ->excludes("--undo-server")
      ->excludes("--undo-config");
  command->add_flag("--yes", arguments->yes, "do not ask")->needs("--apply");
  command->add_flag("--dry-run", arguments->dry_run, "show and validate the plan, but change nothing")
      ->needs("--apply");
  command
      ->add_flag("--accept-data-loss", question.accepts_data_loss,
                 "also restore the configs that can delete records, such as a shorter retention")
      ->needs("--undo");
  add_optional(*command, "--allow-everyone", arguments->allow_everyone,
               "the value of allow.everyone.if.no.acl.found on the nodes;\n"
               "default: the controller's, or true with --from alone")
      ->transform(CLI::IsMember({"true", "false"}, CLI::ignore_case))
      ->needs("--undo");
  arguments->source.add_flags(*command);
  command->add_flag("--json", question.json, "print one JSON object instead of text");
  on_run(*command, [arguments] { return run_history(*arguments); });
}

}  // namespace hayward::tools
