// The loggers that clients see and change as the BROKER_LOGGER resource of this node.
//
// Kafka has a tree of loggers, named after its packages and classes. Scripts and Kubernetes operators set their levels
// by these names. Hayward keeps the same tree, but writes one log. That log has the most detailed level among the
// loggers that Kafka's controller writes to, so it hides no line that Kafka would show.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/core/log_level.h"

namespace hayward::core {

class Loggers {
 public:
  static constexpr std::size_t most_loggers = 500;
  static constexpr std::size_t longest_name = 255;

  Loggers();

  // Any name in Kafka's packages is a logger, within the limits above. `changes` is the number of loggers that are set
  // together with this one: there must be room for all of them.
  bool exists(std::string_view logger, std::size_t changes) const;

  // Sets the level of a logger that exists. With nullopt, the logger inherits the level of its parent.
  void set(std::string_view logger, std::optional<LogLevel> level);

  // The usual loggers and all that were set, with their own or inherited levels, in the order of their names.
  std::vector<std::pair<std::string_view, LogLevel>> all() const;

  LogLevel level_of_log() const { return level_of_log_; }

  LogLevel level_of(std::string_view logger) const;

 private:
  std::map<std::string, std::optional<LogLevel>, std::less<>> levels_;
  LogLevel level_of_log_ = LogLevel::info;
};

}  // namespace hayward::core
