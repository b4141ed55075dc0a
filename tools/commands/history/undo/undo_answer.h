// The view --undo: prints the script, or else shows the plan, asks, carries it out, and tells the result.
#pragma once

#include "tools/commands/history/answer.h"

namespace hayward::tools::history {

std::shared_ptr<Answer> undo_answer(recovery::Copy copy, const Question& question, std::FILE* out);

}  // namespace hayward::tools::history
