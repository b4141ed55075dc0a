// The Console of the real command. The plan and the result go to standard output. Warnings and the progress go to
// standard error, where a terminal gets a bar, and a file gets one line every ten seconds.
#pragma once

#include <string>

#include "tools/commands/replicas/console.h"

namespace hayward::tools::replicas {

class TerminalConsole final : public Console {
 public:
  // With `json`, standard output is kept free for the JSON object.
  TerminalConsole(bool json, bool yes);

  void say(const std::string& line) override;
  void warn(const std::string& line) override;
  void show(const Progress& progress) override;
  // After this, the first SIGINT, SIGTERM or SIGHUP only makes is_interrupted() true, so that the command can clean up.
  void confirm() override;
  bool is_interrupted() override;
  double now_s() override;
  void sleep(double seconds) override;

  void clear_bar();

 private:
  bool json_, yes_, draws_bar_;
  bool has_bar_ = false;
  double next_line_s_ = 0;
};

}  // namespace hayward::tools::replicas
