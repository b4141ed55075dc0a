// Reads a file in parts, and keeps the part that was read last (the window) in memory. Uses plain reads, because
// `inspect` must work without io_uring, and because a memory map would crash the program when a live log is truncated.
// Owner: tools. Runs on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "schemas/runtime/bytes.h"

namespace hayward::tools {

class FileBytes {
 public:
  // The error is the value of errno.
  static std::expected<FileBytes, int> open(const std::string& path);
  FileBytes(FileBytes&& other) noexcept;
  FileBytes& operator=(FileBytes&&) = delete;
  ~FileBytes();

  // The size of the file when it was opened, or at the last refresh().
  std::int64_t size() const { return size_; }
  // Drops the window and reads the size again, because a live file grows.
  void refresh();
  // Returns `count` bytes from `position` on; fewer at the end of the file or after an error. Valid until the next
  // call.
  Bytes at(std::int64_t position, std::size_t count);
  // errno of the first read that failed; 0 if none failed.
  int error() const { return error_; }

 private:
  explicit FileBytes(int fd) : fd_(fd) { refresh(); }

  int fd_;
  std::int64_t size_ = 0;
  int error_ = 0;
  Buffer window_;
  std::int64_t window_at_ = 0;
};

}  // namespace hayward::tools
