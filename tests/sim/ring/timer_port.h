// A port that has only a clock, which the test controls, and timers. Derived classes define run_once.
// Owner: tests.
#pragma once

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/host/ring/ring.h"
#include "schemas/runtime/assert.h"

namespace hayward::sim {

class TimerPort : public ring::Port {
 public:
  using Operation = ring::Operation;
  using Fd = ring::Fd;

  void timeout(Operation& operation, std::int64_t deadline_ns) override {
    operation.in_flight = true;
    timers_.emplace_back(deadline_ns, &operation);
  }
  void cancel(Operation& operation, Operation& target) override {
    operation.in_flight = true;
    completed_.emplace_back(&operation, 0);
    if (std::erase_if(timers_, [&](const auto& timer) { return timer.second == &target; }) > 0) {
      completed_.emplace_back(&target, -ECANCELED);
    }
  }
  std::int64_t now_ns() const override { return now; }
  std::int64_t wall_ms() const override { return now / 1'000'000; }
  void wake() override {}

  Fd make_socket(int) override { return unsupported(); }
  Fd make_listener(const sockaddr*, socklen_t, int) override { return unsupported(); }
  int local_address(Fd, sockaddr_storage&) override { return unsupported(); }
  int peer_address(Fd, sockaddr_storage&) override { return unsupported(); }
  void keep_alive(Fd, int) override { unsupported(); }
  void set_receive_buffer(Fd, int) override { unsupported(); }
  std::int8_t peer_window_scale(Fd) override { return -1; }
  void accept_multishot(Operation&, Fd) override { unsupported(); }
  void connect(Operation&, Fd, const sockaddr*, socklen_t) override { unsupported(); }
  void recv_multishot(Operation&, Fd) override { unsupported(); }
  void recv(Operation&, Fd, MutableBytes) override { unsupported(); }
  void release_buffer(std::uint16_t) override { unsupported(); }
  void send(Operation&, Fd, std::span<const iovec>) override { unsupported(); }
  void shutdown(Operation&, Fd, int) override { unsupported(); }
  void close(Operation&, Fd) override { unsupported(); }
  void open(Operation&, const char*, int, unsigned) override { unsupported(); }
  void read(Operation&, Fd, MutableBytes, std::uint64_t) override { unsupported(); }
  void write(Operation&, Fd, std::span<const iovec>, std::uint64_t, bool) override { unsupported(); }
  void fsync(Operation&, Fd) override { unsupported(); }
  void truncate(Operation&, Fd, std::uint64_t) override { unsupported(); }
  void rename(Operation&, const char*, const char*) override { unsupported(); }
  void unlink(Operation&, const char*) override { unsupported(); }
  void make_directory(Operation&, const char*, unsigned) override { unsupported(); }
  void nop(Operation&) override { unsupported(); }
  std::vector<std::string> list_directory(const char*, int&) override { return {}; }
  std::int64_t file_size(const char*) override { return unsupported(); }
  int try_lock(Fd) override { return unsupported(); }
  void drop_cache(Fd, std::uint64_t, std::uint64_t) override { unsupported(); }

  std::int64_t now = 1'000'000'000;

 protected:
  using Completed = std::vector<std::pair<Operation*, std::int32_t>>;

  // Returns all cancellations, each followed by the timer that it has cancelled, and then the timers that are due.
  Completed take_due() {
    Completed due = std::exchange(completed_, {});
    std::erase_if(timers_, [&](const auto& timer) {
      if (timer.first > now) return false;
      due.emplace_back(timer.second, -ETIME);
      return true;
    });
    return due;
  }
  static void complete(const Completed& due) {
    for (const auto& [operation, result] : due) {
      operation->in_flight = false;
      operation->handler(*operation, {.result = result});
    }
  }
  bool has_completed() const { return !completed_.empty(); }
  // When the first timer is due; INT64_MAX if there is no timer.
  std::int64_t earliest_timer_ns() const {
    const auto least = std::ranges::min_element(timers_, {}, [](const auto& timer) { return timer.first; });
    return least == timers_.end() ? INT64_MAX : least->first;
  }

 private:
  static int unsupported() {
    HAYWARD_ASSERT(false, "this port supports only timers");
    return -1;
  }
  std::vector<std::pair<std::int64_t, Operation*>> timers_;
  Completed completed_;
};

}  // namespace hayward::sim
