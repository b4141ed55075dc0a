// An active controller with brokers that are connected to it, and to which it has watch connections.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "engine/core/node/report.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {

class WatchedBrokers : public BrokerSlices {
 protected:
  using Kind = ConnectionNews::Kind;
  using State = WatchNews::State;

  explicit WatchedBrokers(const MachineOptions& options = {}) : BrokerSlices(options) {
    machine.watch = [this](const Effect& effect) {
      if (const auto* line = std::get_if<LogLine>(&effect)) log += line->text + "\n";
      if (const auto* round = std::get_if<ProbeBrokers>(&effect))
        probes.insert(probes.end(), round->probes.begin(), round->probes.end());
    };
  }

  BrokerIncarnation incarnation(std::int32_t id) { return {NodeId{id}, broker(id).epoch}; }
  static ClientAddress address_of(std::int32_t id) { return {{10, 0, 0, static_cast<std::uint8_t>(id)}, 4}; }
  static ConnectionId connection_of(std::int32_t id, Kind kind) {
    return {static_cast<std::uint32_t>(100 + 2 * id + (kind == Kind::fetches ? 1 : 0)), 0, 0};
  }
  Report report() { return machine.node().report(machine.now()); }

  void connect(std::int32_t id, const ClientAddress& address) {
    for (const Kind kind : {Kind::fetches, Kind::heartbeats}) {
      machine.step(ConnectionNews{kind, connection_of(id, kind), incarnation(id), address,
                                  kind == Kind::fetches ? scales.fetches : scales.heartbeats});
    }
  }
  void disconnect(std::int32_t id) {
    for (const Kind kind : {Kind::fetches, Kind::heartbeats})
      machine.step(ConnectionNews{Kind::closed, connection_of(id, kind), incarnation(id)});
  }
  void set_watch_state(std::int32_t id, State state) {
    machine.step(WatchNews{.broker = incarnation(id),
                           .state = state,
                           .port = 9092,
                           .ended_at = machine.now().mono,
                           .window_scale = scales.watch});
  }
  void watch(std::int32_t id) {
    connect(id, address_of(id));
    set_watch_state(id, State::open);
  }
  void watch_all() {
    for (const auto& [id, registration] : image().cluster().brokers()) watch(id.value);
  }
  // A shard has answered a heartbeat.
  void hear(std::int32_t id, Offset applied = no_offset) {
    machine.step(BrokerContacts{machine.node().view().epoch, {{incarnation(id), machine.now().mono, applied}}});
  }

  // Ends the broker's watch connection, and lets the `witnesses` be heard. Returns the news of an attempt that fails
  // after that.
  WatchNews end_watch(std::int32_t id, const std::vector<std::int32_t>& witnesses, State state = State::closed) {
    const MonoTime ended_at = machine.now().mono;
    set_watch_state(id, state);
    if (state == State::closed) disconnect(id);
    machine.advance_time_ms(50);
    for (const std::int32_t witness : witnesses) hear(witness);
    return {incarnation(id), state, 9092, ended_at, machine.now().mono, 2, state == State::closed, scales.watch};
  }
  bool fences(const WatchNews& attempt) {
    machine.step(attempt);
    finish();
    return broker(attempt.broker.id.value).fenced;
  }
  void restart(CrashDetection mode = CrashDetection::refused) {
    machine.config.crash_detection = mode;
    machine.restart_and_start();
    finish();
  }

  // The window scales of the next connections. These are the ones of Kafka without a proxy.
  struct Scales {
    WindowScale fetches = 1, heartbeats = 7, watch = 1;
  };
  Scales scales;
  std::string log;
  std::vector<ProbeBrokers::Probe> probes;
};

}  // namespace hayward::core
