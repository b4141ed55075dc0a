// Makes the commands of kafka-configs.sh and kafka-acls.sh that give items their old values.
//
// These tools split, trim and reinterpret some arguments. A command that reached another item would do harm, so an item
// that they cannot name exactly gets a reason instead of a command.
// Owner: `hayward history`; pure functions. Runs on the main thread.
#pragma once

#include <optional>
#include <span>

#include "tools/commands/history/change.h"

namespace hayward::tools::history {

// How the tools reach the brokers. Without `servers`, the commands take them from the variable BOOTSTRAP.
struct ToolAccess {
  std::string servers{}, command_config{};
};

// A config, an ACL or a quota, and the value that it shall get.
struct Restoration {
  const Item& item;
  const Value& value;
};

std::optional<std::string> why_tools_cannot(const Restoration& restoration, const core::Image& present);

// `all` is in ascending order of item, and has nothing that why_tools_cannot() refuses.
std::vector<std::string> commands_for(std::span<const Restoration> all, const ToolAccess& access);

}  // namespace hayward::tools::history
