// How `recover`, `backup` and `list-replicas` end early. Each is a long row of steps, and the first problem ends it.
// They need no cleanup, because they must survive a crash at any step. So they throw, as std::filesystem does.
#pragma once

#include <fmt/format.h>

#include <stdexcept>
#include <string>

#include "tools/server/process/exit_code.h"

namespace hayward::tools::recovery {

struct Stop : std::runtime_error {
  Stop(ExitCode code, const std::string& line) : std::runtime_error(line), exit_code(code) {}
  ExitCode exit_code;
};

template <class... T>
[[noreturn]] void refuse(fmt::format_string<T...> pattern, T&&... values) {
  throw Stop(exit_refused, fmt::format(pattern, std::forward<T>(values)...));
}

}  // namespace hayward::tools::recovery
