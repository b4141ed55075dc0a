// See report.h.
#include "tools/commands/history/report.h"

#include <cerrno>
#include <cstring>

#include "engine/base/counted.h"
#include "tools/commands/history/change_json.h"
#include "tools/commands/history/difference.h"
#include "tools/commands/history/undo/shell.h"
#include "tools/commands/history/undo/undo.h"
#include "tools/commands/history/words.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/time_text.h"
#include "tools/server/process/hidden_texts.h"

namespace hayward::tools::history {
namespace {

using Lines = std::vector<std::string>;

constexpr std::size_t bytes_of_a_write = 64 << 10;

std::string place_text(Stamp at) {
  return fmt::format("{} at offset {}", recovery::utc_text(at.time_ms), at.offset.value);
}

std::string bound_text(const Bound& bound) {
  return bound.time_ms ? recovery::utc_text(*bound.time_ms) : fmt::format("offset {}", bound.offset.value_or(0));
}

std::string window_text(const Window& window) {
  if (!window.since.is_set() && !window.until.is_set()) return "in the log";
  if (!window.since.is_set()) return "before " + bound_text(window.until);
  return "since " + bound_text(window.since) + (window.until.is_set() ? " and before " + bound_text(window.until) : "");
}

std::string reach_text(const Question& question, const Reach& reach) {
  const bool may_have_more = reach.covers(question.window.since);
  const char* how = reach.has_whole_log ? "to its start," : may_have_more ? "at least to" : "to";
  return fmt::format("The log reaches back {} {}, and ends {}", how,
                     place_text({std::min(reach.start.offset, reach.end.offset), reach.start.time_ms}),
                     place_text(reach.end));
}

Lines warnings_of(const Question& question, const Reach& reach) {
  const Window& window = question.window;
  Lines lines = question.warnings;
  if ((window.since.is_set() || (window.until.is_set() && !reach.first)) && !reach.covers(window.since))
    lines.push_back("The log does not reach back far enough. Changes before " + place_text(reach.start) +
                    " are missing" +
                    (question.is_live ? ". The directory of a controller or broker may have more, see --from" : ""));
  if ((!question.is_live || window.since.offset) && window.since.is_set() && !window.since.is_reached(reach.end))
    lines.push_back("This copy of the log ends before " + bound_text(window.since));
  if (reach.clock_fell_at != no_offset) {
    lines.push_back(fmt::format(
        "The time in the log goes backward at offset {}, so the chosen range may be wrong. Use --since-offset and "
        "--until-offset",
        reach.clock_fell_at.value));
  }
  if (reach.unknown_configs > 0)
    lines.push_back(counted(reach.unknown_configs, "change of a config is", "changes of configs are") +
                    " left out, because this release does not know the key");
  if (!question.is_live && question.view == View::undo && question.applying == nullptr)
    lines.emplace_back("The commands assume that nothing has changed since the end of this copy of the log");
  return lines;
}

// An age such as 1h means another range later, and an open end would include the repairs of others.
std::string same_range(const Window& window, const Reach& reach) {
  const Bound& since = window.since;
  const std::string start = since.time_ms ? fmt::format("--since {:013}", std::max<std::int64_t>(*since.time_ms, 0))
                                          : fmt::format("--since-offset {}", since.offset.value_or(0));
  const std::int64_t end = reach.last ? reach.last->offset.value + 1 : reach.start.offset.value;
  return reach.last || !window.until.is_set() ? fmt::format("{} --until-offset {}", start, end)
                                              : start + " and the same end";
}

class Report {
 public:
  Report(recovery::Copy copy, const Question& question, std::FILE* out)
      : copy_(std::move(copy)), question_(question), out_(out) {}

  void run() {
    if (question_.json) json_.begin_object().key("cluster_id").value(copy_.cluster_id);
    if (question_.view == View::undo) return run_undo();
    const Sink sink = [this](const Change& change) { add(change); };
    if (question_.view == View::net) listener_ = std::make_unique<Difference>(sink);
    else listener_ = std::make_unique<Listing>(sink);
    if (question_.json) json_.key("changes").begin_array();
    in_changes_ = true;
    const Reach reach = walk(*listener_);
    in_changes_ = false;
    if (question_.json) {
      json_.end_array();
      add_reach(reach, warnings(reach));
      return end_json();
    }
    const char* noun = question_.view == View::net ? "net change" : "change";
    text_ += fmt::format("{}{} {}{}.\n", count_ > 0 ? "\n" : "", counted(count_, noun), window_text(question_.window),
                         question_.filter.is_set() ? ", with this filter" : "");
    text_ += reach_text(question_, reach) + ".\n";
    text_ += "The log does not name the caller. The controller's audit line does.\n";
    for (const std::string& line : warnings(reach)) text_ += "WARNING: " + line + ".\n";
  }

  void fail(const std::string& error) {
    if (!question_.json) return;
    if (in_changes_) json_.end_array();
    json_.key("done").value(false).key("error").value(without_secrets(error));
    end_json();
  }

  void flush() {
    const auto write = [&](const std::string& text) {
      return std::fwrite(text.data(), 1, text.size(), out_) == text.size();
    };
    if (!write(json_.take()) || !write(text_) || std::fflush(out_) != 0)
      throw recovery::Stop(exit_failed, std::string("cannot write the output: ") + std::strerror(errno));
    text_.clear();
  }

 private:
  Reach walk(Listener& listener) {
    Walk walk(copy_, question_.window, listener);
    metadata_ = std::make_unique<recovery::Metadata>(copy_, recovery::Metadata::Observer(), walk.preview());
    return walk.finish(*metadata_);
  }

  // A slip in a name must not look like a topic that has not changed.
  Lines warnings(const Reach& reach) const {
    Lines lines = warnings_of(question_, reach);
    for (const std::string& topic : question_.filter.topics) {
      if (metadata_->image.topics().find(topic) == nullptr)
        lines.push_back("No topic has the name " + as_word(topic) + " at the end of the log");
    }
    return lines;
  }

  void add(const Change& change) {
    if (!question_.filter.passes(change)) return;
    ++count_;
    if (question_.json) {
      add_change(json_, change);
    } else {
      if (change.at.offset != no_offset) add_place(change.at);
      text_.append(change_text(change)).append("\n");
    }
    write_if_full();
  }

  void write_if_full() {
    if (json_.text().size() + text_.size() > bytes_of_a_write) flush();
  }

  void add_place(Stamp at) {
    if (at.time_ms / 1000 != second_ || time_text_.empty()) time_text_ = recovery::utc_text(at.time_ms);
    second_ = at.time_ms / 1000;
    text_.append(time_text_).append("  offset ").append(std::to_string(at.offset.value)).append("  ");
  }

  void add_lines(std::string_view key, const Lines& lines) {
    json_.key(key).begin_array();
    for (const std::string& line : lines) {
      json_.value(line);
      write_if_full();
    }
    json_.end_array();
  }

  void add_stamp(std::string_view key, const std::optional<Stamp>& at) {
    json_.key(key);
    if (!at) json_.null();
    else json_.begin_object().key("offset").value(at->offset.value).key("time_ms").value(at->time_ms).end_object();
  }

  void add_reach(const Reach& reach, const Lines& lines) {
    add_stamp("log_start", reach.start);
    add_stamp("log_end", reach.end);
    add_stamp("first", reach.first);
    add_stamp("last", reach.last);
    json_.key("complete").value(reach.covers(question_.window.since));
    add_lines("warnings", lines);
  }

  void end_json() {
    json_.end_object();
    text_ += '\n';
  }

  void comment(const std::string& line) {
    text_ += comment_line(line) + "\n";
    write_if_full();
  }

  void say(std::string_view label, const Lines& lines) {
    if (question_.json) return;
    for (const std::string& line : lines) {
      text_.append(label).append(line).append(".\n");
      write_if_full();
    }
  }

  std::string scope_text() const {
    return fmt::format("the changes of configs, ACLs and quotas in cluster {} {}{}", as_word(copy_.cluster_id),
                       window_text(question_.window), question_.filter.is_set() ? ", with this filter" : "");
  }

  Lines warnings(const Reach& reach, UndoPlan& plan) const {
    Lines lines = warnings(reach);
    if (question_.relies_on_controller && plan.depends_on_allow_everyone(metadata_->image))
      lines.emplace_back(
          "On the controller, allow.everyone.if.no.acl.found is false, and the order relies on that. If a broker sets "
          "it, add --allow-everyone true");
    std::ranges::move(plan.warnings(metadata_->image), std::back_inserter(lines));
    return lines;
  }

  void run_undo() {
    const bool reads_the_present = question_.applying != nullptr && !question_.is_live;
    listener_ = std::make_unique<Undo>(question_.filter, reads_the_present || question_.window.until.is_set());
    Undo& undo = static_cast<Undo&>(*listener_);
    const Reach reach = walk(undo);
    if (reads_the_present) metadata_ = question_.applying->target.read();
    UndoPlan plan = undo.plan(*metadata_);
    if (question_.applying != nullptr) apply(reach, plan);
    else print_script(reach, plan);
  }

  void print_script(const Reach& reach, UndoPlan& plan) {
    const Lines commands = commands_for(metadata_->image, plan.items, question_.may_allow_everyone, question_.tools);
    if (question_.json) {
      add_lines("commands", commands);
      add_lines("not_undone", plan.not_undone());
      add_reach(reach, warnings(reach, plan));
      return end_json();
    }
    comment(fmt::format("{} {}.", counted(commands.size(), "command undoes", "commands undo"), scope_text()));
    comment(reach_text(question_, reach) + ".");
    if (!commands.empty()) {
      comment(fmt::format("Nothing was run. Read the commands, {}and run them with sh -e, which stops at an error.",
                          question_.tools.servers.empty() ? "export BOOTSTRAP=host:port of a broker, " : ""));
      comment("Each command starts a JVM. With --apply, hayward sends the changes itself, which is much faster.");
    }
    for (const std::string& line : warnings(reach, plan)) comment("WARNING: " + line + ".");
    for (const std::string& line : commands) {
      text_.append(line).append("\n");
      write_if_full();
    }
    for (const std::string& line : plan.not_undone()) comment("NOT UNDONE: " + line + ".");
    if (plan.count(Restoration::State::held_back) > 0)
      text_ += "echo 'The undo is not complete. Read the comments at the end of this script.' >&2; false\n";
  }

  void print_plan(const Reach& reach, UndoPlan& plan, const Group& ordered) {
    if (question_.json) json_.key("plan").begin_array();
    for (const Restoration* each : ordered) {
      const Change change{{}, each->item, read(*metadata_, each->item), each->value};
      if (question_.json) add_change(json_, change);
      else if (!std::holds_alternative<core::Acl>(each->item)) text_ += change_text(change) + "\n";
      else text_ += (exists(each->value) ? "add the " : "remove the ") + item_text(each->item) + "\n";
      write_if_full();
    }
    if (question_.json) {
      json_.end_array();
      return add_reach(reach, warnings(reach, plan));
    }
    say("NOT UNDONE: ", plan.not_undone());
    say("\n", {fmt::format("This plan restores {}, to undo {}", counted(ordered.size(), "item"), scope_text())});
    say("", {reach_text(question_, reach)});
    say("WARNING: ", warnings(reach, plan));
  }

  void print_result(const UndoPlan& plan, const std::vector<bool>& was_planned) {
    const std::int64_t restored = plan.count(Restoration::State::done);
    if (question_.json) {
      json_.key("restored").value(restored);
      return add_lines("not_undone", plan.not_undone());
    }
    for (std::size_t i = 0; i < was_planned.size(); ++i)
      if (was_planned[i] && plan.items[i].stays()) say("NOT UNDONE: ", {refusal_text(plan.items[i])});
    say("", {question_.applying->confirm ? counted(restored, "item was", "items were") + " restored"
                                         : "This was a dry run. Nothing was changed"});
  }

  void apply(const Reach& reach, UndoPlan& plan) {
    const auto& [target, confirm] = *question_.applying;
    Apply steps(plan, *metadata_, question_.may_allow_everyone, target);
    print_plan(reach, plan, steps.validate());
    flush();
    std::vector<bool> was_planned(plan.items.size());
    for (std::size_t i = 0; i < was_planned.size(); ++i) was_planned[i] = plan.items[i].is_wanted();
    const bool has_work = confirm && plan.count(Restoration::State::wanted) > 0;
    const std::string advice = "repeat the command with " + same_range(question_.window, reach) + " as its range";
    if (has_work) confirm();
    try {
      if (has_work) steps.carry_out();
    } catch (const recovery::Stop& stop) {
      print_result(plan, was_planned);
      throw recovery::Stop(stop.exit_code,
                           fmt::format("{}. A request without an answer may still take effect. To finish the undo, {}",
                                       stop.what(), advice));
    }
    print_result(plan, was_planned);
    if (!steps.is_complete())
      throw recovery::Stop(exit_failed, "some items are not undone. Remove the causes that are named, and " + advice);
    if (!reach.covers(question_.window.since))
      throw recovery::Stop(exit_failed,
                           "the log lacks the start of the range. If the directory of another controller or a broker "
                           "has it, add --from, and " +
                               advice);
    if (!question_.json) return;
    json_.key("done").value(confirm != nullptr);
    end_json();
  }

  recovery::Copy copy_;
  const Question& question_;
  std::FILE* out_;
  std::unique_ptr<recovery::Metadata> metadata_;
  std::unique_ptr<Listener> listener_;
  Json json_;
  std::string text_;  // it is not written yet
  bool in_changes_ = false;
  std::size_t count_ = 0;
  std::int64_t second_ = 0;
  std::string time_text_;  // of `second_`
};

}  // namespace

std::shared_ptr<void> report(const recovery::Copy& copy, const Question& question, std::FILE* out) {
  recovery::hide_progress();  // its lines would appear between the changes
  const auto report = std::make_shared<Report>(recovery::from_the_start(copy), question, out);
  try {
    report->run();
  } catch (const recovery::Stop& stop) {
    report->fail(stop.what());
    report->flush();
    throw;
  }
  report->flush();
  return report;
}

}  // namespace hayward::tools::history
