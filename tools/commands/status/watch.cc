// `hayward status --watch`: shows the status again and again. A terminal is redrawn, and a pipe or a file gets one
// status after the other. Nothing in the terminal has to be restored, so signals end the command as they end any
// program.

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <thread>

#include "engine/base/counted.h"
#include "engine/host/ring/wall_clock.h"
#include "tools/commands/status/print.h"
#include "tools/commands/status/reader.h"
#include "tools/lib/base/disk.h"
#include "tools/lib/base/time_text.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools::status {
namespace {

constexpr const char* clear_screen = "\x1b[H\x1b[J";

bool can_redraw() {
  const char* kind = std::getenv("TERM");
  return ::isatty(STDOUT_FILENO) == 1 && (kind == nullptr || std::string_view(kind) != "dumb");
}

// The first lines matter most, so they must not scroll out of the window. Each line of `text` ends with a line break.
std::string fit_to_window(const std::string& text) {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row < 3 || size.ws_col == 0) return text;
  std::size_t rows = 2;  // for the note and for the cursor
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    rows += std::max<std::size_t>(1, (end - begin + size.ws_col - 1) / size.ws_col);
    if (rows > size.ws_row) {
      const auto hidden = std::ranges::count(std::string_view(text).substr(begin), '\n');
      return text.substr(0, begin) + "(" + counted(hidden, "more line") + ")\n";
    }
    begin = end + 1;
  }
  return text;
}

std::string json_line(const std::expected<Report, std::string>& report, std::int64_t time_ms) {
  Json json;
  json.begin_object().key("time_ms").value(time_ms);
  if (report) add_keys(json, *report);
  else json.key("error").value(report.error());
  return printable(json.end_object().text()) + "\n";
}

std::string text_block(const std::expected<Report, std::string>& report, std::int64_t time_ms,
                       const ControllerAccess& access) {
  const std::string text = recovery::utc_text(time_ms) + "\n" +
                           (report ? as_text(*report, access) : terminal::format("PROBLEM:   {}\n", report.error()));
  return can_redraw() ? clear_screen + fit_to_window(text) : text + "\n";
}

std::string next_output(StatusReader& reader, const LeaderSearchOptions& access, bool json) {
  auto report = reader.read();
  if (report) count_rule_matches(*report, access, slices_of_watch);
  const std::int64_t time_ms = ring::system_wall_ms();
  return json ? json_line(report, time_ms) : text_block(report, time_ms, access);
}

}  // namespace

int watch(const LeaderSearchOptions& options, const std::string& cluster_id, int interval_ms, bool json) {
  recovery::hide_progress();  // its lines would come between the updates
  StatusReader reader(options, cluster_id);
  while (std::fputs(next_output(reader, options, json).c_str(), stdout) >= 0 && std::fflush(stdout) == 0)
    std::this_thread::sleep_for(std::chrono::milliseconds(interval_ms));
  // A closed pipe usually ends the process by SIGPIPE. Where that signal is ignored, it is no error either.
  const int error = errno;
  if (error == EPIPE) return exit_ok;
  return report_error(exit_failed, std::string("cannot write the status: ") + std::strerror(error));
}

}  // namespace hayward::tools::status
