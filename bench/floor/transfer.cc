// See transfer.h.
#include "bench/floor/transfer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <chrono>
#include <vector>

#include "bench/floor/durable_log.h"
#include "bench/floor/fail.h"

namespace hayward::bench {
namespace {

template <class Result>
Result checked(Result result, const char* call) {
  if (result < 0) fail(call, errno);
  return result;
}

[[noreturn]] void send_all(int listener, std::uint64_t connections, std::uint64_t bytes_each) {
  std::vector<int> sockets(connections);
  for (int& fd : sockets) fd = checked(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC), "accept");
  for (const int fd : sockets) {
    for (std::uint64_t left = bytes_each; left > 0;) {
      const Bytes piece = filler(left);
      left -= static_cast<std::uint64_t>(checked(::send(fd, piece.data(), piece.size(), MSG_NOSIGNAL), "send"));
    }
  }
  std::_Exit(0);
}

void receive_all(const sockaddr* address, std::uint64_t connections, std::uint64_t bytes_each) {
  std::vector<int> sockets(connections);
  for (int& fd : sockets) {
    fd = checked(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), "socket");
    checked(::connect(fd, address, sizeof(sockaddr_in)), "connect");
  }
  Buffer piece(filler(bytes_each).size());
  for (const int fd : sockets) {
    for (std::uint64_t left = bytes_each; left > 0;) {
      const ssize_t count = checked(::recv(fd, piece.data(), piece.size(), 0), "recv");
      if (count == 0) fail("the sender has ended early");
      left -= static_cast<std::uint64_t>(count);
    }
  }
}

}  // namespace

double transfer_ms(std::uint64_t connections, std::uint64_t bytes_each) {
  auto address = std::bit_cast<sockaddr>(
      sockaddr_in{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}});
  socklen_t length = sizeof address;
  const int on = 1;
  const int listener = checked(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), "socket");
  checked(::setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), "setsockopt");
  // Kafka's default. With larger buffers, the sender would run ahead until the kernel has no memory left for TCP.
  const int send_buffer_bytes = 102400;
  checked(::setsockopt(listener, SOL_SOCKET, SO_SNDBUF, &send_buffer_bytes, sizeof send_buffer_bytes), "setsockopt");
  checked(::bind(listener, &address, length), "bind");
  checked(::listen(listener, SOMAXCONN), "listen");
  checked(::getsockname(listener, &address, &length), "getsockname");
  const timeval patience{.tv_sec = 60, .tv_usec = 0};  // so that the sender does not outlive a receiver that has failed
  checked(::setsockopt(listener, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), "setsockopt");
  if (checked(::fork(), "fork") == 0) send_all(listener, connections, bytes_each);
  checked(::close(listener), "close");
  const auto begun = std::chrono::steady_clock::now();
  receive_all(&address, connections, bytes_each);
  const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - begun;
  checked(::wait(nullptr), "wait");
  return took.count();
}

}  // namespace hayward::bench
