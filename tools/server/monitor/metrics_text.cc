// See metrics_text.h.
#include "tools/server/monitor/metrics_text.h"

#include <fmt/format.h>

#include <cmath>

namespace hayward::tools {

void MetricsText::family(std::string_view name, std::string_view type, std::string_view help) {
  name_ = name;
  fmt::format_to(std::back_inserter(text_), "# HELP {0} {2}\n# TYPE {0} {1}\n", name, type, help);
}

void MetricsText::line(std::string_view value, std::string_view labels, std::string_view suffix) {
  text_ += name_;
  text_ += suffix;
  if (!labels.empty()) ((text_ += '{') += labels) += '}';
  ((text_ += ' ') += value) += '\n';
}

std::string MetricsText::format(double value) { return std::isnan(value) ? "NaN" : fmt::format("{}", value); }

std::string label(std::string_view name, std::string_view value) {
  std::string text = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') text += '\\';
    if (c == '\n') text += "\\n";
    else text += c;
  }
  return text + '"';
}

}  // namespace hayward::tools
