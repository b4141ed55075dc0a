// Hayward under the name `java`.
//
// Operators such as Strimzi use one image for brokers and controllers, and start both with Kafka's scripts. These run
// $JAVA_HOME/bin/java. If that is a link to Hayward, a single variable switches a node, and removing it switches back.
// Hayward takes the commands that format or run a pure controller. The real Java gets all others unchanged.
// Owner: tools/server/launcher. Runs on the main thread, before any other thread exists.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/base/properties.h"

namespace hayward::tools::launcher {

struct ControllerCommand {
  bool is_server = false;              // false: Kafka's storage tool
  std::vector<std::string> arguments;  // those after the class
  Properties settings;                 // with the overrides
};

// Returns nullopt if `words`, the arguments of `java`, are for the real Java. Otherwise, their options are now those of
// config::JvmOptions::of_process().
std::optional<ControllerCommand> take_java_command(const std::vector<std::string>& words);

// Replaces this process. Returns an exit code only if that fails.
int become_real_java(std::vector<std::string> words);

}  // namespace hayward::tools::launcher
