// The advertised port of a model broker. Its kernel accepts connections as long as this object exists, but requests get
// an answer only while run() is called.
#pragma once

#include <array>
#include <cstdint>
#include <list>

#include "tests/sim/ring/sim_port.h"

namespace hayward::sim {

class BrokerPort {
 public:
  BrokerPort(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, std::uint16_t tcp_port);

  void run();
  std::int64_t next_due_ns() const { return port_.next_due_ns(); }

 private:
  // Reads the header of one request up to its correlation id, answers with that id, and then waits for the end.
  struct Client {
    SimPort& port;
    Fd fd;
    Operation operation{};
    std::array<std::byte, 12> header{};
    std::size_t received = 0;
    iovec answer{};

    void receive();
    void on_received(std::int32_t result);
  };

  std::list<Client> clients_;
  Operation accept_;
  SimPort port_;  // is destroyed first, because it refers to the operations
  Fd listener_ = -1;
};

}  // namespace hayward::sim
