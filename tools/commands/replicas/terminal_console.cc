// Talks to the user of `hayward replicas`; see TerminalConsole in console.h.
#include <fmt/format.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <thread>
#include <utility>

#include "engine/base/counted.h"
#include "tools/commands/replicas/admin.h"
#include "tools/commands/replicas/console.h"
#include "tools/commands/replicas/describe.h"
#include "tools/lib/base/confirm.h"
#include "tools/server/process/report_error.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools::replicas {
namespace {

constexpr double line_every_s = 10;
constexpr std::int64_t bar_width = 16;

std::atomic<bool> interrupted = false;

void catch_first_signal() {
  struct sigaction action{};
  action.sa_handler = [](int) { interrupted = true; };
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    // A terminal that is closed can send SIGHUP twice.
    action.sa_flags = SA_RESTART | (number == SIGHUP ? 0 : static_cast<int>(SA_RESETHAND));
    struct sigaction before{};
    ::sigaction(number, nullptr, &before);
    if (before.sa_handler != SIG_IGN) ::sigaction(number, &action, nullptr);  // nohup must keep its meaning
  }
  std::signal(SIGPIPE, SIG_IGN);
}

bool is_terminal() {
  const char* kind = std::getenv("TERM");
  return ::isatty(STDERR_FILENO) == 1 && (kind == nullptr || std::string_view(kind) != "dumb");
}

}  // namespace

TerminalConsole::TerminalConsole(bool json, bool yes) : json_(json), yes_(yes), draws_bar_(is_terminal()) {}

void TerminalConsole::clear_bar() {
  if (std::exchange(has_bar_, false)) std::fputs("\r\x1b[K", stderr);
}

void TerminalConsole::say(const std::string& line) {
  if (json_) return;
  clear_bar();
  terminal::print("{}\n", line);
  std::fflush(stdout);
}

void TerminalConsole::warn(const std::string& line) {
  clear_bar();
  report_error(exit_ok, "warning: " + line);
}

void TerminalConsole::show(const Progress& progress) {
  const std::int64_t all = progress.bytes_done + progress.bytes_left;
  const std::string text =
      fmt::format("{} of {}; {} and about {} left", bytes_text(progress.bytes_done), bytes_text(all),
                  counted(progress.partitions_left, "partition"), duration_text(progress.seconds_left));
  if (draws_bar_) {
    const auto filled = static_cast<std::size_t>(all == 0 ? 0 : progress.bytes_done / (all / bar_width + 1));
    std::fputs(fmt::format("\r[{:<{}}] {}\x1b[K", std::string(filled, '#'), bar_width, text).c_str(), stderr);
    has_bar_ = true;
  } else if (now_s() >= next_line_s_) {
    std::fprintf(stderr, "Copied %s.\n", text.c_str());
    next_line_s_ = now_s() + line_every_s;
  }
}

void TerminalConsole::confirm() {
  if (!yes_) recovery::confirm_plan(json_);
  catch_first_signal();
}

bool TerminalConsole::is_interrupted() { return interrupted; }

double TerminalConsole::now_s() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

void TerminalConsole::sleep(double seconds) { std::this_thread::sleep_for(std::chrono::duration<double>(seconds)); }

}  // namespace hayward::tools::replicas
