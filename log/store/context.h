// State that all parts of the log share: the ring port, the options, the callbacks, the failure state, the running
// tasks, timers that end early when the log closes, and file handles that close after their last use.
// Owner: the log. Runs on shard 0.
#pragma once

#include <coroutine>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/host/driver/ports.h"
#include "engine/host/ring/ring.h"
#include "log/io/error.h"
#include "log/io/names.h"
#include "log/io/task.h"
#include "log/store/options.h"

namespace hayward::log {

class Context;

// An open file descriptor with a reference count. The ring closes it when the last reference is gone.
class OpenFile {
 public:
  OpenFile(Context& context, ring::Fd fd, bool for_replica = false)
      : context_(context), fd_(fd), for_replica_(for_replica) {}
  OpenFile(const OpenFile&) = delete;
  ~OpenFile();
  ring::Fd fd() const { return fd_; }

 private:
  Context& context_;
  ring::Fd fd_;
  bool for_replica_;
};
using OpenFilePtr = std::shared_ptr<OpenFile>;

// A gate that coroutines can wait for: `co_await gate.opened()` continues when another coroutine calls release().
class Gate {
 public:
  struct Opened {
    Gate& gate;
    bool await_ready() const noexcept { return gate.open_; }
    void await_suspend(std::coroutine_handle<> waiter) { gate.waiters_.push_back(waiter); }
    void await_resume() const noexcept {}
  };

  Gate() = default;
  Gate(const Gate&) = delete;
  bool is_open() const { return open_; }
  Opened opened() { return Opened{*this}; }
  void shut() { open_ = false; }
  // Opens the gate and resumes the waiting coroutines inside this call, in the order in which they began to wait.
  void release() {
    open_ = true;
    for (const std::coroutine_handle<> waiter : std::exchange(waiters_, {})) waiter.resume();
  }

 private:
  bool open_ = true;
  std::vector<std::coroutine_handle<>> waiters_;
};

class Context {
 public:
  Context(ring::Port& the_port, LogOptions the_options);
  Context(const Context&) = delete;

  ring::Port& port;
  const LogOptions options;
  const std::string directory;  // the directory of the partition __cluster_metadata-0
  driver::LogEvents events;
  std::set<std::string> newly_set_aside;  // names of the files whose age AsideExpiry does not count yet

  std::string path(std::string_view name) const { return join_path(directory, name); }
  TaskScope& tasks() { return tasks_; }
  OpenFilePtr adopt(ring::Fd fd) { return std::make_shared<OpenFile>(*this, fd); }
  // Opens a file to read from it for a replica; null after an error. Waits while max_files_for_replicas are open, so
  // that many replicas cannot take the descriptors that the log needs for writing.
  Task<OpenFilePtr> open_for_replica(std::string file);
  // Writes everything to stable storage. Returns 0 or -errno.
  Task<std::int32_t> write_durably(ring::Fd fd, std::vector<iovec> parts, std::uint64_t offset);
  Task<std::int32_t> write_durably(ring::Fd fd, Bytes bytes, std::uint64_t offset);

  // Reports the first failure. After a failure, the log is never written again.
  void fail(const LogError& error);
  bool failed() const { return failed_; }
  // Ends all sleeps early. Later sleeps end immediately.
  void begin_close();
  // True if the log has failed or is closing. Snapshots are then no longer read or written.
  bool stopped() const { return failed_ || closing_; }

  // Destroys all unfinished tasks and leaves the open files to the operating system. A log that was not closed needs
  // this, for example in a simulated crash. Must be called before any object that a task uses is destroyed.
  void abandon();

  // Awaitable. Gives true after `ms` milliseconds, or false if the log closes earlier or the timer fails.
  class Sleep;
  Sleep sleep_ms(std::int64_t ms);

 private:
  friend class OpenFile;
  BackgroundTask close_soon(ring::Fd fd, bool for_replica);
  void pass_turn_to_open();

  int files_for_replicas_ = 0;
  std::deque<Gate*> waiting_to_open_;
  bool failed_ = false;
  bool closing_ = false;
  bool abandoned_ = false;
  Sleep* sleeping_ = nullptr;
  TaskScope tasks_;
};

class Context::Sleep {
 public:
  Sleep(Context& context, std::int64_t ms) : context_(context), ms_(ms) {}
  Sleep(const Sleep&) = delete;
  ~Sleep() { unlink(); }

  bool await_ready() const noexcept { return context_.closing_; }
  void await_suspend(std::coroutine_handle<> waiter);
  bool await_resume() const noexcept { return elapsed_ && !context_.closing_; }
  // Cancels the timeout. The waiting coroutine continues when both the timeout and its cancellation have completed.
  void cancel();

 private:
  friend class Context;
  void complete();
  void unlink();

  Context& context_;
  std::int64_t ms_;
  ring::Operation timeout_;
  ring::Operation cancel_;
  int outstanding_ = 0;
  bool elapsed_ = false;
  bool linked_ = false;
  Sleep* before_ = nullptr;
  Sleep* after_ = nullptr;
  std::coroutine_handle<> waiter_;
};

inline Context::Sleep Context::sleep_ms(std::int64_t ms) { return Sleep(*this, ms); }

}  // namespace hayward::log
