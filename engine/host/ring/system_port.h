// The part of a ring::Port that is the same for io_uring and epoll: normal system calls.
// Owner: one shard. Runs on the shard's thread.
#pragma once

#include <string>
#include <vector>

#include "engine/host/ring/ring.h"

namespace hayward::ring {

class SystemPort : public Port {
 public:
  Fd make_socket(int family) override;
  Fd make_listener(const sockaddr* address, socklen_t length, int backlog) override;
  int local_address(Fd, sockaddr_storage& out) override;
  int peer_address(Fd, sockaddr_storage& out) override;
  void keep_alive(Fd, int tries) override;
  void set_receive_buffer(Fd, int bytes) override;
  std::int8_t peer_window_scale(Fd) override;

  std::int64_t now_ns() const override;
  std::int64_t wall_ms() const override;

  std::vector<std::string> list_directory(const char* path, int& error) override;
  std::int64_t file_size(const char* path) override;
  int try_lock(Fd) override;
  void drop_cache(Fd, std::uint64_t offset, std::uint64_t length) override;

 protected:
  // `socket_flags` is SOCK_NONBLOCK if the port itself makes the system calls for sockets, and otherwise 0.
  explicit SystemPort(int socket_flags) : socket_flags_(socket_flags) {}

 private:
  int socket_flags_;
};

}  // namespace hayward::ring
