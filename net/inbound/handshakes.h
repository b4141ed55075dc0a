// Handshakes: does the TLS handshakes and SASL logins of new connections on threads of its own. One handshake takes
// about a millisecond of CPU time. When hundreds of brokers reconnect to a new leader, the shards must not lose that
// time, because they renew the brokers' leases. The shards only get connections whose client has logged in.
// In a crowd, handshakes that have begun go first. Otherwise all would end together, after their clients have given up.
// Owner: the Server. Its functions are called by the shard of the server.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "engine/host/ring/ring.h"
#include "net/inbound/handshake.h"

namespace hayward::net {

class Handshakes {
 public:
  using Ended = std::function<void(NewConnection&& connection)>;

  // A client that is silent for `idle_ms` is disconnected. `ended` is called after each handshake, successful or not.
  // It is called on the shard of `port`. If the incomplete requests of all clients have more than `max_waiting_bytes`,
  // clients with a large request are disconnected.
  Handshakes(ring::Port& port, std::size_t threads, std::int64_t idle_ms, std::size_t max_waiting_bytes, Ended ended);
  // This object may be destroyed only if quiet() is true, or when the port will not run again.
  ~Handshakes();
  Handshakes(const Handshakes&) = delete;
  Handshakes& operator=(const Handshakes&) = delete;

  // Takes over an accepted descriptor.
  void begin(NewConnection connection);
  // Lets a handshake end with an error. `ended` must not have been called for it yet.
  void cancel(ring::Fd fd, CloseReason reason);
  // Closes the connections whose handshake is not complete. `ended` is not called any more. Calls `stopped` when
  // quiet() is true.
  void stop(std::function<void()> stopped);
  bool quiet() const { return !wake_up_.in_flight; }

 private:
  class Worker;
  void wait();
  void on_wake_up();

  ring::Port& port_;
  const Ended ended_;
  const int ended_event_;                       // readable when a worker has ended a handshake
  std::atomic<std::size_t> waiting_bytes_ = 0;  // of all workers
  std::vector<std::unique_ptr<Worker>> workers_;
  std::map<ring::Fd, CloseReason> cancelled_;
  ring::Operation wake_up_;  // reads from ended_event_
  std::uint64_t wake_ups_ = 0;
  std::function<void()> stopped_;
};

}  // namespace hayward::net
