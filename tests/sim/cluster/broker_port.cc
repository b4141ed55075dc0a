// See broker_port.h.
#include "tests/sim/cluster/broker_port.h"

#include "schemas/runtime/writer.h"

namespace hayward::sim {

BrokerPort::BrokerPort(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, std::uint16_t tcp_port)
    : port_(clock, disk, 1) {
  port_.attach(network, host, {.recv_buffers = 0, .recv_buffer_bytes = 0});
  const sockaddr_in at = SimNetwork::address(host, tcp_port);
  listener_ = port_.make_listener(reinterpret_cast<const sockaddr*>(&at), sizeof at, 100);
  accept_.owner = this;
  accept_.handler = [](Operation& self, const Completion& completion) {
    auto& owner = *static_cast<BrokerPort*>(self.owner);
    if (completion.result >= 0) owner.clients_.emplace_back(owner.port_, completion.result).receive();
    if (!completion.more) owner.port_.accept_multishot(self, owner.listener_);
  };
  port_.accept_multishot(accept_, listener_);
}

void BrokerPort::run() {
  port_.run_once(false);
  std::erase_if(clients_, [](const Client& client) { return !client.operation.in_flight; });
}

void BrokerPort::Client::receive() {
  operation.owner = this;
  operation.handler = [](Operation& self, const Completion& completion) {
    static_cast<Client*>(self.owner)->on_received(completion.result);
  };
  port.recv(operation, fd, MutableBytes(header).subspan(received < header.size() ? received : 0));
}

void BrokerPort::Client::on_received(std::int32_t result) {
  if (result <= 0) {
    operation.handler = [](Operation&, const Completion&) {};
    return port.close(operation, fd);
  }
  received += static_cast<std::size_t>(result);
  if (received != header.size()) return receive();
  const MutableBytes frame = MutableBytes(header).subspan(4);
  Writer(frame).write_i32(4);
  answer = {frame.data(), frame.size()};
  operation.handler = [](Operation& self, const Completion&) { static_cast<Client*>(self.owner)->receive(); };
  port.send(operation, fd, {&answer, 1});
}

}  // namespace hayward::sim
