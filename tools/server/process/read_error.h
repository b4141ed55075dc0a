// Says why a file cannot be read. A missing file and a file that this user may not read need different advice.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

namespace hayward::tools {

// Returns one line with the cause, or nullopt if the file can be read or does not exist. This reads the file, so call
// it only after read_file() has failed.
inline std::optional<std::string> read_error(const std::filesystem::path& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  char part[4096];
  ssize_t got = fd < 0 ? -1 : 1;
  while (got > 0) got = ::read(fd, part, sizeof part);
  const int error = got < 0 ? errno : 0;
  if (fd >= 0) ::close(fd);
  if (error == 0 || error == ENOENT) return std::nullopt;
  std::string line = path.string() + ": cannot be read: " + std::generic_category().message(error);
  if (error == EACCES)
    line += ". Check that user " + std::to_string(::geteuid()) + " may read this file and enter the folders above it";
  return line;
}

}  // namespace hayward::tools
