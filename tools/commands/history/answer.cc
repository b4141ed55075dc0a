// See answer.h.
#include "tools/commands/history/answer.h"

#include <cerrno>
#include <cstring>

#include "engine/base/counted.h"
#include "tools/commands/history/words.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/base/time_text.h"
#include "tools/server/process/hidden_texts.h"

namespace hayward::tools::history {
namespace {

constexpr std::size_t bytes_of_a_write = 64 << 10;

std::string place_text(Stamp at) {
  return fmt::format("{} at offset {}", recovery::utc_text(at.time_ms), at.offset.value);
}

std::string bound_text(const Bound& bound) {
  return bound.time_ms ? recovery::utc_text(*bound.time_ms) : fmt::format("offset {}", bound.offset.value_or(0));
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
  if (const auto doubt = doubt_about_times(question, reach)) lines.push_back("The " + *doubt);
  if (reach.unknown_configs > 0)
    lines.push_back(counted(reach.unknown_configs, "change of a config is", "changes of configs are") +
                    " left out, because this release does not know the key");
  if (!question.is_live && question.view == View::undo && question.applying == nullptr)
    lines.emplace_back("The commands assume that nothing has changed since the end of this copy of the log");
  return lines;
}

}  // namespace

std::optional<std::string> doubt_about_times(const Question& question, const Reach& reach) {
  const std::int64_t lead_ms = question.window.has_time() ? question.clock_lead_ms : 0;
  if (reach.clock_fell_at == no_offset && std::abs(lead_ms) <= clock_tolerance_ms) return std::nullopt;
  std::string text = reach.clock_fell_at != no_offset
                         ? fmt::format("time in the log goes backward at offset {}", reach.clock_fell_at.value)
                         : fmt::format("clock of the leader is {} {} this machine's", duration_text(std::abs(lead_ms)),
                                       lead_ms > 0 ? "ahead of" : "behind");
  text += ", so a range of times may have the wrong changes. ";
  if (reach.first)
    text += fmt::format("This one has the offsets from {} to before {}. ", reach.first->offset.value,
                        reach.last.value_or(*reach.first).offset.value + 1);
  if (reach.since_again_at != no_offset)
    text += fmt::format("The log reaches its start again at offset {}. ", reach.since_again_at.value);
  return text + "Look up the offsets with `hayward history`, and use --since-offset and --until-offset";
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

Answer::Answer(recovery::Copy copy, const Question& question, std::FILE* out)
    : copy_(std::move(copy)), question_(question), out_(out) {
  if (question_.json) json_.begin_object().key("cluster_id").value(copy_.cluster_id);
}

void Answer::fail(const std::string& error) {
  if (!question_.json) return;
  json_.key("done").value(false).key("error").value(without_secrets(error));
  end_json();
}

void Answer::flush() {
  const auto write = [&](const std::string& text) {
    return std::fwrite(text.data(), 1, text.size(), out_) == text.size();
  };
  if (!write(json_.take()) || !write(text_) || std::fflush(out_) != 0)
    throw Stop(exit_failed, std::string("cannot write the output: ") + std::strerror(errno));
  text_.clear();
}

Reach Answer::walk(Listener& listener) {
  Walk walk(copy_, question_.window, listener);
  metadata_ = std::make_unique<recovery::Metadata>(copy_, recovery::Metadata::Observer(), walk.preview());
  return walk.finish(*metadata_);
}

// A slip in a name must not look like a topic that has not changed.
Lines Answer::warnings(const Reach& reach) const {
  Lines lines = warnings_of(question_, reach);
  for (const std::string& topic : question_.filter.topics) {
    if (metadata_->image.topics().find(topic) == nullptr)
      lines.push_back("No topic has the name " + as_word(topic) + " at the end of the log");
  }
  return lines;
}

void Answer::add_lines(std::string_view key, const std::function<void(const LineSink&)>& tell) {
  json_.key(key).begin_array();
  tell([this](const std::string& line) {
    json_.value(line);
    write_if_full();
  });
  json_.end_array();
}

void Answer::add_stamp(std::string_view key, const std::optional<Stamp>& at) {
  json_.key(key);
  if (!at) json_.null();
  else json_.begin_object().key("offset").value(at->offset.value).key("time_ms").value(at->time_ms).end_object();
}

void Answer::add_reach(const Reach& reach, const Lines& lines) {
  add_stamp("log_start", reach.start);
  add_stamp("log_end", reach.end);
  add_stamp("first", reach.first);
  add_stamp("last", reach.last);
  json_.key("complete").value(reach.covers(question_.window.since));
  add_lines("warnings", [&](const LineSink& sink) { std::ranges::for_each(lines, sink); });
}

void Answer::end_json() {
  json_.end_object();
  text_ += '\n';
}

void Answer::write_if_full() {
  if (json_.text().size() + text_.size() > bytes_of_a_write) flush();
}

}  // namespace hayward::tools::history
