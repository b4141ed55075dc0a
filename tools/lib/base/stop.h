// Stop: the one error of all commands. A command is a row of steps, and the first problem ends it, so it throws, as
// std::filesystem does. The program prints the error, as text or JSON, and exits with its code.
#pragma once

#include <fmt/format.h>

#include <expected>
#include <stdexcept>
#include <string>
#include <utility>

#include "tools/server/process/exit_code.h"

namespace hayward::tools {

struct Stop : std::runtime_error {
  Stop(ExitCode code, const std::string& line) : std::runtime_error(line), exit_code(code) {}
  template <class First, class... Rest>
  Stop(ExitCode code, fmt::format_string<First, Rest...> pattern, First&& first, Rest&&... rest)
      : Stop(code, fmt::format(pattern, std::forward<First>(first), std::forward<Rest>(rest)...)) {}

  ExitCode exit_code;
};

template <class... T>
[[noreturn]] void refuse(fmt::format_string<T...> pattern, T&&... values) {
  throw Stop(exit_refused, fmt::format(pattern, std::forward<T>(values)...));
}

// For the functions that the server shares, which return their errors.
template <class T>
T or_stop(std::expected<T, std::string> result, ExitCode code) {
  if (!result) throw Stop(code, result.error());
  return *std::move(result);
}

// For a step after whose failure the command goes on.
template <class Step>
auto try_step(const Step& step) -> std::expected<decltype(step()), Stop> {
  try {
    return step();
  } catch (const Stop& stop) {
    return std::unexpected(stop);
  }
}

}  // namespace hayward::tools
