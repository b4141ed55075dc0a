// ring::Port on epoll, for systems that do not allow io_uring. The shard's thread makes the system calls for sockets
// itself, without waiting. A few other threads make the system calls for files. epoll_port.cc waits and handles
// completions, and epoll_operations.cc has one function per operation.
// Owner: one shard. Only the shard's thread may use it, except for wake().
#pragma once

#include <sys/epoll.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "engine/host/ring/file_pool.h"
#include "engine/host/ring/ring_error.h"
#include "engine/host/ring/system_port.h"

namespace hayward::ring {

class EpollPort final : public SystemPort {
 public:
  explicit EpollPort(const RingOptions& options);
  EpollPort(const EpollPort&) = delete;
  EpollPort& operator=(const EpollPort&) = delete;
  ~EpollPort() override;

  // Returns a RingError whose `error` is 0 on success.
  RingError open();

  void accept_multishot(Operation&, Fd listener) override;
  void connect(Operation&, Fd, const sockaddr* address, socklen_t length) override;
  void recv_multishot(Operation&, Fd) override;
  void recv(Operation&, Fd, MutableBytes into) override;
  void release_buffer(std::uint16_t buffer_id) override;
  void send(Operation&, Fd, std::span<const iovec> parts) override;
  void shutdown(Operation&, Fd, int how) override;
  void close(Operation&, Fd) override;

  void open(Operation&, const char* path, int flags, unsigned mode) override;
  void read(Operation&, Fd, MutableBytes into, std::uint64_t offset) override;
  void write(Operation&, Fd, std::span<const iovec> parts, std::uint64_t offset, bool durable) override;
  void fsync(Operation&, Fd) override;
  void truncate(Operation&, Fd, std::uint64_t length) override;
  void rename(Operation&, const char* from, const char* to) override;
  void unlink(Operation&, const char* path) override;
  void shrink_unused(Operation&, const char* path, std::uint64_t bytes) override;
  void make_directory(Operation&, const char* path, unsigned mode) override;

  void nop(Operation&) override;
  void timeout(Operation&, std::int64_t deadline_ns) override;
  void cancel(Operation&, Operation& target) override;

  unsigned run_once(bool wait) override;
  void wake() override;

 private:
  // Operation::sequence holds the state of an operation in flight: one of these values, or a descriptor + 1 if the
  // operation waits for events of this descriptor.
  static constexpr std::uint64_t completed = 0;
  static constexpr std::uint64_t in_timers = UINT64_MAX;
  static constexpr std::uint64_t on_pool = UINT64_MAX - 1;

  // Makes the system call of an operation on a socket. The result -EAGAIN means that the operation must wait for an
  // event.
  using Attempt = std::function<Completion()>;
  struct Waiting {
    Operation* operation = nullptr;
    Attempt attempt;
  };
  // A descriptor can have one operation that reads (or accepts) and one that writes (or connects) at the same time.
  struct Socket {
    Waiting reader;
    Waiting writer;
    bool watched = false;  // epoll reports its events
  };
  // Something to handle in the next iteration: an operation with its result, or else events of a descriptor.
  struct Ready {
    Operation* operation = nullptr;
    std::int32_t result = 0;
    Fd fd = -1;
    std::uint32_t events = 0;
  };

  // Marks the operation as submitted.
  void start(Operation& operation, std::uint64_t place);
  void complete(Operation& operation, std::int32_t result);
  void wait_for_read(Operation& operation, Fd fd, Attempt attempt);
  template <class Call>
  void write_or_wait(Operation& operation, Fd fd, Call&& call);
  void run_on_pool(Operation& operation, FilePool::Call call);
  Completion receive(Fd fd);

  Socket& socket_of(Fd fd);
  int watch(Fd fd);
  void forget_if_unused(Fd fd);
  bool attempt(Fd fd, Waiting Socket::* side, std::uint32_t events);
  int cancel_now(Operation& target);

  void collect(bool wait);
  int wait_for_events(std::span<epoll_event> events, std::int64_t most_ns);
  unsigned deliver(std::deque<Ready>& queue);
  unsigned deliver(const Ready& ready);

  Fd epoll_ = -1;
  Fd wake_fd_ = -1;
  std::atomic<bool> wake_pending_ = false;
  std::vector<Socket> sockets_;  // by descriptor
  std::multimap<std::int64_t, Operation*> timers_;
  std::deque<Ready> ready_;
  std::deque<Ready> sent_;    // completed sends; they are handled at the end of the same iteration
  bool more_events_ = false;  // the last system call may not have returned all events
  bool precise_wait_ = true;  // epoll_pwait2 can be used (needs Linux 5.11)
  std::size_t buffer_bytes_;  // the size of a receive buffer
  std::vector<std::unique_ptr<std::byte[]>> buffers_;
  std::vector<std::uint16_t> free_buffers_;
  std::optional<FilePool> files_;
};

}  // namespace hayward::ring
