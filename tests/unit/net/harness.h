// A fixture with a Server on a real ring, a handler that stores all requests, and simple clients on the loopback
// interface. Everything runs on the thread of the test, which runs the ring until a condition is true or ten seconds
// have passed.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/text.h"
#include "net/inbound/server.h"
#include "schemas/runtime/writer.h"
#include "tests/unit/real_port.h"

namespace hayward::net {

inline constexpr core::ServedApi test_apis[] = {
    {1, 4, 18, 12, true}, {18, 0, 4, 3, true}, {19, 2, 7, 5, true}, {63, 0, 2, 0, true}, {30000, 0, 0, 0, false}};

inline void append(Buffer& to, std::string_view text) {
  const Bytes bytes = as_bytes(text);
  to.insert(to.end(), bytes.begin(), bytes.end());
}

inline Buffer size_prefix(std::int32_t size) {
  Buffer out(4);
  Writer(out).write_i32(size);
  return out;
}

inline sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

// Makes a request frame with header version 1, or version 2 if `flexible` is set.
inline Buffer request_frame(std::int16_t key, std::int16_t version, std::int32_t correlation_id, std::string_view body,
                            bool flexible = false) {
  Buffer out(4 + 2 + 2 + 4 + 2 + 4 + (flexible ? 1 : 0) + body.size());
  Writer writer(out);
  writer.write_i32(static_cast<std::int32_t>(out.size() - 4));
  writer.write_i16(key);
  writer.write_i16(version);
  writer.write_i32(correlation_id);
  writer.write_string("test", /*compact=*/false);
  if (flexible) writer.write_uvarint(0);
  writer.write_raw(as_bytes(body));
  return out;
}

struct KeptRequest {
  core::ConnectionId connection;
  std::int16_t api_key = 0;
  std::int16_t api_version = 0;
  std::int32_t correlation_id = 0;
  std::string client_id;
  std::string body;
  std::string listener;
  MonoTime arrival;
  core::ClientAddress address;
  bool cut = false;
  std::string user;  // empty: the client has not authenticated
};

inline KeptRequest keep(const core::Request& r) {
  return {r.connection,
          r.api_key,
          r.api_version,
          r.correlation_id,
          std::string(r.client_id.value_or("<null>")),
          std::string(as_text(r.body)),
          std::string(r.listener),
          r.arrival,
          r.client_address,
          r.cut,
          r.client == nullptr ? "" : r.client->name};
}

// A non-blocking client socket.
class Client {
 public:
  explicit Client(std::uint16_t port, int receive_buffer_bytes = 0) {
    fd_ = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (receive_buffer_bytes > 0) {
      ::setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &receive_buffer_bytes, sizeof(receive_buffer_bytes));
    }
    const sockaddr_in address = loopback(port);
    const int result = ::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
    EXPECT_TRUE(result == 0 || errno == EINPROGRESS) << std::strerror(errno);
    pollfd wait{.fd = fd_, .events = POLLOUT, .revents = 0};
    EXPECT_EQ(::poll(&wait, 1, 60'000), 1);
  }
  ~Client() { close(); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void close() {
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
  }
  // Sends as many bytes as the socket accepts now.
  std::size_t send_some(Bytes bytes) {
    const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return sent < 0 ? 0 : static_cast<std::size_t>(sent);
  }
  void send_all(Bytes bytes) { EXPECT_EQ(send_some(bytes), bytes.size()); }
  void send_all(std::string_view text) { send_all(as_bytes(text)); }

  // Receives up to `limit` of the bytes that have arrived. Returns false if the server has closed the connection.
  bool receive(std::size_t limit = SIZE_MAX) {
    std::byte room[65536];
    while (limit > 0 && !ended_) {
      const ssize_t got = ::recv(fd_, room, std::min(limit, sizeof(room)), MSG_DONTWAIT);
      if (got < 0 && (errno == EAGAIN || errno == EINTR)) break;
      if (got <= 0) {
        ended_ = true;
        break;
      }
      received_.insert(received_.end(), room, room + got);
      limit -= static_cast<std::size_t>(got);
    }
    return !ended_;
  }
  bool ended() {
    receive();
    return ended_;
  }
  // Returns the payload of the next complete frame as text, or an empty string if there is none yet.
  std::string next_frame() {
    receive();
    if (received_.size() < 4) return {};
    std::size_t size = 0;
    for (int i = 0; i < 4; ++i) size = size << 8 | std::to_integer<std::size_t>(received_[static_cast<std::size_t>(i)]);
    if (received_.size() < 4 + size) return {};
    std::string frame(as_text(Bytes(received_).subspan(4, size)));
    received_.erase(received_.begin(), received_.begin() + 4 + static_cast<std::ptrdiff_t>(size));
    return frame;
  }
  std::size_t received_bytes() const { return received_.size(); }
  Buffer take_received() { return std::exchange(received_, {}); }

 private:
  int fd_ = -1;
  bool ended_ = false;
  Buffer received_;
};

class NetTest : public ::testing::Test {
 protected:
  void SetUp() override { port_ = open_real_port(ring_options_); }
  void TearDown() override {
    if (server_ == nullptr) return;
    if (!stopped_) {
      server_->stop([this] { stopped_ = true; });
      EXPECT_TRUE(until([this] { return stopped_; }));
    }
    EXPECT_EQ(server_->stats().connections, 0u);
    EXPECT_EQ(server_->stats().buffered_bytes, 0u);
    port_.reset();  // destroy the ring first, so that no operation can use the server
  }

  void start(const ServerConfig& config = {}, int send_buffer_bytes = 102400) {
    const ListenerSpec spec{.name = "CONTROLLER", .host = "127.0.0.1", .send_buffer_bytes = send_buffer_bytes};
    auto listeners = open_listeners({&spec, 1});
    ASSERT_TRUE(listeners.has_value()) << listeners.error();
    listen_port_ = listeners->front().port;
    listeners->front().security = security_;
    driver::NetEvents events{.arrived = [this](const core::Request& r) { arrived_.push_back(keep(r)); },
                             .request = [this](const core::Request& r) { handle(r); },
                             .closed = [this](core::ConnectionId id) { closed_.push_back(id); },
                             .postponed = postponed_,
                             .crowded = [this] { ++crowded_; }};
    server_ = std::make_unique<Server>(*port_, config, test_apis, std::move(events),
                                       [this](core::LogLevel, std::string text) { lines_.push_back(text); });
    server_->listen(std::move(*listeners), voters_);
  }

  void handle(const core::Request& request) {
    requests_.push_back(keep(request));
    if (on_request_) on_request_(requests_.back());
  }
  // Answers each request with "re:" and its body.
  void echo() {
    on_request_ = [this](const KeptRequest& r) { server_->reply(r.connection, to_buffer("re:" + r.body)); };
  }

  // Runs the ring until `condition` is true. Returns false after ten seconds.
  bool until(const std::function<bool()>& condition) {
    const std::int64_t give_up_ns = port_->now_ns() + ms_to_ns(60'000);
    while (!condition()) {
      if (port_->now_ns() > give_up_ns) return false;
      if (port_->run_once(false) == 0) ::sched_yield();
    }
    return true;
  }
  // Runs the ring for some time, so that running work can finish and unwanted events have time to happen.
  void run_for(std::int64_t ms = 30) {
    const std::int64_t until_ns = port_->now_ns() + ms_to_ns(ms);
    // On a busy machine, the time can pass while this thread does not run.
    for (int rounds = 0; rounds < 10 || port_->now_ns() < until_ns; ++rounds) {
      if (port_->run_once(false) == 0) ::sched_yield();
    }
  }
  std::string wait_frame(Client& client) {
    std::string frame;
    EXPECT_TRUE(until([&] { return !(frame = client.next_frame()).empty(); }));
    port_->run_once(false);  // the client may have the response before the server knows that it was sent
    return frame;
  }
  std::uint64_t closed_for(CloseReason reason) const { return server_->stats().closed_for(reason); }

  ring::RingOptions ring_options_;
  std::unique_ptr<ring::Port> port_;
  std::unique_ptr<Server> server_;
  int crowded_ = 0;
  std::shared_ptr<const ListenerSecurity> security_;  // must be set before start(); null: PLAINTEXT
  Voters voters_;                                     // must be set before start()
  std::uint16_t listen_port_ = 0;
  std::deque<KeptRequest> requests_;
  std::vector<KeptRequest> arrived_;
  std::vector<core::ConnectionId> closed_;
  std::vector<std::string> lines_;
  std::function<void(const KeptRequest&)> on_request_;
  std::function<bool(const core::Request&, bool others_wait)> postponed_;  // must be set before start()
  bool stopped_ = false;
};

}  // namespace hayward::net
