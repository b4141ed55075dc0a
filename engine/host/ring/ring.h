// The interface to the operating system. Every socket, file and timer operation of a running server goes through it, so
// that tests can run the real log and net code on a simulated system. Implementations: io_uring and epoll (backend.h),
// and a simulation (tests/sim/ring).
// Owner: one shard. Only the shard's thread may use it, except for wake().
#pragma once

#include <sys/socket.h>
#include <sys/uio.h>

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "schemas/runtime/bytes.h"

namespace hayward::ring {

using Fd = int;

// The result of an operation. `result` is what the system call would have returned, or -errno.
struct Completion {
  std::int32_t result = 0;
  bool more = false;      // this multishot operation will complete again
  MutableBytes buffer{};  // recv_multishot: the received bytes; return the buffer with release_buffer
  std::uint16_t buffer_id = 0;
};

// One operation. Its owner must keep this object, and every buffer, path and iovec that it has passed, at the same
// address until the last completion (more == false), because the kernel uses them until then.
struct Operation {
  using Handler = void (*)(Operation& self, const Completion& completion);

  Handler handler = nullptr;
  void* owner = nullptr;
  // Set when the operation is submitted; cleared before the handler is called with the last completion.
  bool in_flight = false;
  std::uint64_t sequence = 0;  // used only by the port
};

// Sizes that cannot change after the port was created.
struct RingOptions {
  unsigned entries = 256;       // size of the submission queue; the completion queue is 4 times as large
  unsigned recv_buffers = 128;  // number of receive buffers; must be a power of two
  unsigned recv_buffer_bytes = 8192;
};

class Port {
 public:
  virtual ~Port() = default;

  // --- creating sockets. These functions return a descriptor or -errno immediately. All sockets are close-on-exec
  // and TCP_NODELAY; accepted sockets inherit this. Only the port may read and write them.
  virtual Fd make_socket(int family) = 0;
  virtual Fd make_listener(const sockaddr* address, socklen_t length, int backlog) = 0;
  // The next two functions write the address of the socket, or of its peer, into `out`. They return 0 or -errno.
  virtual int local_address(Fd, sockaddr_storage& out) = 0;
  virtual int peer_address(Fd, sockaddr_storage& out) = 0;
  // Lets the kernel send a keepalive after each second without input. One second after `tries` of them in a row have
  // got no answer, the connection ends with ETIMEDOUT.
  virtual void keep_alive(Fd, int tries) = 0;
  // Sets SO_RCVBUF. Call it before connect(), because the size decides the window scale of the TCP handshake.
  // Connections inherit it from their listener.
  virtual void set_receive_buffer(Fd, int bytes) = 0;
  // The window scale that the peer has announced in the TCP handshake, or -1 if there is none.
  virtual std::int8_t peer_window_scale(Fd) = 0;

  // --- sockets. A socket can have one operation that receives and one that sends at a time. Both must have ended
  // before the socket is closed. Any completion of a multishot operation can be its last one (more == false), even
  // without an error. Submit the operation again to get more completions.

  // The result of each completion is the descriptor of a new connection.
  virtual void accept_multishot(Operation&, Fd listener) = 0;
  virtual void connect(Operation&, Fd, const sockaddr* address, socklen_t length) = 0;
  // A completion with a result > 0 carries a buffer, which must be returned with release_buffer. The result 0 means
  // that the peer has closed the connection. -ENOBUFS ends the operation: submit it again only after a buffer was
  // returned.
  virtual void recv_multishot(Operation&, Fd) = 0;
  virtual void recv(Operation&, Fd, MutableBytes into) = 0;
  virtual void release_buffer(std::uint16_t buffer_id) = 0;
  // Sends all parts. May send less than requested; then the caller must continue. Returns -EPIPE instead of raising
  // SIGPIPE.
  virtual void send(Operation&, Fd, std::span<const iovec> parts) = 0;
  virtual void shutdown(Operation&, Fd, int how) = 0;
  virtual void close(Operation&, Fd) = 0;

  // --- files. A relative path is relative to the working directory of the process.
  virtual void open(Operation&, const char* path, int flags, unsigned mode) = 0;
  virtual void read(Operation&, Fd, MutableBytes into, std::uint64_t offset) = 0;
  // With `durable`, the data and the file size are on stable storage when the operation completes (RWF_DSYNC). May
  // write less than requested (always if there are more than IOV_MAX parts); then the caller must continue.
  virtual void write(Operation&, Fd, std::span<const iovec> parts, std::uint64_t offset, bool durable) = 0;
  virtual void fsync(Operation&, Fd) = 0;  // works for directories, too
  virtual void truncate(Operation&, Fd, std::uint64_t length) = 0;
  virtual void rename(Operation&, const char* from, const char* to) = 0;
  virtual void unlink(Operation&, const char* path) = 0;
  // Prepares the deletion of a large file: removes `bytes` bytes from its end, and completes with 1. Completes with 0
  // if the file is not larger than that, has a second name, is open anywhere, or if the port cannot shrink it.
  virtual void shrink_unused(Operation& operation, const char* /*path*/, std::uint64_t /*bytes*/) { nop(operation); }
  virtual void make_directory(Operation&, const char* path, unsigned mode) = 0;

  // --- time and control

  // Completes with 0 in the next loop iteration. Callers use this to wait until all completions of the present
  // iteration have been handled.
  virtual void nop(Operation&) = 0;
  // Completes once with -ETIME when now_ns() has reached `deadline_ns`.
  virtual void timeout(Operation&, std::int64_t deadline_ns) = 0;
  // Requests that `target` ends early. `target` then completes with -ECANCELED or with its normal result, before or
  // after this operation. Result: 0 if `target` was found, -ENOENT if it was already complete, -EALREADY if it can no
  // longer be stopped.
  virtual void cancel(Operation&, Operation& target) = 0;
  // CLOCK_MONOTONIC and CLOCK_REALTIME, or the simulated time.
  virtual std::int64_t now_ns() const = 0;
  virtual std::int64_t wall_ms() const = 0;

  // Submits queued operations, waits for a completion or a wake() if `wait` is true, and calls the handlers of all
  // completed operations. Handlers may submit operations. Returns the number of completions, which can be 0, for
  // example after a wake().
  virtual unsigned run_once(bool wait) = 0;
  // Ends a waiting run_once. May be called from any thread.
  virtual void wake() = 0;

  // --- blocking functions, for operations that io_uring does not support. Only used at startup and when files are
  // cleaned up.

  // Returns the sorted names in a directory. Sets `error` to 0 or -errno.
  virtual std::vector<std::string> list_directory(const char* path, int& error) = 0;
  // Returns the size of a file, or -errno.
  virtual std::int64_t file_size(const char* path) = 0;
  // Takes an exclusive lock on the whole file (an open file description lock, F_OFD_SETLK). The lock also excludes Java
  // processes, because it conflicts with the file locks of Java. Closing the descriptor releases the lock. Returns 0 or
  // -errno; -EAGAIN if another process has the lock.
  virtual int try_lock(Fd) = 0;
  // Removes this part of the file from the page cache, so that the next read gets the data that is really on the disk.
  virtual void drop_cache(Fd, std::uint64_t offset, std::uint64_t length) = 0;
};

}  // namespace hayward::ring
