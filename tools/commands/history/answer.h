// What all views of the history share: they replay a copy of the log, say how far it reaches, and write text or JSON.
#pragma once

#include "tools/commands/history/change_json.h"
#include "tools/commands/history/report.h"

namespace hayward::tools::history {

using Lines = std::vector<std::string>;

// Why the times of the window cannot be trusted, and what to do. The text lacks its first word, "the".
std::optional<std::string> doubt_about_times(const Question& question, const Reach& reach);
std::string window_text(const Window& window);
std::string reach_text(const Question& question, const Reach& reach);

class Answer {
 public:
  Answer(recovery::Copy copy, const Question& question, std::FILE* out);
  virtual ~Answer() = default;

  virtual void run() = 0;
  // Ends the object of JSON after run() has thrown.
  virtual void fail(const std::string& error);
  void flush();

 protected:
  Reach walk(Listener& listener);
  Lines warnings(const Reach& reach) const;
  void add_lines(std::string_view key, const std::function<void(const LineSink&)>& tell);
  void add_reach(const Reach& reach, const Lines& lines);
  void end_json();
  void write_if_full();

  recovery::Copy copy_;
  const Question& question_;
  std::unique_ptr<recovery::Metadata> metadata_;
  Json json_;
  std::string text_;  // it is not written yet

 private:
  void add_stamp(std::string_view key, const std::optional<Stamp>& at);

  std::FILE* out_;
};

// The view --undo (undo/undo_answer.cc).
std::shared_ptr<Answer> undo_answer(recovery::Copy copy, const Question& question, std::FILE* out);

}  // namespace hayward::tools::history
