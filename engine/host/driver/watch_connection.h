// The watch connection to one broker (engine/core/control/brokers/broker_watch.h): searches a port that accepts it,
// keeps it, and opens a new one when it ends. Nothing is sent on it, so it is the same for every security protocol.
// Runs on shard 0.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "engine/core/event.h"
#include "engine/core/network_effects.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/ring/ring.h"

namespace hayward::driver {

class WatchConnection {
 public:
  struct Owner {
    ring::Port& port;
    std::int64_t session_ns;
    std::function<void(const core::WatchNews& news)> tell;
    std::function<void(WatchConnection& connection)> due;  // the connection waits for attempt()
    std::size_t sockets = 0;                               // of all connections
  };
  // The connection is due at once, without a call of Owner::due.
  WatchConnection(Owner& owner, core::WatchBroker watch);
  WatchConnection(const WatchConnection&) = delete;
  WatchConnection& operator=(const WatchConnection&) = delete;

  NodeId broker() const { return watch_.broker.id; }
  // Does nothing unless the connection is due.
  void attempt();
  // Closes the connection for good. The object may be destroyed when it is quiet.
  void retire();
  bool quiet() const;

 private:
  enum class Step : std::uint8_t { due, connecting, young, open, closing, resting, retired };

  MonoTime now() const { return {owner_.port.now_ns()}; }
  // Whether the last connection has ended in a way that can be evidence of a crash.
  bool is_suspect() const;
  std::int64_t patience_ns() const;
  void on_submitted();
  void on_connected(std::int32_t result);
  void on_received(std::int32_t result);
  void on_timer();
  void fail_attempt();
  void close(MonoTime next_attempt);
  void close_when_unused();

  Owner& owner_;
  const core::WatchBroker watch_;
  Step step_ = Step::due;
  core::WatchNews news_;
  std::size_t port_index_ = 0;
  MonoTime tried_at_{};
  MonoTime next_attempt_{};
  std::int64_t connect_ns_ = 0;  // how long the last connection took
  ring::DeadlineTimer timer_;
  ring::Operation submitted_, connect_, receive_, cancel_, close_;
  ring::Fd fd_ = -1;
  sockaddr_storage address_{};
  std::array<std::byte, 64> discarded_{};  // a TLS listener may send an alert before it closes the connection
};

}  // namespace hayward::driver
