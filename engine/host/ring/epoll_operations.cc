// EpollPort: one function for each operation.
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "engine/host/ring/epoll_port.h"
#include "engine/host/ring/shrink_file.h"
#include "engine/host/ring/transfer.h"
#include "schemas/runtime/assert.h"

namespace hayward::ring {
namespace {

// Makes a system call, and repeats it if a signal has interrupted it. Returns its result, or -errno.
template <class Call>
std::int32_t result_of(Call&& call) {
  for (;;) {
    const auto result = call();
    if (result >= 0) return static_cast<std::int32_t>(result);
    if (errno != EINTR) return -errno;
  }
}

// An interrupted close() has closed the descriptor, so it must not be repeated.
std::int32_t close_once(Fd fd) { return ::close(fd) == 0 || errno == EINTR ? 0 : -errno; }

// epoll cannot wait for files. It can wait for all other descriptors: sockets, eventfd, signalfd.
bool is_file(Fd fd) {
  struct stat status{};
  return ::fstat(fd, &status) == 0 && (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || S_ISBLK(status.st_mode));
}

std::int32_t write_durably(Fd fd, std::span<const iovec> parts, std::uint64_t offset) {
  const auto at = static_cast<off_t>(offset);
  const int count = static_cast<int>(count_of(parts));
  const std::int32_t result = result_of([&] { return ::pwritev2(fd, parts.data(), count, at, RWF_DSYNC); });
  if (result != -EOPNOTSUPP && result != -ENOSYS) return result;
  // gVisor does not know RWF_DSYNC, so write first and then sync.
  const std::int32_t written = result_of([&] { return ::pwritev(fd, parts.data(), count, at); });
  const std::int32_t synced = written < 0 ? written : result_of([&] { return ::fdatasync(fd); });
  return synced < 0 ? synced : written;
}

}  // namespace

// --- sockets

// Makes the call now. If the socket is not ready, makes the call again after an event.
template <class Call>
void EpollPort::write_or_wait(Operation& operation, Fd fd, Call&& call) {
  const std::int32_t result = result_of(call);
  if (result != -EAGAIN) {
    start(operation, completed);
    sent_.push_back({.operation = &operation, .result = result});
    return;
  }
  start(operation, static_cast<std::uint64_t>(fd) + 1);
  Waiting& writer = socket_of(fd).writer;
  HAYWARD_ASSERT(writer.operation == nullptr, "a descriptor has only one write operation at a time");
  writer = {&operation, [call] { return Completion{.result = result_of(call)}; }};
  if (const int error = watch(fd); error != 0) {
    writer = {};
    complete(operation, error);
  }
}

void EpollPort::accept_multishot(Operation& operation, Fd listener) {
  ::fcntl(listener, F_SETFL, ::fcntl(listener, F_GETFL) | O_NONBLOCK);
  wait_for_read(operation, listener, [listener] {
    const std::int32_t result = result_of([&] { return ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC); });
    return Completion{.result = result, .more = result >= 0};
  });
}

void EpollPort::connect(Operation& operation, Fd fd, const sockaddr* address, socklen_t length) {
  write_or_wait(operation, fd, [=] {
    const int result = ::connect(fd, address, length);
    if (result != 0 && (errno == EINPROGRESS || errno == EALREADY)) errno = EAGAIN;
    return result;
  });
}

void EpollPort::recv_multishot(Operation& operation, Fd fd) {
  wait_for_read(operation, fd, [this, fd] { return receive(fd); });
}

Completion EpollPort::receive(Fd fd) {
  if (free_buffers_.empty()) return {.result = -ENOBUFS};
  const std::uint16_t id = free_buffers_.back();
  std::unique_ptr<std::byte[]>& buffer = buffers_[id];
  if (buffer == nullptr) buffer = std::make_unique_for_overwrite<std::byte[]>(buffer_bytes_);
  const std::int32_t result = result_of([&] { return ::recv(fd, buffer.get(), buffer_bytes_, MSG_DONTWAIT); });
  if (result <= 0) return {.result = result};
  free_buffers_.pop_back();
  return {.result = result, .more = true, .buffer = {buffer.get(), static_cast<std::size_t>(result)}, .buffer_id = id};
}

void EpollPort::release_buffer(std::uint16_t buffer_id) { free_buffers_.push_back(buffer_id); }

void EpollPort::recv(Operation& operation, Fd fd, MutableBytes into) {
  wait_for_read(operation, fd, [=] {
    return Completion{.result = result_of([&] { return ::recv(fd, into.data(), into.size(), MSG_DONTWAIT); })};
  });
}

void EpollPort::send(Operation& operation, Fd fd, std::span<const iovec> parts) {
  write_or_wait(operation, fd, [=] {
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(parts.data());
    message.msg_iovlen = count_of(parts);
    return ::sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
  });
}

void EpollPort::shutdown(Operation& operation, Fd fd, int how) {
  start(operation, completed);
  complete(operation, ::shutdown(fd, how) == 0 ? 0 : -errno);
}

// Closing a deleted file can take long, because the file system then frees its space. So the file pool closes files.
void EpollPort::close(Operation& operation, Fd fd) {
  if (is_file(fd)) return run_on_pool(operation, [=] { return close_once(fd); });
  if (fd >= 0) {
    Socket& socket = socket_of(fd);
    socket.watched = false;  // the kernel stops watching a descriptor that is closed
    HAYWARD_ASSERT(socket.reader.operation == nullptr && socket.writer.operation == nullptr,
                   "a socket is closed only when no operation uses it");
  }
  start(operation, completed);
  complete(operation, close_once(fd));
}

// --- files

void EpollPort::open(Operation& operation, const char* path, int flags, unsigned mode) {
  run_on_pool(operation, [=] { return result_of([&] { return ::open(path, flags | O_CLOEXEC, mode); }); });
}

void EpollPort::read(Operation& operation, Fd fd, MutableBytes into, std::uint64_t offset) {
  if (is_file(fd)) {
    return run_on_pool(operation, [=] {
      const std::size_t length = length_of(into.size());
      return result_of([&] { return ::pread(fd, into.data(), length, static_cast<off_t>(offset)); });
    });
  }
  wait_for_read(operation, fd, [=] {
    pollfd ready{.fd = fd, .events = POLLIN, .revents = 0};
    if (::poll(&ready, 1, 0) == 0) return Completion{.result = -EAGAIN};
    return Completion{.result = result_of([&] { return ::read(fd, into.data(), into.size()); })};
  });
}

void EpollPort::write(Operation& operation, Fd fd, std::span<const iovec> parts, std::uint64_t offset, bool durable) {
  run_on_pool(operation, [=] {
    if (durable) return write_durably(fd, parts, offset);
    const int count = static_cast<int>(count_of(parts));
    return result_of([&] { return ::pwritev(fd, parts.data(), count, static_cast<off_t>(offset)); });
  });
}

void EpollPort::fsync(Operation& operation, Fd fd) {
  run_on_pool(operation, [=] { return result_of([&] { return ::fsync(fd); }); });
}

void EpollPort::truncate(Operation& operation, Fd fd, std::uint64_t length) {
  run_on_pool(operation, [=] { return result_of([&] { return ::ftruncate(fd, static_cast<off_t>(length)); }); });
}

void EpollPort::rename(Operation& operation, const char* from, const char* to) {
  run_on_pool(operation, [=] { return result_of([&] { return ::rename(from, to); }); });
}

void EpollPort::unlink(Operation& operation, const char* path) {
  run_on_pool(operation, [=] { return result_of([&] { return ::unlink(path); }); });
}

void EpollPort::shrink_unused(Operation& operation, const char* path, std::uint64_t bytes) {
  run_on_pool(operation, [file = std::string(path), bytes] { return shrink_unused_file(file.c_str(), bytes) ? 1 : 0; });
}

void EpollPort::make_directory(Operation& operation, const char* path, unsigned mode) {
  run_on_pool(operation, [=] { return result_of([&] { return ::mkdir(path, mode); }); });
}

}  // namespace hayward::ring
