// Coroutines for work that needs several ring operations. They are easier to understand than chains of callbacks. A
// Task<T> returns a value to the coroutine that awaits it. A BackgroundTask runs by itself until it ends. The same code
// runs on the simulated ring.
//
// g++ 12 generates wrong code for a co_await inside the condition of an `if` or `while`, and rejects a braced list
// inside co_await. So first store the awaited result in a variable, for example in the initializer of the `if`.
// Owner: the log. One shard; nothing here is shared between threads.
#pragma once

#include <coroutine>
#include <exception>
#include <functional>
#include <optional>
#include <utility>

#include "engine/host/ring/ring.h"
#include "schemas/runtime/assert.h"

namespace hayward::log {

// A coroutine that returns a T to the coroutine that awaits it. It starts when it is awaited or when start() is called.
template <class T>
class [[nodiscard]] Task {
 public:
  struct promise_type {
    std::optional<T> value;
    std::coroutine_handle<> waiter = std::noop_coroutine();

    struct ToWaiter {
      bool await_ready() noexcept { return false; }
      std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> self) noexcept {
        return self.promise().waiter;
      }
      void await_resume() noexcept {}
    };
    Task get_return_object() { return Task(std::coroutine_handle<promise_type>::from_promise(*this)); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    ToWaiter final_suspend() noexcept { return {}; }
    template <class U>
    void return_value(U&& v) {
      value.emplace(std::forward<U>(v));
    }
    void unhandled_exception() { std::terminate(); }
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Task& operator=(Task&&) = delete;
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const noexcept { return false; }
  std::coroutine_handle<> await_suspend(std::coroutine_handle<> waiter) noexcept {
    handle_.promise().waiter = waiter;
    return handle_;
  }
  T await_resume() { return std::move(*handle_.promise().value); }

  // For callers that are not coroutines: call start(), run the port until done() is true, then call take(). wait()
  // below does this.
  void start() { handle_.resume(); }
  bool done() const { return handle_.done(); }
  T take() { return await_resume(); }

 private:
  explicit Task(std::coroutine_handle<promise_type> handle) : handle_(handle) {}
  std::coroutine_handle<promise_type> handle_;
};

// Runs the port until the task is done. For start-up code and tools only, never inside the loop of a shard.
template <class T>
T wait(ring::Port& port, Task<T> step) {
  step.start();
  while (!step.done()) port.run_once(true);
  return step.take();
}

// The running background tasks of one owner. The destructor also destroys tasks that have not finished; this is safe
// only if the port will not run again.
class TaskScope {
 public:
  struct Link {
    Link* before = nullptr;
    Link* after = nullptr;
    std::coroutine_handle<> frame;
  };

  TaskScope() = default;
  TaskScope(const TaskScope&) = delete;
  TaskScope& operator=(const TaskScope&) = delete;
  ~TaskScope() { destroy_all(); }

  void destroy_all() {
    on_idle_ = nullptr;
    while (first_) first_->frame.destroy();
  }

  bool idle() const { return first_ == nullptr; }
  // Calls `then` one time, as soon as no task is running. `then` may destroy this object.
  void when_idle(std::function<void()> then) {
    if (idle()) return then();
    on_idle_ = std::move(then);
  }

  void add(Link& link) {
    link.after = first_;
    if (first_) first_->before = &link;
    first_ = &link;
  }
  void remove(Link& link) {
    (link.before ? link.before->after : first_) = link.after;
    if (link.after) link.after->before = link.before;
    if (first_ || !on_idle_) return;
    const auto then = std::exchange(on_idle_, nullptr);
    then();
  }

 private:
  Link* first_ = nullptr;
  std::function<void()> on_idle_;
};

// A member coroutine. Its class must have a function tasks(), which returns a TaskScope. The coroutine runs immediately
// up to its first suspension, and destroys itself at the end.
struct BackgroundTask {
  struct promise_type {
    template <class Owner, class... Arguments>
    explicit promise_type(Owner& owner, Arguments&&...) : scope(owner.tasks()) {
      link.frame = std::coroutine_handle<promise_type>::from_promise(*this);
      scope.add(link);
    }
    ~promise_type() { scope.remove(link); }
    promise_type(const promise_type&) = delete;

    BackgroundTask get_return_object() { return {}; }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }

    TaskScope& scope;
    TaskScope::Link link;
  };
};

// Awaits one operation of the ring port and returns Completion::result. `submit` is called with (Port&, Operation&).
template <class Submit>
class [[nodiscard]] Io {
 public:
  Io(ring::Port& port, Submit submit) : port_(port), submit_(std::move(submit)) {}
  Io(const Io&) = delete;

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiter) {
    waiter_ = waiter;
    operation_.owner = this;
    operation_.handler = [](ring::Operation& self, const ring::Completion& completion) {
      auto& io = *static_cast<Io*>(self.owner);
      io.result_ = completion.result;
      io.waiter_.resume();
    };
    submit_(port_, operation_);
  }
  std::int32_t await_resume() const noexcept { return result_; }

 private:
  ring::Port& port_;
  Submit submit_;
  ring::Operation operation_;
  std::coroutine_handle<> waiter_;
  std::int32_t result_ = 0;
};

}  // namespace hayward::log
