#include "log/io/error.h"

#include <cstdlib>
#include <cstring>
#include <utility>

namespace hayward::log {

std::string LogError::to_line() const {
  std::string line = path + ": " + (expected.empty() ? found : "expected " + expected + ", found " + found);
  if (!advice.empty()) line += ". " + advice;
  return line;
}

std::string errno_text(std::int64_t number) {
  const int positive = static_cast<int>(std::llabs(number));
  std::string text = ::strerrordesc_np(positive) ? ::strerrordesc_np(positive) : "unknown error";
  const char* name = ::strerrorname_np(positive);
  return text + " (" + (name ? std::string(name) : std::to_string(positive)) + ")";
}

std::unexpected<LogError> io_error(std::string path, std::string_view action, std::int64_t negative_errno) {
  LogError error;
  error.path = std::move(path);
  error.found = "cannot " + std::string(action) + ": " + errno_text(negative_errno);
  if (negative_errno == -ENOSPC || negative_errno == -EDQUOT) error.advice = "Free some space on this file system";
  if (negative_errno == -EIO) error.advice = "Check the disk";
  if (negative_errno == -EACCES || negative_errno == -EROFS || negative_errno == -EPERM)
    error.advice = "Check the owner and the permissions, and whether the file system is mounted read-only";
  return std::unexpected(std::move(error));
}

}  // namespace hayward::log
