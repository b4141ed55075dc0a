#include "tests/sim/cluster/connections.h"

#include <utility>

#include "tests/sim/cluster/machine.h"

namespace hayward::sim {

void Connections::send(Number connection, Bytes frame, Host to, int receive_buffer_bytes) {
  forget_gone();
  std::unique_ptr<Wire>& wire = open_[connection];
  if (!wire) {
    wire = std::make_unique<Wire>(
        port_, to == 0 ? server_ : to, Machine::tcp_port,
        Wire::Events{.received = [this, connection](Bytes received) { events_.received(connection, received); },
                     .ended =
                         [this, connection] {
                           close(connection);
                           events_.ended(connection);
                         }},
        receive_buffer_bytes);
  }
  wire->send(frame);
}

bool Connections::close(Number connection) {
  const auto at = open_.find(connection);
  if (at == open_.end()) return false;
  at->second->close();
  closing_.push_back(std::move(at->second));
  open_.erase(at);
  return true;
}

void Connections::change_server() {
  choose_another();
  while (!open_.empty()) {
    const Number connection = open_.begin()->first;
    close(connection);
    events_.ended(connection);
  }
}

void Connections::forget_gone() {
  std::erase_if(closing_, [](const auto& wire) { return wire->gone(); });
}

}  // namespace hayward::sim
