#include "net/system/background.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace hayward::net {

// The threads share the ownership of this object, because they may still run when the Background is destroyed.
struct Background::Shared {
  explicit Shared(int event_fd) : fd(event_fd) {}
  ~Shared() { ::close(fd); }
  const int fd;
  std::mutex mutex;
  std::deque<std::function<void()>> done;
};

Background::Background(ring::Port& port) : port_(port) {
  wake_up_.owner = this;
  wake_up_.handler = [](ring::Operation& self, const ring::Completion& completion) {
    static_cast<Background*>(self.owner)->on_wake_up(completion);
  };
}

bool Background::run(std::function<void()> work, std::function<void()> done) {
  if (shared_ == nullptr) {
    const int fd = ::eventfd(0, EFD_CLOEXEC);
    if (fd < 0) return false;
    shared_ = std::make_shared<Shared>(fd);
    wait();
  }
  try {
    std::thread([shared = shared_, work, done]() mutable {
      work();
      const std::lock_guard lock(shared->mutex);
      shared->done.push_back(std::move(done));
      ::eventfd_write(shared->fd, 1);
    }).detach();
  } catch (const std::system_error&) {
    return false;
  }
  return true;
}

void Background::wait() { port_.read(wake_up_, shared_->fd, counter_, 0); }

void Background::on_wake_up(const ring::Completion& completion) {
  if (completion.result == -ECANCELED) return;
  std::deque<std::function<void()>> done;
  {
    const std::lock_guard lock(shared_->mutex);
    done.swap(shared_->done);
  }
  wait();
  for (const auto& each : done) each();
}

}  // namespace hayward::net
