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

}  // namespace hayward::tools::replicas
