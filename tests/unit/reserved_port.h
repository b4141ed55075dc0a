// A TCP port that belongs to one test. A port that was only found to be free can be given to another process at any
// time.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>

namespace hayward {

// Binds a socket to a free port. The kernel then gives this port to no other socket, not even to a client of this test.
// A server can still listen on it, because both sockets have SO_REUSEADDR. Until then, the port refuses connections.
class ReservedPort {
 public:
  // `host` is an IPv4 or IPv6 address.
  explicit ReservedPort(const char* host = "127.0.0.1") {
    sockaddr_in ipv4{};
    ipv4.sin_family = AF_INET;
    sockaddr_in6 ipv6{};
    ipv6.sin6_family = AF_INET6;
    if (::inet_pton(AF_INET, host, &ipv4.sin_addr) == 1 && bind(AF_INET, ipv4)) number_ = ntohs(ipv4.sin_port);
    if (::inet_pton(AF_INET6, host, &ipv6.sin6_addr) == 1 && bind(AF_INET6, ipv6)) number_ = ntohs(ipv6.sin6_port);
  }
  ~ReservedPort() { ::close(fd_); }
  ReservedPort(const ReservedPort&) = delete;
  ReservedPort& operator=(const ReservedPort&) = delete;

  // Returns 0 if this machine does not have the address.
  std::uint16_t number() const { return number_; }
  int fd() const { return fd_; }

 private:
  template <class Address>
  bool bind(int family, Address& address) {
    fd_ = ::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int on = 1;
    auto* plain = reinterpret_cast<sockaddr*>(&address);
    socklen_t length = sizeof address;
    return ::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 && ::bind(fd_, plain, length) == 0 &&
           ::getsockname(fd_, plain, &length) == 0;
  }

  int fd_ = -1;
  std::uint16_t number_ = 0;
};

}  // namespace hayward
