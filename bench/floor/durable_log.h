// The log of the floor server. Its bytes mean nothing; only their number is that of real records. Like log/store, it
// appends with RWF_DSYNC, one write at a time, and the bytes that arrive during a write share the next one.
#pragma once

#include <cstdint>

#include "engine/host/ring/ring.h"

namespace hayward::bench {

// At most 1 MiB of the `count` bytes that are to be written or sent.
Bytes filler(std::uint64_t count);

class DurableLog {
 public:
  // With a negative `file`, nothing is written, and all bytes count as durable.
  DurableLog(ring::Port& port, ring::Fd file);
  void append(std::uint64_t bytes) { end_ += bytes; }
  // Begins a write, unless one is in progress or nothing is new. A failed write ends the process.
  void write();
  std::uint64_t end() const { return end_; }
  std::uint64_t durable_end() const { return file_ < 0 ? end_ : durable_end_; }

 private:
  ring::Port& port_;
  ring::Fd file_;
  std::uint64_t end_ = 0, durable_end_ = 0;
  iovec part_{};
  ring::Operation write_;
};

}  // namespace hayward::bench
