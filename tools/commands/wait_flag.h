// The flag --wait, whose value is the limit of the wait.
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <string>

#include "engine/base/parse_number.h"

namespace hayward::tools {

// Other flags count in milliseconds, so a number without its unit is refused. `limit` must live as long as `command`.
inline CLI::Option* add_wait_flag(CLI::App& command, std::chrono::seconds& limit, const std::string& until) {
  const auto take = [&limit](const std::string& text) {
    const int unit = text.ends_with('s') ? 1 : text.ends_with('m') ? 60 : text.ends_with('h') ? 3600 : 0;
    const auto count = parse_integer(text.substr(0, text.size() - 1), 0, 1'000'000);
    if (unit == 0 || !count)
      throw CLI::ValidationError("--wait", "expected a time such as 90s, 5m or 1h, found \"" + text + "\"");
    limit = std::chrono::seconds(*count * unit);
  };
  return command
      .add_option_function<std::string>("--wait", take,
                                        "try again for this long, such as 90s, 5m or 1h, until " + until)
      ->type_name("TIME");
}

}  // namespace hayward::tools
