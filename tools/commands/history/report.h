// Answers a question about a copy of the log, as text, as JSON or as a script. A log can have millions of changes, so
// they are written while it is read, and what is known only at its end comes last.
#pragma once

#include "tools/commands/history/filter.h"
#include "tools/commands/history/undo/apply.h"
#include "tools/commands/history/undo/undo.h"
#include "tools/commands/history/walk.h"

namespace hayward::tools::history {

enum class View : std::uint8_t { changes, net, undo };

// For --apply.
struct Applying {
  UndoTarget& target;
  std::function<void()> confirm;  // throws unless the user agrees; empty: a dry run
};

struct Question {
  Window window{};
  Filter filter{};
  View view = View::changes;
  bool json = false;
  ToolAccess tools{};
  bool is_live = false;            // the copy was just fetched from a leader, which may have older records
  bool may_allow_everyone = true;  // see OrderRules
  bool accepts_data_loss = false;
  std::int64_t clock_lead_ms = 0;  // how far the leader's clock is known to be ahead of this machine's, or behind it
  std::function<BrokerDefaults(const core::Image&)> broker_defaults = [](const core::Image&) {
    return BrokerDefaults{.fault = "with --from alone, no broker is asked"};
  };
  const Applying* applying = nullptr;
  std::vector<std::string> warnings{};  // about the arguments
};

// Throws Stop if the log cannot be replayed. It then prints an object of JSON to its end, with the key
// "error".
// Returns its memory, so that a process which is about to end need not free millions of objects one by one.
std::shared_ptr<void> report(const recovery::Copy& copy, const Question& question, std::FILE* out);

}  // namespace hayward::tools::history
