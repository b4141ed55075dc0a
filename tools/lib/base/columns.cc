// See columns.h.
#include "tools/lib/base/columns.h"

#include <algorithm>

#include "schemas/runtime/assert.h"
#include "tools/server/process/printable.h"

namespace hayward::tools::terminal {

std::string wrap(std::string_view line, std::size_t indent, std::string_view separator, std::size_t width) {
  HAYWARD_ASSERT(separator.ends_with(' '), "a line break takes the place of a space");
  std::string text;
  std::size_t begin = 0, line_begin = 0;
  bool in_command = false;
  for (std::size_t end = 0; end <= line.size(); ++end) {
    if (end < line.size()) {
      if (line[end] == '`') in_command = !in_command;
      if (in_command || !line.substr(0, end + 1).ends_with(separator)) continue;
    }
    const std::string_view part = line.substr(begin, end - begin);
    if (begin > 0 && text.size() - line_begin + 1 + part.size() > width) {
      line_begin = text.size() + 1;
      text += '\n' + std::string(indent, ' ');
    } else if (begin > 0) {
      text += ' ';
    }
    text += part;
    begin = end + 1;
  }
  return text;
}

std::string table(TableRows rows, std::string_view alignments, std::size_t indent) {
  std::vector<std::size_t> widths(alignments.size() + 1);
  for (auto& row : rows) {
    HAYWARD_ASSERT(row.size() == widths.size(), "each row has all columns");
    for (std::size_t i = 0; i < row.size(); ++i) {
      row[i] = printable(row[i]);
      widths[i] = std::max(widths[i], row[i].size());
    }
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line(indent, ' ');
    for (std::size_t i = 0; i < alignments.size(); ++i) {
      const std::string padding(widths[i] - row[i].size(), ' ');
      line += (alignments[i] == '<' ? row[i] + padding : padding + row[i]) + "  ";
    }
    if (line.size() + row.back().size() > line_width) {
      const std::size_t room = line_width - std::min(row.back().size(), line_width - 1);
      line.erase(line.find_last_not_of(' ') + 1);
      line += '\n' + std::string(std::min(indent + widths[0] + 2, room), ' ');
    }
    text += line + row.back() + '\n';
  }
  return text;
}

}  // namespace hayward::tools::terminal
