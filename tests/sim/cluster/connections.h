// The connections of a simulated client to the controllers. The client identifies each connection by a number. All
// connections go to the same controller, until the client calls change_server().
// Owner: a simulated broker or client.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "tests/sim/cluster/wire.h"

namespace hayward::sim {

class Connections {
 public:
  using Number = std::uint64_t;
  struct Events {
    std::function<void(Number connection, Bytes frame)> received;
    std::function<void(Number connection)> ended;
  };
  // `servers` are the hosts of the controllers.
  Connections(SimPort& port, std::vector<Host> servers, std::uint64_t seed, Events events)
      : port_(port), servers_(std::move(servers)), prng_(seed), events_(std::move(events)) {
    choose_another();
  }

  // Opens the connection if it does not exist: to the host `to`, or to the current controller if `to` is 0.
  void send(Number connection, Bytes frame, Host to = 0, int receive_buffer_bytes = 0);
  // Returns whether the connection was open.
  bool close(Number connection);
  // Closes all connections and reports them as ended. New connections go to another controller.
  void change_server();

 private:
  void choose_another() { server_ = servers_[prng_.below(servers_.size())]; }
  void forget_gone();

  SimPort& port_;
  std::vector<Host> servers_;
  Prng prng_;
  Events events_;
  Host server_ = 0;
  std::map<Number, std::unique_ptr<Wire>> open_;
  std::vector<std::unique_ptr<Wire>> closing_;
};

}  // namespace hayward::sim
