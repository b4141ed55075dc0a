// A second stack for the signal handlers of one thread. Without it, a thread whose stack has overflowed cannot run the
// handler that reports the crash.
// The thread that creates it must also destroy it.
#pragma once

#include <csignal>
#include <cstddef>
#include <memory>

namespace hayward::shard {

class SignalStack {
 public:
  SignalStack() {
    stack_t stack{};
    if (::sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;  // a sanitizer has set one
    memory_ = std::make_unique_for_overwrite<std::byte[]>(size);
    stack.ss_sp = memory_.get();
    stack.ss_flags = 0;
    stack.ss_size = size;
    ::sigaltstack(&stack, nullptr);
  }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;
  ~SignalStack() {
    stack_t none{};
    none.ss_flags = SS_DISABLE;
    if (memory_) ::sigaltstack(&none, nullptr);
  }

 private:
  static constexpr std::size_t size = 65536;  // the pages are not touched until a signal comes
  std::unique_ptr<std::byte[]> memory_;
};

}  // namespace hayward::shard
