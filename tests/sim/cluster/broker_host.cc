#include "tests/sim/cluster/broker_host.h"

#include <algorithm>
#include <utility>

#include "schemas/runtime/writer.h"

namespace hayward::sim {
namespace {

// Connections with this number or a higher one carry only old heartbeats that a model broker sends again.
constexpr std::uint32_t first_of_duplicates = 1u << 31;
constexpr int kafkas_buffer_bytes = 102'400;

}  // namespace

BrokerHost::BrokerHost(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, ModelBroker::Options options,
                       std::vector<Host> controllers, std::uint64_t seed)
    : clock_(clock),
      network_(network),
      disk_(disk),
      host_(host),
      controllers_(std::move(controllers)),
      prng_(seed),
      broker_(std::move(options), prng_.next()) {}

void BrokerHost::start(std::optional<bool> was_clean) {
  port_ = std::make_unique<SimPort>(clock_, disk_, prng_.next());
  port_->attach(network_, host_, {.recv_buffers = 0, .recv_buffer_bytes = 0});
  connections_ = std::make_unique<Connections>(
      *port_, controllers_, prng_.next(),
      Connections::Events{.received = [this](auto connection, Bytes frame) { received(connection, frame); },
                          .ended = [this](auto connection) { ended(connection); }});
  newest_ = {};
  has_looked_dead_ = front_ == Front::stopped_proxy;
  const IncarnationId incarnation{prng_.uuid()};
  broker_.start(incarnation, was_clean.value_or(prng_.chance(1, 2)), now_ms());
  update_listener();
}

void BrokerHost::kill() {
  broker_.kill();
  is_frozen_ = false;
  port_.reset();
  connections_.reset();
  update_listener();
}

void BrokerHost::set_front(Front front) {
  front_ = front;
  update_listener();
  if (front != Front::stopped_proxy || !runs()) return;
  has_looked_dead_ = true;
  if (path_ == Path::direct || path_ == Path::sidecar) connections_->change_server();
}

void BrokerHost::set_path(Path path) {
  path_ = path;
  listener_.reset();
  update_listener();
  if (runs()) connections_->change_server();
}

bool BrokerHost::has_always_looked_alive(const core::BrokerIncarnation& broker) const {
  return runs() && !has_looked_dead_ && broker_.id() == broker.id && broker_.epoch() == broker.epoch;
}

void BrokerHost::update_listener() {
  const bool accepts = front_ == Front::proxy || (front_ == Front::nothing && runs());
  if (!accepts) return listener_.reset();
  if (listener_) return;
  listener_ =
      std::make_unique<BrokerPort>(clock_, network_, disk_, host_, broker_.port(),
                                   path_ == Path::direct || path_ == Path::proxy_with_kafkas_buffer_before_port);
}

void BrokerHost::received(Connections::Number connection, Bytes frame) {
  const auto channel = static_cast<Channel>(connection >> 32);
  if (static_cast<std::uint32_t>(connection) >= first_of_duplicates) connections_->close(connection);
  broker_.receive(channel, static_cast<std::uint32_t>(connection), frame, now_ms());
  if (channel != Channel::heartbeat) return;
  const ErrorCode error = broker_.state() == ModelBroker::State::registering ? broker_.last_registration_error()
                                                                             : broker_.last_heartbeat_error();
  if (error == ErrorCode::not_controller) wants_other_server_ = true;
}

void BrokerHost::ended(Connections::Number connection) {
  const auto channel = static_cast<Channel>(connection >> 32);
  if (channel == Channel::heartbeat) wants_other_server_ = true;
  broker_.disconnected(channel, static_cast<std::uint32_t>(connection), now_ms());
}

void BrokerHost::send(const OutFrame& frame) {
  if (frame.connection < first_of_duplicates) {
    std::uint32_t& newest = newest_[static_cast<std::size_t>(frame.channel)];
    const std::uint32_t before = std::exchange(newest, frame.connection);
    // If the broker uses a new connection although the previous one is still open, its last request got no response in
    // time.
    const bool timed_out = before != frame.connection && connections_->close(number(frame.channel, before));
    if (timed_out && frame.channel == Channel::heartbeat) connections_->change_server();
  }
  const bool has_kafkas_buffer = frame.channel == Channel::fetch && path_ != Path::sidecar;
  connections_->send(number(frame.channel, frame.connection), frame.bytes, 0,
                     has_kafkas_buffer ? kafkas_buffer_bytes : 0);
}

void BrokerHost::run() {
  if (!port_ || is_frozen_) return;
  if (serves_port() && listener_->next_due_ns() <= clock_.now_ns()) listener_->run();
  port_->run_once(false);
  std::vector<OutFrame> frames;
  broker_.run(now_ms(), frames);
  for (const OutFrame& frame : frames) send(frame);
  if (wants_other_server_) connections_->change_server();
  wants_other_server_ = false;
}

std::int64_t BrokerHost::next_due_ns() const {
  if (!port_ || is_frozen_) return SimPort::never;
  const std::int64_t wake_ms = broker_.next_wake_ms();
  const std::int64_t wake_ns = wake_ms == INT64_MAX ? SimPort::never : wake_ms * 1'000'000;
  const std::int64_t probed_ns = serves_port() ? listener_->next_due_ns() : SimPort::never;
  return std::max(std::min({port_->next_due_ns(), wake_ns, probed_ns}), clock_.now_ns());
}

BrokerPort::BrokerPort(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, std::uint16_t tcp_port,
                       bool has_kafkas_buffer)
    : port_(clock, disk, 1) {
  port_.attach(network, host, {.recv_buffers = 0, .recv_buffer_bytes = 0});
  const sockaddr_in at = SimNetwork::address(host, tcp_port);
  listener_ = port_.make_listener(reinterpret_cast<const sockaddr*>(&at), sizeof at, 100);
  if (has_kafkas_buffer) port_.set_receive_buffer(listener_, kafkas_buffer_bytes);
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
