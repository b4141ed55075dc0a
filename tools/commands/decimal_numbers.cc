// See decimal_numbers.h.
#include "tools/commands/decimal_numbers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "tools/commands/plain_help.h"

namespace hayward::tools {
namespace {

// Returns the value in a form that CLI11 cannot misread, or nullopt if it is no decimal number of this type.
std::optional<std::string> as_decimal(std::string_view type, std::string text) {
  CLI::detail::trim(text);
  if (type == "FLOAT") {
    const auto number = parse_number<double>(text.substr(text.starts_with('+') ? 1 : 0));
    return number && std::isfinite(*number) ? std::optional(text) : std::nullopt;
  }
  const std::string unit(type == "SIZE" ? std::ranges::find_if(text, is_letter) : text.end(), text.end());
  text.resize(text.size() - unit.size());
  const auto number = parse_integer(CLI::detail::trim(text), type == "INT" ? INT64_MIN : 0);
  if (!number || !std::ranges::all_of(unit, is_letter)) return std::nullopt;
  return std::to_string(*number) + unit;
}

}  // namespace

void read_numbers_as_decimal(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    if (!takes_number(*option) && base_type(*option) != "SIZE") continue;
    option->transform([option](const std::string& text) {
      if (auto decimal = as_decimal(base_type(*option), text)) return std::move(*decimal);
      throw CLI::ValidationError(fmt::format("expected {}, found \"{}\"", expected_value(*option), text));
    });
  }
  for (CLI::App* below : command.get_subcommands([](CLI::App*) { return true; })) read_numbers_as_decimal(*below);
}

}  // namespace hayward::tools
