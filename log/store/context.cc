#include "log/store/context.h"

#include <cerrno>

#include "engine/base/time.h"
#include "log/io/files.h"

namespace hayward::log {
namespace {

Task<std::int32_t> write_then_sync(ring::Port& port, ring::Fd fd, std::vector<iovec> parts, std::uint64_t offset) {
  std::int32_t result = co_await write_fully(port, fd, std::move(parts), offset, false);
  if (result == 0) result = co_await sync_file(port, fd);
  co_return result;
}

}  // namespace

OpenFile::~OpenFile() {
  if (!context_.abandoned_) context_.close_soon(fd_, for_replica_);
}

Context::Context(ring::Port& the_port, LogOptions the_options)
    : port(the_port),
      options(std::move(the_options)),
      directory(join_path(options.directory, partition_directory_name)) {}

Task<std::int32_t> Context::write_durably(ring::Fd fd, std::vector<iovec> parts, std::uint64_t offset) {
  if (options.separate_sync) return write_then_sync(port, fd, std::move(parts), offset);
  return write_fully(port, fd, std::move(parts), offset, true);
}

Task<std::int32_t> Context::write_durably(ring::Fd fd, Bytes bytes, std::uint64_t offset) {
  return write_durably(fd, std::vector<iovec>{as_iovec(bytes)}, offset);
}

void Context::abandon() {
  abandoned_ = true;
  tasks_.destroy_all();
}

Task<OpenFilePtr> Context::open_for_replica(std::string file) {
  if (files_for_replicas_ < options.files_for_replicas) {
    ++files_for_replicas_;
  } else {
    Gate turn;
    turn.shut();
    waiting_to_open_.push_back(&turn);
    co_await turn.opened();
  }
  const std::int32_t fd = co_await open_file(port, file, O_RDONLY);
  if (fd >= 0) co_return std::make_shared<OpenFile>(*this, fd, true);
  pass_turn_to_open();
  co_return OpenFilePtr();
}

void Context::pass_turn_to_open() {
  if (waiting_to_open_.empty()) {
    --files_for_replicas_;
    return;
  }
  Gate* const next = waiting_to_open_.front();
  waiting_to_open_.pop_front();
  next->release();
}

BackgroundTask Context::close_soon(ring::Fd fd, bool for_replica) {
  co_await close_file(port, fd);
  if (for_replica) pass_turn_to_open();
}

void Context::fail(const LogError& error) {
  if (failed_) return;
  failed_ = true;
  // Every failure ends the process: see driver::LogEvents.
  if (events.failed) events.failed(error.to_line() + ". Hayward stops now. Start it again when the cause is removed");
}

void Context::begin_close() {
  closing_ = true;
  for (Sleep* sleep = sleeping_; sleep; sleep = sleep->after_) sleep->cancel();
}

void Context::Sleep::await_suspend(std::coroutine_handle<> waiter) {
  waiter_ = waiter;
  linked_ = true;
  after_ = context_.sleeping_;
  if (after_) after_->before_ = this;
  context_.sleeping_ = this;
  timeout_.owner = cancel_.owner = this;
  timeout_.handler = [](ring::Operation& self, const ring::Completion& completion) {
    auto& sleep = *static_cast<Sleep*>(self.owner);
    sleep.elapsed_ = completion.result == -ETIME;
    sleep.complete();
  };
  cancel_.handler = [](ring::Operation& self, const ring::Completion&) { static_cast<Sleep*>(self.owner)->complete(); };
  outstanding_ = 1;
  context_.port.timeout(timeout_, context_.port.now_ns() + ms_to_ns(ms_));
}

void Context::Sleep::cancel() {
  if (!timeout_.in_flight || cancel_.in_flight) return;
  ++outstanding_;
  context_.port.cancel(cancel_, timeout_);
}

void Context::Sleep::complete() {
  if (--outstanding_ > 0) return;
  unlink();
  waiter_.resume();
}

void Context::Sleep::unlink() {
  if (!linked_) return;
  linked_ = false;
  (before_ ? before_->after_ : context_.sleeping_) = after_;
  if (after_) after_->before_ = before_;
}

}  // namespace hayward::log
