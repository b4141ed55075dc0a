// EpollPort: waiting for events, and handling completions.
#include "engine/host/ring/epoll_port.h"

#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::ring {
namespace {

constexpr std::uint32_t readable = EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR;
constexpr std::uint32_t writable = EPOLLOUT | EPOLLHUP | EPOLLERR;
// After one of these events, epoll reports no further event for the descriptor. So the port must read from the
// descriptor until no data is left.
constexpr std::uint32_t last_events = EPOLLRDHUP | EPOLLHUP | EPOLLERR;

constexpr std::int64_t ns_per_second = 1'000'000'000;

RingError epoll_error(const char* call) {
  return {errno, std::string("epoll cannot be used: ") + call + ": " + std::strerror(errno)};
}

// The C library has a function for this system call only since glibc 2.35, and older kernel headers lack its number.
int wait_precisely(int epoll, epoll_event* events, int size, const timespec* time) {
#ifdef SYS_epoll_pwait2
  constexpr long call = SYS_epoll_pwait2;
#else
  constexpr long call = 441;  // on x86-64 and arm64
#endif
  return static_cast<int>(::syscall(call, epoll, events, size, time, nullptr, std::size_t{0}));
}

}  // namespace

EpollPort::EpollPort(const RingOptions& options)
    : SystemPort(SOCK_NONBLOCK), buffer_bytes_(options.recv_buffer_bytes), buffers_(options.recv_buffers) {
  for (std::size_t id = buffers_.size(); id > 0; --id) free_buffers_.push_back(static_cast<std::uint16_t>(id - 1));
}

RingError EpollPort::open() {
  epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  if (epoll_ < 0) return epoll_error("epoll_create1");
  wake_fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (wake_fd_ < 0) return epoll_error("eventfd");
  // With EPOLLET, each write to the eventfd causes an event, even if the earlier writes were not read.
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.fd = wake_fd_}};
  if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, wake_fd_, &event) != 0) return epoll_error("epoll_ctl");
  files_.emplace([this] { wake(); });
  return {};
}

EpollPort::~EpollPort() {
  files_.reset();
  if (wake_fd_ >= 0) ::close(wake_fd_);
  if (epoll_ >= 0) ::close(epoll_);
}

void EpollPort::wake() {
  // If wake_pending_ is already set, run_once() has not handled an earlier wake() yet, so no new event is needed.
  // wake() and run_once() both change this flag by exchange() with acq_rel. So after wake() has ended a run_once(), the
  // port's thread sees everything that was written before wake().
  if (wake_pending_.exchange(true, std::memory_order_acq_rel)) return;
  while (::eventfd_write(wake_fd_, 1) != 0 && errno == EINTR) {
  }
}

// --- submitting

void EpollPort::start(Operation& operation, std::uint64_t place) {
  HAYWARD_ASSERT(!operation.in_flight && operation.handler != nullptr,
                 "an Operation has a handler and is submitted only once at a time");
  operation.sequence = place;
  operation.in_flight = true;
}

void EpollPort::complete(Operation& operation, std::int32_t result) {
  operation.sequence = completed;
  ready_.push_back({.operation = &operation, .result = result});
}

EpollPort::Socket& EpollPort::socket_of(Fd fd) {
  const auto index = static_cast<std::size_t>(fd);
  if (index >= sockets_.size()) sockets_.resize(index + 1);
  return sockets_[index];
}

void EpollPort::wait_for_read(Operation& operation, Fd fd, Attempt attempt) {
  if (fd < 0) return start(operation, completed), complete(operation, -EBADF);
  start(operation, static_cast<std::uint64_t>(fd) + 1);
  Waiting& reader = socket_of(fd).reader;
  HAYWARD_ASSERT(reader.operation == nullptr, "a descriptor has only one read operation at a time");
  reader = {&operation, std::move(attempt)};
  // Try the operation once without waiting for an event. epoll reports new data only once, and the event for this data
  // may have come before the operation was started.
  ready_.push_back({.fd = fd, .events = EPOLLIN | EPOLLRDHUP});
}

void EpollPort::run_on_pool(Operation& operation, FilePool::Call call) {
  start(operation, on_pool);
  files_->run(operation, std::move(call));
}

void EpollPort::nop(Operation& operation) {
  start(operation, completed);
  complete(operation, 0);
}

void EpollPort::timeout(Operation& operation, std::int64_t deadline_ns) {
  start(operation, in_timers);
  timers_.emplace(deadline_ns, &operation);
}

void EpollPort::cancel(Operation& operation, Operation& target) {
  start(operation, completed);
  complete(operation, cancel_now(target));
}

int EpollPort::cancel_now(Operation& target) {
  if (!target.in_flight || target.sequence == completed) return -ENOENT;
  if (target.sequence == on_pool) return -EALREADY;
  if (target.sequence == in_timers) {
    std::erase_if(timers_, [&](const auto& timer) { return timer.second == &target; });
  } else {
    const Fd fd = static_cast<Fd>(target.sequence - 1);
    Socket& socket = socket_of(fd);
    (socket.reader.operation == &target ? socket.reader : socket.writer) = {};
    forget_if_unused(fd);
  }
  complete(target, -ECANCELED);
  return 0;
}

// --- events

// Asks epoll for the events of this descriptor. If something has already happened, epoll reports it immediately.
int EpollPort::watch(Fd fd) {
  Socket& socket = socket_of(fd);
  if (socket.watched) return 0;
  epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data = {.fd = fd}};
  if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) != 0) return -errno;
  socket.watched = true;
  return 0;
}

// A connection without operations on this port may move to another shard. So this port must stop watching it.
void EpollPort::forget_if_unused(Fd fd) {
  Socket& socket = socket_of(fd);
  if (!socket.watched || socket.reader.operation != nullptr || socket.writer.operation != nullptr) return;
  socket.watched = false;
  epoll_event unused{};
  ::epoll_ctl(epoll_, EPOLL_CTL_DEL, fd, &unused);  // fails if the descriptor is already closed
}

void EpollPort::collect(bool wait) {
  std::int64_t most_ns = 0;
  if (wait) most_ns = timers_.empty() ? INT64_MAX : std::max<std::int64_t>(timers_.begin()->first - now_ns(), 0);
  std::array<epoll_event, 256> events;
  const int count = wait_for_events(events, most_ns);
  more_events_ = count == static_cast<int>(events.size());
  for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
    if (event.data.fd != wake_fd_) {
      ready_.push_back({.fd = event.data.fd, .events = event.events});
      continue;
    }
    wake_pending_.exchange(false, std::memory_order_acq_rel);
    for (const FilePool::Result& result : files_->take()) complete(*result.operation, result.result);
  }
  if (timers_.empty()) return;
  for (const std::int64_t now = now_ns(); !timers_.empty() && timers_.begin()->first <= now;) {
    complete(*timers_.begin()->second, -ETIME);
    timers_.erase(timers_.begin());
  }
}

int EpollPort::wait_for_events(std::span<epoll_event> events, std::int64_t most_ns) {
  const int size = static_cast<int>(events.size());
  const bool forever = most_ns == INT64_MAX;
  const timespec time{.tv_sec = most_ns / ns_per_second, .tv_nsec = most_ns % ns_per_second};
  const std::int64_t ms = std::min<std::int64_t>(most_ns / 1'000'000 + (most_ns % 1'000'000 != 0), INT_MAX);
  for (;;) {
    const int count = precise_wait_ ? wait_precisely(epoll_, events.data(), size, forever ? nullptr : &time)
                                    : ::epoll_wait(epoll_, events.data(), size, forever ? -1 : static_cast<int>(ms));
    if (count >= 0) return count;
    // EINTR means that a signal has arrived, or that an io_uring of this process has ended. Neither is an event of this
    // port, so a wait without a time limit continues.
    if (errno == EINTR && forever) continue;
    if (errno == EINTR) return 0;
    HAYWARD_ASSERT(precise_wait_, "epoll_wait fails only if a signal interrupts it");
    precise_wait_ = false;  // an old kernel or a sandbox does not know epoll_pwait2
  }
}

// --- completions

unsigned EpollPort::run_once(bool wait) {
  unsigned delivered = 0;
  do {
    collect(wait && ready_.empty() && sent_.empty());
    delivered += deliver(ready_);
    delivered += deliver(sent_);
  } while (delivered == 0 && more_events_);
  return delivered;
}

// Handles the entries that are in the queue now. If a handler adds an entry, the new entry waits for the next
// iteration.
unsigned EpollPort::deliver(std::deque<Ready>& queue) {
  unsigned delivered = 0;
  for (std::size_t left = queue.size(); left > 0 && !queue.empty(); --left) {
    const Ready ready = queue.front();
    queue.pop_front();
    delivered += deliver(ready);
  }
  return delivered;
}

unsigned EpollPort::deliver(const Ready& ready) {
  if (ready.operation != nullptr) {
    ready.operation->in_flight = false;
    ready.operation->handler(*ready.operation, {.result = ready.result});
    return 1;
  }
  unsigned delivered = 0;
  if ((ready.events & readable) != 0) delivered += attempt(ready.fd, &Socket::reader, ready.events);
  if ((ready.events & writable) != 0) delivered += attempt(ready.fd, &Socket::writer, ready.events);
  return delivered;
}

// Tries the operation that waits for this descriptor; `side` selects the reader or the writer. Returns whether the
// operation had a result. If no operation is waiting, the event can be ignored, because each new operation is tried
// once without an event.
bool EpollPort::attempt(Fd fd, Waiting Socket::* side, std::uint32_t events) {
  Waiting& waiting = socket_of(fd).*side;
  if (waiting.operation == nullptr) return false;
  Operation& operation = *waiting.operation;
  Completion completion = waiting.attempt();
  if (completion.result == -EAGAIN) {
    completion.result = watch(fd);
    if (completion.result == 0) return false;
  }
  if (completion.more) {
    // A receive that did not fill its buffer has read everything. New data will cause a new event.
    const bool all_read = !completion.buffer.empty() && completion.buffer.size() < buffer_bytes_;
    if (!all_read || (events & last_events) != 0) ready_.push_back({.fd = fd, .events = events});
  } else {
    waiting = {};
    operation.in_flight = false;
  }
  operation.handler(operation, completion);
  if (!completion.more) forget_if_unused(fd);
  return true;
}

}  // namespace hayward::ring
