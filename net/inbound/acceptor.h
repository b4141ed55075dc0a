// Accepts connections on one listening socket. It can be paused: new connections then wait in the backlog of the
// kernel.
// Owner: the Server, which must not move or destroy this object before is_closed() is true. Runs on the shard of the
// server.
#pragma once

#include <cstdint>
#include <functional>

#include "engine/host/ring/ring.h"
#include "net/inbound/listener.h"

namespace hayward::net {

class Acceptor {
 public:
  struct Events {
    std::function<void(const Acceptor&, ring::Fd)> accepted;
    std::function<void(const Acceptor&, int error)> failed;  // accepting has failed, and the acceptor is now paused
    std::function<void()> closed;
  };

  // Call resume() to start accepting.
  Acceptor(ring::Port& port, OpenListener listener, Events events);
  Acceptor(const Acceptor&) = delete;
  Acceptor& operator=(const Acceptor&) = delete;

  void resume();
  // Pauses. A few more connections may still be accepted.
  void pause();
  // Stops forever and closes the socket. Calls `closed` when that is done.
  void close();
  bool is_closed() const { return state_ == State::closed; }
  const OpenListener& listener() const { return listener_; }

 private:
  enum class State : std::uint8_t { paused, accepting, closing, closed };
  void on_accept(const ring::Completion& completion);
  void update();

  ring::Port& port_;
  OpenListener listener_;
  Events events_;
  State state_ = State::paused;
  ring::Operation accept_;
  ring::Operation cancel_;
  ring::Operation close_;
};

}  // namespace hayward::net
