// `hayward explain`: the state and the history of a topic, a partition or a broker.
#include <cstdlib>

#include "engine/base/counted.h"
#include "engine/base/json.h"
#include "tools/commands/commands.h"
#include "tools/commands/history/change_json.h"
#include "tools/commands/history/explain/explain.h"
#include "tools/commands/history/words.h"
#include "tools/commands/log_source.h"
#include "tools/commands/steps.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/time_text.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

struct ExplainArguments {
  explain::Question question;
  LogSource source;
  bool json = false;
};

void print_answer(const recovery::Copy& copy, const explain::Answer& answer) {
  terminal::print("At offset {}, {}:\n", copy.end.value - 1, recovery::utc_text(copy.time_ms));
  for (const auto& finding : answer.findings) {
    terminal::print("  {}: {}\n", finding.subject, finding.state);
    for (const auto& line : finding.advice) terminal::print("    {}\n", line);
  }
  terminal::print("History{}:\n", answer.history_start > Offset{0} ? fmt::format(", from the snapshot at offset {} on",
                                                                                 answer.history_start.value - 1)
                                                                   : "");
  if (answer.omitted > 0) terminal::print("  ({}; --history shows more)\n", counted(answer.omitted, "earlier event"));
  for (const auto& event : answer.events)
    terminal::print("  {}  offset {}  {}: {}\n", recovery::utc_text(event.time_ms), event.offset.value, event.subject,
                    event.state);
  if (answer.config_changes.empty()) return;
  terminal::print("Configs of the topic:\n");
  if (answer.omitted_config_changes > 0)
    terminal::print("  ({}; --history shows more)\n", counted(answer.omitted_config_changes, "earlier change"));
  for (const auto& change : answer.config_changes)
    terminal::print("  {}  offset {}  {}\n", recovery::utc_text(change.at.time_ms), change.at.offset.value,
                    history::change_text(change));
}

void add_min_isr(const core::MinIsr& minimum, const IsrRemedy& remedy, Json& json) {
  json.key("min_isr").begin_object().key("needed").value(minimum.needed).key("assumed").value(minimum.is_assumed);
  json.key("below").value(minimum.level == core::IsrLevel::below_minimum);
  json.key("at").value(minimum.level == core::IsrLevel::at_minimum).key("start").array(remedy.start);
  json.key("how_many").value(remedy.how_many).end_object();
}

std::string answer_json(const recovery::Copy& copy, const explain::Answer& answer) {
  Json json;
  json.begin_object().key("end_offset").value(copy.end.value).key("time_ms").value(copy.time_ms);
  json.key("findings").begin_array();
  for (const auto& finding : answer.findings) {
    json.begin_object().key("subject").value(finding.subject).key("state").value(finding.state);
    json.key("offline").value(finding.offline).key("start").array(finding.remedy.start);
    json.key("needs_all").value(finding.remedy.needs_all).key("enough_if_clean").array(finding.remedy.enough_if_clean);
    json.key("advice").array(finding.advice);
    if (finding.min_isr) add_min_isr(*finding.min_isr, finding.isr_remedy, json);
    json.end_object();
  }
  json.end_array().key("history_start").value(answer.history_start.value).key("omitted").value(answer.omitted);
  json.key("history").begin_array();
  for (const auto& event : answer.events) {
    json.begin_object().key("offset").value(event.offset.value).key("time_ms").value(event.time_ms);
    json.key("subject").value(event.subject).key("state").value(event.state).end_object();
  }
  json.end_array().key("omitted_config_changes").value(answer.omitted_config_changes);
  json.key("config_changes").begin_array();
  for (const auto& change : answer.config_changes) history::add_change(json, change);
  return json.end_array().end_object().take();
}

int run_explain(ExplainArguments& arguments) {
  if (arguments.question.topic.empty() == (arguments.question.broker == no_node))
    throw Stop(exit_usage, "expected either TOPIC[-PARTITION] or --broker ID");
  constexpr std::int64_t most_older_bytes = 256 << 20;
  if (arguments.question.most_events > 0) arguments.source.options.older_records = {most_older_bytes};
  const auto copy = arguments.source.read();
  const auto answer = explain::answer(copy, arguments.question);
  arguments.source.temporary.reset();  // a closed pipe can end the process while it prints
  if (arguments.json) std::puts(answer_json(copy, answer).c_str());
  else print_answer(copy, answer);
  return exit_ok;
}

}  // namespace

void add_explain(CLI::App& app) {
  auto* command = app.add_subcommand(
      "explain", "Say why a partition is offline or stops clients, and show the history of a topic or broker");
  auto arguments = std::make_shared<ExplainArguments>();
  command->add_option("topic", arguments->question.topic, "TOPIC or TOPIC-PARTITION");
  command->add_option("--broker", arguments->question.broker.value, "the id of a broker")
      ->check(CLI::Range(0, INT32_MAX));
  arguments->source.add_flags(*command);
  command->add_option("--history", arguments->question.most_events, "how many events to show")
      ->check(CLI::Range(0, INT32_MAX))
      ->capture_default_str();
  command->add_flag("--json", arguments->json, "print one JSON object instead of text");
  on_run(*command, [arguments] { return run_explain(*arguments); });
}

}  // namespace hayward::tools
