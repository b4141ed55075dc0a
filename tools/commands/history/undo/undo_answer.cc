// The view --undo: prints the script, or else shows the plan, asks, carries it out, and tells the result.
#include "engine/base/counted.h"
#include "tools/commands/history/answer.h"
#include "tools/commands/history/undo/shell.h"
#include "tools/commands/history/undo/undo.h"
#include "tools/commands/history/words.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::history {
namespace {

// An age such as 1h means another range later, and an open end would include the repairs of others.
std::string same_range(const Window& window, const Reach& reach) {
  const Bound& since = window.since;
  const std::string start = since.time_ms ? fmt::format("--since {:013}", std::max<std::int64_t>(*since.time_ms, 0))
                                          : fmt::format("--since-offset {}", since.offset.value_or(0));
  const std::int64_t end = reach.last ? reach.last->offset.value + 1 : reach.start.offset.value;
  return reach.last || !window.until.is_set() ? fmt::format("{} --until-offset {}", start, end)
                                              : start + " and the same end";
}

// `repeat` says how to repeat the command.
void stop_if_harmful(const UndoPlan& plan, const std::string& repeat) {
  const std::int64_t harmful = plan.count(Restoration::State::harmful);
  if (harmful == 0) return;
  throw Stop(exit_failed,
             "{} not undone, because brokers could then delete records. If they may "
             "do so, {}, and add --accept-data-loss",
             counted(harmful, "item is", "items are"), repeat);
}

class UndoAnswer final : public Answer {
 public:
  using Answer::Answer;

  void run() override {
    const bool reads_the_present = question_.applying != nullptr && !question_.is_live;
    Undo& undo = undo_.emplace(question_.filter, reads_the_present || question_.window.until.is_set());
    const Reach reach = walk(undo);
    if (const auto doubt = doubt_about_times(question_, reach)) throw Stop(exit_usage, "the " + *doubt);
    if (reads_the_present) metadata_ = question_.applying->target.read();
    UndoPlan plan = undo.plan(*metadata_);
    plan.loss.accepts_data_loss = question_.accepts_data_loss;
    if (!question_.accepts_data_loss && needs_broker_defaults(metadata_->image, plan.items))
      plan.loss.defaults = question_.broker_defaults(metadata_->image);
    if (question_.applying != nullptr) apply(reach, plan);
    else print_script(reach, plan);
  }

 private:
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
    Lines lines = Answer::warnings(reach);
    std::ranges::move(plan.warnings(metadata_->image), std::back_inserter(lines));
    return lines;
  }

  std::string how_to_repeat(const Reach& reach) const {
    return "repeat the command with " + same_range(question_.window, reach) + " as its range";
  }

  void print_script(const Reach& reach, UndoPlan& plan) {
    const Script commands(metadata_->image, plan, question_.may_allow_everyone, question_.tools);
    if (question_.json) {
      add_lines("commands", std::bind_front(&Script::tell, &commands));
      add_lines("not_undone", std::bind_front(&UndoPlan::tell_not_undone, &plan));
      add_reach(reach, warnings(reach, plan));
      stop_if_script_is_partial(reach, plan);
      return end_json();
    }
    comment(fmt::format("{} {}.", counted(commands.size(), "command undoes", "commands undo"), scope_text()));
    comment(reach_text(question_, reach) + ".");
    if (commands.size() > 0) {
      comment(fmt::format("Nothing was run. Read the commands, {}and run them with sh -e, which stops at an error.",
                          question_.tools.servers.empty() ? "export BOOTSTRAP=host:port of a broker, " : ""));
      comment("Each command starts a JVM. With --apply, hayward sends the changes itself, which is much faster.");
    }
    for (const std::string& line : warnings(reach, plan)) comment("WARNING: " + line + ".");
    commands.tell([this](const std::string& line) {
      text_.append(line).append("\n");
      write_if_full();
    });
    plan.tell_not_undone([this](const std::string& line) { comment("NOT UNDONE: " + line + "."); });
    if (plan.count(Restoration::State::held_back) + plan.count(Restoration::State::harmful) > 0)
      text_ += "echo 'The undo is not complete. Read the comments at the end of this script.' >&2; false\n";
    stop_if_script_is_partial(reach, plan);
  }

  void stop_if_script_is_partial(const Reach& reach, const UndoPlan& plan) const {
    stop_if_harmful(plan, how_to_repeat(reach));
    if (plan.count(Restoration::State::held_back) > 0)
      throw Stop(exit_failed, "the commands do not undo all items. Remove the causes that are named, or use --apply");
    stop_if_start_is_missing(reach);
  }

  void stop_if_start_is_missing(const Reach& reach) const {
    if (reach.covers(question_.window.since)) return;
    throw Stop(exit_failed,
               "the log lacks the start of the range. If the directory of another controller or a broker "
               "has it, add --from, and " +
                   how_to_repeat(reach));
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
    plan.tell_not_undone([this](const std::string& line) { say("NOT UNDONE: ", {line}); });
    say("\n", {fmt::format("This plan restores {}, to undo {}", counted(ordered.size(), "item"), scope_text())});
    say("", {reach_text(question_, reach)});
    say("WARNING: ", warnings(reach, plan));
  }

  void print_result(const UndoPlan& plan, const std::vector<bool>& was_planned) {
    const std::int64_t restored = plan.count(Restoration::State::done);
    if (question_.json) {
      json_.key("restored").value(restored);
      return add_lines("not_undone", std::bind_front(&UndoPlan::tell_not_undone, &plan));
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
    const std::string advice = how_to_repeat(reach);
    if (has_work) confirm();
    try {
      if (has_work) steps.carry_out();
    } catch (const Stop& stop) {
      print_result(plan, was_planned);
      throw Stop(stop.exit_code, "{}. A request without an answer may still take effect. To finish the undo, {}",
                 stop.what(), advice);
    }
    print_result(plan, was_planned);
    if (!steps.is_complete())
      throw Stop(exit_failed, "some items are not undone. Remove the causes that are named, and " + advice);
    stop_if_start_is_missing(reach);
    stop_if_harmful(plan, advice);
    if (!question_.json) return;
    json_.key("done").value(confirm != nullptr);
    end_json();
  }

  std::optional<Undo> undo_;
};

}  // namespace

std::shared_ptr<Answer> undo_answer(recovery::Copy copy, const Question& question, std::FILE* out) {
  return std::make_shared<UndoAnswer>(std::move(copy), question, out);
}

}  // namespace hayward::tools::history
