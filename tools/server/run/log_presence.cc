// See log_presence.h.
#include "tools/server/run/log_presence.h"

#include <sys/stat.h>

#include <cerrno>
#include <memory>

#include "engine/base/time.h"

namespace hayward::tools {
namespace {

// The log may close the descriptor meanwhile. The finding is then ignored.
LogPresence::Finding look_up(const log::Log::ActiveFile& file) {
  using enum LogPresence::Finding;
  struct stat named{};
  struct stat opened{};
  if (::stat(file.path.c_str(), &named) != 0) return errno == ENOENT || errno == ENOTDIR ? no_file : unknown;
  if (::fstat(file.fd, &opened) != 0) return unknown;
  return named.st_dev == opened.st_dev && named.st_ino == opened.st_ino ? same_file : other_file;
}

}  // namespace

LogPresence::LogPresence(ring::Port& port, log::Log& log)
    : port_(port),
      log_(log),
      background_(port),
      timer_(port, [](void* owner) { static_cast<LogPresence*>(owner)->check(); }, this) {
  check();
}

void LogPresence::check() {
  const log::Log::ActiveFile file = log_.active_file();
  const auto finding = std::make_shared<Finding>();
  const auto done = [this, file, finding] {
    judge(file, *finding);
    check_later();
  };
  if (!background_.run([file, finding] { *finding = look_up(file); }, done)) check_later();
}

void LogPresence::check_later() { timer_.set(port_.now_ns() + ms_to_ns(1000)); }

void LogPresence::judge(const log::Log::ActiveFile& file, Finding finding) {
  if (file.handle.expired() || file.handle.lock() != log_.active_file().handle.lock()) return;
  if (finding == Finding::same_file) has_found_same_file_ = true;
  if (finding != Finding::no_file && (finding != Finding::other_file || !has_found_same_file_)) return;
  log_.fail({.kind = log::LogError::Kind::damaged,
             .path = file.path,
             .expected = "",
             .found = "the log was deleted, moved or replaced while this controller was writing to it",
             .advice = "If it was moved, move it back. Otherwise this node has lost its log: see \"A controller does "
                       "not start\" in docs/operating/alerts.md"});
}

}  // namespace hayward::tools
