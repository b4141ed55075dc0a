// Console: the user and the clock, as the work of `hayward replicas` sees them. The tests have their own.
#pragma once

#include <cstdint>
#include <string>

namespace hayward::tools::replicas {

struct Progress {
  std::int64_t bytes_done = 0, bytes_left = 0, partitions_left = 0;
  double seconds_left = 0;
};

class Console {
 public:
  virtual ~Console() = default;

  // One line of the plan or the result.
  virtual void say(const std::string& line) = 0;
  virtual void warn(const std::string& line) = 0;
  virtual void show(const Progress& progress) = 0;
  // Throws Stop unless the user agrees to the plan.
  virtual void confirm() = 0;
  // Whether the user has asked the command to end.
  virtual bool is_interrupted() = 0;

  virtual double now_s() = 0;
  virtual void sleep(double seconds) = 0;
};

// The Console of the real command. The plan and the result go to standard output. Warnings and the progress go to
// standard error, where a terminal gets a bar, and a file gets one line every ten seconds.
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
