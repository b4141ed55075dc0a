#include "net/inbound/handshakes.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <iterator>
#include <list>
#include <mutex>
#include <optional>
#include <span>
#include <thread>
#include <utility>
#include <vector>

#include "engine/host/shard/signal_stack.h"
#include "net/wire/limits.h"
#include "schemas/runtime/assert.h"

namespace hayward::net {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int check_idle_ms = 250;

// Whether the client has closed its connection while it waited for a long time. A health check, which sends nothing,
// has waited for nothing.
bool has_given_up(int fd, Clock::time_point since) {
  pollfd closed{fd, POLLRDHUP, 0};
  char first = 0;
  return Clock::now() - since > std::chrono::seconds(1) && ::poll(&closed, 1, 0) == 1 &&
         ::recv(fd, &first, 1, MSG_PEEK) == 1;
}

void set_blocking(int fd, bool blocking) {
  const int flags = ::fcntl(fd, F_GETFL);
  ::fcntl(fd, F_SETFL, blocking ? flags & ~O_NONBLOCK : flags | O_NONBLOCK);
}

}  // namespace

class Handshakes::Worker {
 public:
  Worker(std::int64_t idle_ms, std::size_t max_waiting_bytes, std::atomic<std::size_t>& waiting_bytes, int ended_event)
      : idle_(idle_ms),
        max_waiting_bytes_(max_waiting_bytes),
        epoll_(::epoll_create1(EPOLL_CLOEXEC)),
        event_(::eventfd(0, EFD_CLOEXEC)),
        ended_event_(ended_event),
        waiting_bytes_(waiting_bytes) {
    HAYWARD_ASSERT(epoll_ >= 0 && event_ >= 0 && ended_event_ >= 0, "three descriptors are free at start");
    watch(event_, EPOLLIN, nullptr, EPOLL_CTL_ADD);
    thread_ = std::thread([this] { run(); });
  }

  ~Worker() {
    stop();
    ::close(epoll_);
    ::close(event_);
  }

  std::size_t running() const { return running_; }

  void stop() {
    if (!thread_.joinable()) return;
    stopping_ = true;
    signal(event_);
    thread_.join();
    for (const Pending& pending : pending_) ::close(pending.fd());
    for (const Pending& pending : queued_) ::close(pending.fd());
    for (const Pending& pending : held_) ::close(pending.fd());
    for (const NewConnection& connection : new_) ::close(connection.fd);
    for (const NewConnection& connection : ended_) ::close(connection.fd);
    signal(ended_event_);
  }

  void begin(NewConnection connection) {
    ++running_;
    {
      const std::lock_guard lock(mutex_);
      new_.push_back(std::move(connection));
    }
    signal(event_);
  }

  bool take(NewConnection& ended) {
    const std::lock_guard lock(mutex_);
    if (ended_.empty()) return false;
    ended = std::move(ended_.front());
    ended_.pop_front();
    --running_;
    return true;
  }

 private:
  struct Pending {
    int fd() const { return handshake.connection().fd; }

    Handshake handshake;
    Buffer to_send{};
    std::size_t sent = 0;
    Clock::time_point active{};
    std::size_t waiting_bytes = 0;  // received bytes of an incomplete request
    Clock::time_point refuse_at{};  // when to send the refusal; only set for refused logins
    std::list<Pending>::iterator place{};
    bool begun = false;
    std::list<Pending>* list = nullptr;  // which contains `place`
  };

  static void signal(int event) {
    const std::uint64_t one = 1;
    (void)!::write(event, &one, sizeof(one));
  }

  void watch(int fd, std::uint32_t events, void* pending, int operation) {
    epoll_event event{};
    event.events = events;
    event.data.ptr = pending;
    ::epoll_ctl(epoll_, operation, fd, &event);
  }

  static void move_to_end(std::list<Pending>& list, Pending& pending) {
    list.splice(list.end(), *std::exchange(pending.list, &list), pending.place);
  }

  void run() {
    const shard::SignalStack signal_stack;
    std::array<epoll_event, 64> events;
    while (!stopping_) {
      const int count = ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), wait_ms());
      for (int i = 0; i < count; ++i) {
        auto* pending = static_cast<Pending*>(events[static_cast<std::size_t>(i)].data.ptr);
        if (pending == nullptr) accept_new();
        else if (events[static_cast<std::size_t>(i)].events & EPOLLOUT) send(*pending);
        else if (pending->begun) receive(*pending);
        else enqueue(*pending);
      }
      begin_queued();
      end_idle();
      end_refused();
    }
  }

  void enqueue(Pending& pending) {
    pending.active = Clock::now();
    move_to_end(queued_, pending);
  }

  void begin_queued() {
    for (std::size_t i = 0; i < handshakes_begun_at_once && !queued_.empty(); ++i) {
      Pending& pending = queued_.front();
      move_to_end(pending_, pending);
      pending.begun = true;
      watch(pending.fd(), EPOLLIN, &pending, EPOLL_CTL_MOD);
      if (has_given_up(pending.fd(), pending.active))
        end(pending, "the client gave up while others had their turn", core::Limit::handshake_queue);
      else receive(pending);
    }
  }

  int wait_ms() const {
    if (!queued_.empty()) return 0;
    if (held_.empty()) return check_idle_ms;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(held_.front().refuse_at - Clock::now());
    return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, check_idle_ms));
  }

  void accept_new() {
    std::uint64_t count = 0;
    (void)!::read(event_, &count, sizeof(count));
    std::list<NewConnection> arrived;
    {
      const std::lock_guard lock(mutex_);
      arrived.swap(new_);
    }
    for (NewConnection& connection : arrived) {
      set_blocking(connection.fd, false);
      pending_.push_back({.handshake = Handshake(std::move(connection)), .active = Clock::now()});
      Pending& pending = pending_.back();
      pending.place = std::prev(pending_.end());
      pending.list = &pending_;
      watch(pending.fd(), EPOLLIN | EPOLLONESHOT, &pending, EPOLL_CTL_ADD);
    }
  }

  void receive(Pending& pending) {
    std::array<std::byte, handshake_read_bytes> bytes;
    const ssize_t size = ::recv(pending.fd(), bytes.data(), bytes.size(), 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size < 0) return end(pending, std::strerror(errno));
    pending.active = Clock::now();
    move_to_end(pending_, pending);
    pending.handshake.receive(Bytes(bytes).first(static_cast<std::size_t>(size)), pending.to_send);
    const std::size_t waiting = pending.handshake.connection().text.size();
    waiting_bytes_ += waiting - std::exchange(pending.waiting_bytes, waiting);
    send(pending);
  }

  void send(Pending& pending) {
    while (pending.sent < pending.to_send.size()) {
      const Bytes rest = Bytes(pending.to_send).subspan(pending.sent);
      const ssize_t size = ::send(pending.fd(), rest.data(), rest.size(), MSG_NOSIGNAL);
      if (size < 0 && errno == EAGAIN) return watch(pending.fd(), EPOLLOUT, &pending, EPOLL_CTL_MOD);
      if (size <= 0) return end(pending, std::strerror(errno));
      pending.sent += static_cast<std::size_t>(size);
    }
    pending.to_send.clear();
    pending.sent = 0;
    go_on(pending);
  }

  // Called when everything is sent. Waits for more bytes from the client, or ends the handshake.
  void go_on(Pending& pending) {
    switch (pending.handshake.state()) {
      case Handshake::State::running: return wait_for_client(pending);
      case Handshake::State::complete: return end(pending, "");
      case Handshake::State::refused: return hold(pending);
      case Handshake::State::failed: return end(pending, pending.handshake.error());
    }
  }

  void wait_for_client(Pending& pending) {
    if (waiting_bytes_ > max_waiting_bytes_ && pending.waiting_bytes > handshake_read_bytes) {
      return end(pending, "too many requests of clients that have not logged in", core::Limit::login_memory);
    }
    watch(pending.fd(), EPOLLIN, &pending, EPOLL_CTL_MOD);
  }

  // A refused client gets its answer only after a delay, so that it cannot try many passwords in a short time.
  void hold(Pending& pending) {
    ::epoll_ctl(epoll_, EPOLL_CTL_DEL, pending.fd(), nullptr);
    const std::int64_t delay_ms = pending.handshake.connection().login->rules().failure_delay_ms;
    pending.refuse_at = Clock::now() + std::chrono::milliseconds(delay_ms);
    move_to_end(held_, pending);
  }

  void end_refused() {
    while (!held_.empty() && held_.front().refuse_at <= Clock::now()) {
      Pending& pending = held_.front();
      pending.handshake.refuse(pending.to_send);
      // The answer is short, so the socket takes all of it.
      if (!pending.to_send.empty())
        (void)!::send(pending.fd(), pending.to_send.data(), pending.to_send.size(), MSG_NOSIGNAL);
      end(pending, pending.handshake.error());
    }
  }

  void end_idle() {
    const auto oldest = Clock::now() - idle_;
    while (!pending_.empty() && pending_.front().active < oldest)
      end(pending_.front(), "no handshake in time", core::Limit::handshake_time);
  }

  void end(Pending& pending, std::string error, std::optional<core::Limit> limit = std::nullopt) {
    ::epoll_ctl(epoll_, EPOLL_CTL_DEL, pending.fd(), nullptr);
    NewConnection connection = pending.handshake.end(std::move(error));
    waiting_bytes_ -= pending.waiting_bytes;
    if (limit) connection.limit = limit;
    pending.list->erase(pending.place);
    if (connection.error.empty()) set_blocking(connection.fd, true);
    {
      const std::lock_guard lock(mutex_);
      ended_.push_back(std::move(connection));
    }
    signal(ended_event_);
  }

  const std::chrono::milliseconds idle_;
  const std::size_t max_waiting_bytes_;
  const int epoll_;
  const int event_;             // wakes this thread
  const int ended_event_;       // wakes the shard
  std::list<Pending> pending_;  // the client that was silent for the longest time comes first
  std::list<Pending> held_;     // refused logins, the oldest first
  std::list<Pending> queued_;   // clients whose first bytes are still unread; epoll does not report them
  std::atomic<std::size_t>& waiting_bytes_;
  std::size_t running_ = 0;  // only the shard uses it
  std::mutex mutex_;         // guards the two lists below; held for a few instructions only
  std::list<NewConnection> new_;
  std::list<NewConnection> ended_;
  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

Handshakes::Handshakes(ring::Port& port, std::size_t threads, std::int64_t idle_ms, std::size_t max_waiting_bytes,
                       Ended ended)
    : port_(port), ended_(std::move(ended)), ended_event_(::eventfd(0, EFD_CLOEXEC)) {
  while (workers_.size() < threads)
    workers_.push_back(std::make_unique<Worker>(idle_ms, max_waiting_bytes, waiting_bytes_, ended_event_));
  wake_up_.owner = this;
  wake_up_.handler = [](ring::Operation& self, const ring::Completion&) {
    static_cast<Handshakes*>(self.owner)->on_wake_up();
  };
  wait();
}

Handshakes::~Handshakes() {
  workers_.clear();
  ::close(ended_event_);
}

void Handshakes::begin(NewConnection connection) {
  const auto burden = [](const auto& worker) { return worker->running() / handshakes_per_thread; };
  (*std::ranges::min_element(workers_, {}, burden))->begin(std::move(connection));
}

// The worker notices the end of the connection. Only the shard closes descriptors, so `fd` cannot belong to another
// one.
void Handshakes::cancel(ring::Fd fd, CloseReason reason) {
  ::shutdown(fd, SHUT_RDWR);
  std::array<std::byte, handshake_read_bytes> unread;  // the worker would spend a millisecond on an answer to them
  (void)!::recv(fd, unread.data(), unread.size(), MSG_DONTWAIT);
  cancelled_[fd] = reason;
}

void Handshakes::wait() { port_.read(wake_up_, ended_event_, std::as_writable_bytes(std::span(&wake_ups_, 1)), 0); }

void Handshakes::on_wake_up() {
  if (stopped_) return stopped_();
  for (const auto& worker : workers_) {
    for (NewConnection connection; worker->take(connection);) {
      if (const auto cancelled = cancelled_.extract(connection.fd)) {
        connection.reason = cancelled.mapped();
        connection.error = to_text(connection.reason);
        connection.limit.reset();
      }
      if (!connection.error.empty()) ::close(connection.fd);
      ended_(std::move(connection));
    }
  }
  wait();
}

void Handshakes::stop(std::function<void()> stopped) {
  stopped_ = std::move(stopped);
  for (const auto& worker : workers_) worker->stop();
}

}  // namespace hayward::net
