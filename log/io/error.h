// The errors of the log: each names the file, the problem and the next action, in one line for the operator.
// Owner: the log. Runs on shard 0 and in the tools.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

namespace hayward::log {

struct LogError {
  enum class Kind : std::uint8_t {
    io,            // the operating system returned an error
    locked,        // another process uses the directory
    format,        // the content of a file does not follow its format
    version,       // the file has a version that Hayward does not know
    damaged,       // data that this node may have acknowledged is missing or damaged
    inconsistent,  // each file is valid, but they contradict each other
    record,        // a record cannot be applied to the metadata
    already_formatted,
    invalid_argument,
  };

  Kind kind = Kind::io;
  std::string path;  // a file or a directory
  std::string expected;
  std::string found;
  std::string advice;  // what the operator should do, as a sentence; may be empty

  // "PATH: expected EXPECTED, found FOUND. ADVICE", or "PATH: FOUND. ADVICE" if `expected` is empty.
  std::string to_line() const;
};

template <class T>
using Result = std::expected<T, LogError>;

// An error of the operating system: "PATH: cannot ACTION: ERROR". `action` is a verb: "open", "write and sync".
std::unexpected<LogError> io_error(std::string path, std::string_view action, std::int64_t negative_errno);

// The text and the name of an error: "Input/output error (EIO)". Accepts errno and -errno.
std::string errno_text(std::int64_t number);

}  // namespace hayward::log
