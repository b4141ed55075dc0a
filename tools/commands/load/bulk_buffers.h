// A few large receive buffers, which the observers of one thread use in turn. Large reads need few system calls, and
// few buffers stay in the processor's cache. They also limit the bytes that one iteration of the loop receives, so that
// heartbeats do not wait behind the downloads of thousands of observers.
// Must outlive its port. Only one thread may use it.
#pragma once

#include <deque>
#include <vector>

#include "schemas/runtime/bytes.h"

namespace hayward::tools {

class BulkBuffers {
 public:
  class Borrower {
   public:
    virtual void on_buffer(MutableBytes buffer) = 0;

   protected:
    ~Borrower() = default;
  };

  // Calls on_buffer() now, or when it is the borrower's turn.
  void borrow(Borrower& borrower) {
    if (free_.empty() && all_.size() < most_buffers) free_.emplace_back(all_.emplace_back(buffer_bytes));
    if (free_.empty()) return waiting_.push_back(&borrower);
    const MutableBytes buffer = free_.back();
    free_.pop_back();
    borrower.on_buffer(buffer);
  }
  void give_back(MutableBytes buffer) {
    if (waiting_.empty()) return free_.push_back(buffer);
    Borrower* const next = waiting_.front();
    waiting_.pop_front();
    next->on_buffer(buffer);
  }
  void stop_waiting(Borrower& borrower) { std::erase(waiting_, &borrower); }

 private:
  static constexpr std::size_t most_buffers = 16;
  static constexpr std::size_t buffer_bytes = 256 << 10;

  std::deque<Buffer> all_;
  std::vector<MutableBytes> free_;
  std::deque<Borrower*> waiting_;
};

}  // namespace hayward::tools
