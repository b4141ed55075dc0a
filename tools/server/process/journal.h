// The journal of systemd takes the priority of a line from a prefix such as "<4>", and removes the prefix.
#pragma once

#include <sys/stat.h>

#include <cstdlib>
#include <string>

namespace hayward::tools {

// The variable alone is not enough: a script of a service may have sent the output to a file.
inline bool goes_to_journal(int fd) {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat status{};
  if (stream == nullptr || ::fstat(fd, &status) != 0) return false;
  return std::to_string(status.st_dev) + ":" + std::to_string(status.st_ino) == stream;
}

}  // namespace hayward::tools
