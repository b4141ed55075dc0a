// Lays out sentences and tables so that they fit a terminal. Nothing is cut off, because people copy names from there.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace hayward::tools::terminal {

inline constexpr std::size_t line_width = 120;

// Breaks one line after some of its separators, which must end with a space. The further lines begin with `indent`
// spaces. A command in backquotes stays on one line, so that it can be copied.
std::string wrap(std::string_view line, std::size_t indent, std::string_view separator = " ",
                 std::size_t width = line_width);

// The first row has the titles. `alignments` has '<' or '>' for each column but the last, which is for addresses.
// Kubernetes has very long ones, so an address that does not fit gets a line of its own. Cells are made printable.
using TableRows = std::vector<std::vector<std::string>>;
std::string table(TableRows rows, std::string_view alignments, std::size_t indent);

}  // namespace hayward::tools::terminal
