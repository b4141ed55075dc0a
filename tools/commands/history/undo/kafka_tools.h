// Makes the commands of kafka-configs.sh and kafka-acls.sh that give items their old values.
//
// These tools split, trim and reinterpret some arguments. A command that reached another item would do harm, so an item
// that they cannot name exactly gets a reason instead of a command.
#pragma once

#include <optional>
#include <span>

#include "tools/commands/history/undo/order.h"

namespace hayward::tools::history {

// How the tools reach the brokers. Without `servers`, the commands take them from the variable BOOTSTRAP.
struct ToolAccess {
  std::string servers{}, command_config{};
};

// Leaves out what the tools cannot do, or not safely, and returns the lines for the rest.
std::vector<std::string> commands_for(const core::Image& present, std::span<Restoration> all, bool may_allow_everyone,
                                      const ToolAccess& access);

}  // namespace hayward::tools::history
