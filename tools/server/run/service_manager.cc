// See service_manager.h.
#include "tools/server/run/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>

namespace hayward::tools {
namespace {

std::int64_t number_in_environment(const char* name) {
  const char* text = std::getenv(name);
  return text == nullptr ? 0 : std::strtoll(text, nullptr, 10);
}

}  // namespace

ServiceManager::ServiceManager(ring::Port& port)
    : port_(port), watchdog_(port, [](void* owner) { static_cast<ServiceManager*>(owner)->on_watchdog(); }, this) {
  if (const char* path = std::getenv("NOTIFY_SOCKET")) socket_ = path;
  const std::int64_t process = number_in_environment("WATCHDOG_PID");
  // The watchdog message is due after half of the watchdog timeout, as systemd recommends.
  if (process == 0 || process == ::getpid()) watchdog_ns_ = number_in_environment("WATCHDOG_USEC") * 1000 / 2;
}

void ServiceManager::ready() {
  send("READY=1");
  if (!socket_.empty() && watchdog_ns_ > 0) watchdog_.set(port_.now_ns() + watchdog_ns_);
}

void ServiceManager::on_watchdog() {
  send("WATCHDOG=1");
  watchdog_.set(port_.now_ns() + watchdog_ns_);
}

// An error is ignored: the controller also works without systemd.
void ServiceManager::send(const std::string& message) const {
  sockaddr_un address{};
  if (socket_.empty() || socket_.size() >= sizeof address.sun_path) return;
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, socket_.data(), socket_.size());
  if (socket_[0] == '@') address.sun_path[0] = '\0';  // an abstract socket address
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return;
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  ::sendto(fd, message.data(), message.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address), length);
  ::close(fd);
}

}  // namespace hayward::tools
