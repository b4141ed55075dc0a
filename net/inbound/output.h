// The response that a connection is sending: its parts, which are sent without a copy, and the number of bytes that are
// already sent.
// Owner: one connection. Runs on its shard.
#pragma once

#include <sys/uio.h>

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "engine/host/driver/ports.h"
#include "schemas/runtime/bytes.h"

namespace hayward::net {

class Output {
 public:
  // Sets a whole response. This function adds the size field.
  void set(Buffer bytes);
  // Sets a response of at most small_bytes, which are copied. Allocates no memory.
  static constexpr std::size_t small_bytes = 60;
  void set_copy_of(Bytes bytes);
  // Sets a response that contains a part of the log: `head`, the length of `slice` (compact or int32), the bytes of
  // `slice`, and `tail`.
  void set(Buffer head, driver::LogBytes slice, Buffer tail, bool compact_length);
  // False if the response is too large for the int32 size field. Then the connection must be closed.
  bool fits() const { return total_ <= INT32_MAX; }

  // The parts that are still to be sent, at most as many as one system call accepts. Valid until advance() or clear().
  std::span<const iovec> parts() const;
  // Records that `sent` bytes of parts() have been sent.
  void advance(std::size_t sent);
  bool done() const { return next_ == parts_.size(); }
  void clear();

 private:
  void add(Bytes bytes);
  void begin(std::uint64_t total);

  std::array<std::byte, 4 + small_bytes> start_{};  // the size field, and a small response
  std::array<std::byte, 10> length_{};
  Buffer head_;
  Buffer tail_;
  driver::LogBytes slice_;
  std::vector<iovec> parts_;
  std::size_t next_ = 0;     // first part that is not completely sent
  std::uint64_t total_ = 0;  // value of the size field
};

}  // namespace hayward::net
