// See system_port.h.
#include "engine/host/ring/system_port.h"

#include <dirent.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>

#include "engine/host/ring/wall_clock.h"

namespace hayward::ring {
namespace {

void turn_on(Fd fd, int level, int option) {
  const int one = 1;
  setsockopt(fd, level, option, &one, sizeof one);
}

Fd fail_and_close(Fd fd) {
  const int error = errno;
  ::close(fd);
  return -error;
}

}  // namespace

Fd SystemPort::make_socket(int family) {
  const Fd fd = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC | socket_flags_, 0);
  if (fd < 0) return -errno;
  if (family != AF_UNIX) turn_on(fd, IPPROTO_TCP, TCP_NODELAY);
  return fd;
}

Fd SystemPort::make_listener(const sockaddr* address, socklen_t length, int backlog) {
  const Fd fd = make_socket(address->sa_family);
  if (fd < 0) return fd;
  turn_on(fd, SOL_SOCKET, SO_REUSEADDR);
  if (address->sa_family == AF_INET6) {
    // A listener on [::] must also accept IPv4 connections, as Java's listeners do. The system's default may differ.
    const int off = 0;
    setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  }
  if (::bind(fd, address, length) != 0 || ::listen(fd, backlog) != 0) return fail_and_close(fd);
  return fd;
}

int SystemPort::local_address(Fd fd, sockaddr_storage& out) {
  socklen_t length = sizeof out;
  return ::getsockname(fd, reinterpret_cast<sockaddr*>(&out), &length) == 0 ? 0 : -errno;
}

int SystemPort::peer_address(Fd fd, sockaddr_storage& out) {
  socklen_t length = sizeof out;
  return ::getpeername(fd, reinterpret_cast<sockaddr*>(&out), &length) == 0 ? 0 : -errno;
}

void SystemPort::keep_alive(Fd fd, int tries) {
  const int seconds = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
  setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
  setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &tries, sizeof tries);
  turn_on(fd, SOL_SOCKET, SO_KEEPALIVE);
}

void SystemPort::set_receive_buffer(Fd fd, int bytes) { setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes); }

std::int8_t SystemPort::peer_window_scale(Fd fd) {
  tcp_info info{};
  socklen_t length = sizeof info;
  if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length) != 0 || (info.tcpi_options & TCPI_OPT_WSCALE) == 0)
    return -1;
  return static_cast<std::int8_t>(info.tcpi_snd_wscale);
}

std::int64_t SystemPort::now_ns() const { return system_mono_ns(); }

std::int64_t SystemPort::wall_ms() const { return system_wall_ms(); }

// --- blocking functions

std::vector<std::string> SystemPort::list_directory(const char* path, int& error) {
  error = 0;
  std::vector<std::string> names;
  DIR* directory = ::opendir(path);
  if (directory == nullptr) {
    error = -errno;
    return names;
  }
  errno = 0;
  while (const dirent* entry = ::readdir(directory)) {
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  error = -errno;
  ::closedir(directory);
  std::sort(names.begin(), names.end());
  return names;
}

std::int64_t SystemPort::file_size(const char* path) {
  struct stat status{};
  return ::stat(path, &status) == 0 ? status.st_size : -errno;
}

int SystemPort::try_lock(Fd fd) {
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  return ::fcntl(fd, F_OFD_SETLK, &whole) == 0 ? 0 : -errno;
}

void SystemPort::drop_cache(Fd fd, std::uint64_t offset, std::uint64_t length) {
  posix_fadvise(fd, static_cast<off_t>(offset), static_cast<off_t>(length), POSIX_FADV_DONTNEED);
}

}  // namespace hayward::ring
