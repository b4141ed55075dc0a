// UringPort: one function for each operation. Most functions submit an entry to the ring; the others make a normal
// system call.
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "engine/host/ring/shrink_file.h"
#include "engine/host/ring/transfer.h"
#include "engine/host/ring/uring_port.h"

namespace hayward::ring {
namespace {

constexpr std::int64_t ns_per_s = 1'000'000'000;

}  // namespace

// --- sockets

// The multishot accept of the kernel takes the whole backlog at once, even if that uses up all descriptors of the
// process. So this function takes a few waiting connections itself, and asks the kernel for only one more.
void UringPort::accept_multishot(Operation& operation, Fd listener) {
  io_uring_sqe& entry = next_entry();
  io_uring_prep_accept(&entry, listener, nullptr, nullptr, SOCK_CLOEXEC);
  entry.user_data = start(operation);
  pollfd waiting{.fd = listener, .events = POLLIN, .revents = 0};
  for (int taken = 1; taken < max_accepts_at_once && ::poll(&waiting, 1, 0) == 1; ++taken) {
    const Fd fd = ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
    if (fd < 0) break;  // the submitted entry reports an error that lasts
    queued_completions_.push_back({entry.user_data, fd, IORING_CQE_F_MORE});
  }
}

void UringPort::connect(Operation& operation, Fd fd, const sockaddr* address, socklen_t length) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_connect(entry, fd, address, length); });
}

void UringPort::recv_multishot(Operation& operation, Fd fd) {
  submit(operation, [=](io_uring_sqe* entry) {
    io_uring_prep_recv_multishot(entry, fd, nullptr, 0, 0);
    entry->flags |= IOSQE_BUFFER_SELECT;
    entry->buf_group = BufferRing::group;
  });
}

void UringPort::recv(Operation& operation, Fd fd, MutableBytes into) {
  submit(operation,
         [=](io_uring_sqe* entry) { io_uring_prep_recv(entry, fd, into.data(), length_of(into.size()), 0); });
}

void UringPort::release_buffer(std::uint16_t buffer_id) { buffers_.give_back(buffer_id); }

void UringPort::send(Operation& operation, Fd fd, std::span<const iovec> parts) {
  submit(operation, [&](io_uring_sqe* entry) {
    if (parts.size() == 1) {
      io_uring_prep_send(entry, fd, parts[0].iov_base, length_of(parts[0].iov_len), MSG_NOSIGNAL);
      return;
    }
    msghdr& message = argument_of(entry).message;
    message = {};
    message.msg_iov = const_cast<iovec*>(parts.data());
    message.msg_iovlen = count_of(parts);
    io_uring_prep_sendmsg(entry, fd, &message, MSG_NOSIGNAL);
  });
}

void UringPort::shutdown(Operation& operation, Fd fd, int how) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_shutdown(entry, fd, how); });
}

void UringPort::close(Operation& operation, Fd fd) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_close(entry, fd); });
}

// --- files

void UringPort::open(Operation& operation, const char* path, int flags, unsigned mode) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_openat(entry, AT_FDCWD, path, flags | O_CLOEXEC, mode); });
}

void UringPort::read(Operation& operation, Fd fd, MutableBytes into, std::uint64_t offset) {
  submit(operation,
         [=](io_uring_sqe* entry) { io_uring_prep_read(entry, fd, into.data(), length_of(into.size()), offset); });
}

void UringPort::write(Operation& operation, Fd fd, std::span<const iovec> parts, std::uint64_t offset, bool durable) {
  submit(operation, [=](io_uring_sqe* entry) {
    io_uring_prep_writev2(entry, fd, parts.data(), count_of(parts), offset, durable ? RWF_DSYNC : 0);
    // Let a thread of the kernel do a durable write. Otherwise, XFS can write and sync on this thread, and the loop
    // would wait for the disk.
    if (durable) entry->flags |= IOSQE_ASYNC;
  });
}

void UringPort::fsync(Operation& operation, Fd fd) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_fsync(entry, fd, 0); });
}

// io_uring supports ftruncate only since kernel 6.9.
void UringPort::truncate(Operation& operation, Fd fd, std::uint64_t length) {
  run_on_pool(operation, [=] {
    int result = 0;
    do {
      result = ::ftruncate(fd, static_cast<off_t>(length)) == 0 ? 0 : -errno;
    } while (result == -EINTR);
    return result;
  });
}

void UringPort::rename(Operation& operation, const char* from, const char* to) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_renameat(entry, AT_FDCWD, from, AT_FDCWD, to, 0); });
}

void UringPort::unlink(Operation& operation, const char* path) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_unlinkat(entry, AT_FDCWD, path, 0); });
}

void UringPort::shrink_unused(Operation& operation, const char* path, std::uint64_t bytes) {
  run_on_pool(operation, [file = std::string(path), bytes] { return shrink_unused_file(file.c_str(), bytes) ? 1 : 0; });
}

void UringPort::make_directory(Operation& operation, const char* path, unsigned mode) {
  submit(operation, [=](io_uring_sqe* entry) { io_uring_prep_mkdirat(entry, AT_FDCWD, path, mode); });
}

// --- time

void UringPort::nop(Operation& operation) {
  submit(operation, [](io_uring_sqe* entry) { io_uring_prep_nop(entry); });
}

void UringPort::timeout(Operation& operation, std::int64_t deadline_ns) {
  submit(operation, [=, this](io_uring_sqe* entry) {
    const std::int64_t at = std::max<std::int64_t>(deadline_ns, 0);
    __kernel_timespec& time = argument_of(entry).time;
    time = {.tv_sec = at / ns_per_s, .tv_nsec = at % ns_per_s};
    io_uring_prep_timeout(entry, &time, 0, IORING_TIMEOUT_ABS);
  });
}

}  // namespace hayward::ring
