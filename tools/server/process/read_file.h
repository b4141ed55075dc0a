// Reads a whole file. This is the only code that does so, because a user can name a huge file, a device or an endless
// pipe by mistake, and one limit must protect the memory from all of them. tests/tidy/tidy.py finds other readers.
// Owner: tools. Runs on any thread.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <expected>
#include <filesystem>
#include <string>
#include <system_error>

namespace hayward::tools {

// This is enough for a list of about a million revoked certificates, or of 200,000 replicas with the longest names.
inline constexpr std::size_t most_file_bytes = std::size_t{64} << 20;

struct ReadError {
  int number = 0;  // as in errno

  // A missing file often has a default, or needs other advice.
  bool is_missing() const { return number == ENOENT; }
  std::string reason() const {
    if (number == EFBIG) return "it is larger than " + std::to_string(most_file_bytes >> 20) + " MiB";
    std::string text = std::generic_category().message(number);
    if (number == EACCES)
      text += ". Check that user " + std::to_string(::geteuid()) + " may read this file and enter the folders above it";
    return text;
  }
  std::string line(const std::string& path) const { return path + ": cannot be read: " + reason(); }
};

// Returns 0 or the number of an error.
inline int read_to_end(int fd, std::string& content) {
  struct stat status{};
  const auto size = ::fstat(fd, &status) == 0 ? static_cast<std::size_t>(status.st_size) : 0;
  if (size > most_file_bytes) return EFBIG;
  content.reserve(size);
  std::array<char, 4096> part{};
  while (const ssize_t got = ::read(fd, part.data(), part.size())) {
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return errno;
    if (content.size() + static_cast<std::size_t>(got) > most_file_bytes) return EFBIG;
    content.append(part.data(), static_cast<std::size_t>(got));
  }
  return 0;
}

inline std::expected<std::string, ReadError> read_file(const std::filesystem::path& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return std::unexpected(ReadError{errno});
  std::string content;
  const int error = read_to_end(fd, content);
  ::close(fd);
  if (error != 0) return std::unexpected(ReadError{error});
  return content;
}

}  // namespace hayward::tools
