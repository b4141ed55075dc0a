// A machine with a model broker, which finds the active controller and talks to it over the simulated network.
// Owner: SimCluster.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "engine/core/types.h"
#include "tests/sim/brokers/model_broker.h"
#include "tests/sim/cluster/connections.h"
#include "tests/sim/ring/sim_port.h"

namespace hayward::sim {

// The advertised port of a model broker. Its kernel accepts connections as long as this object exists, but requests get
// an answer only while run() is called.
class BrokerPort {
 public:
  BrokerPort(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, std::uint16_t tcp_port,
             bool has_kafkas_buffer);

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

class BrokerHost {
 public:
  // A SimPort cannot be created without a disk, so `disk` is needed. The broker does not write to it.
  BrokerHost(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, ModelBroker::Options options,
             std::vector<Host> controllers, std::uint64_t seed);

  // Without `was_clean`, chance decides whether the broker reports a clean shutdown.
  void start(std::optional<bool> was_clean = std::nullopt);
  void kill();
  // The process stands still until it is killed, but its kernel keeps all connections.
  void freeze() { is_frozen_ = true; }
  void run();
  std::int64_t next_due_ns() const;
  bool runs() const { return port_ != nullptr; }
  ModelBroker& broker() { return broker_; }
  const ModelBroker& broker() const { return broker_; }
  Host host() const { return host_; }

  // What stands before the broker's port. A proxy always accepts, also for a dead broker. When it stops, it closes the
  // connections that it carries with FIN, and then refuses.
  enum class Front : std::uint8_t { nothing, stopped_proxy, proxy };
  void set_front(Front front);
  // Which connections a proxy in front carries, and how it opens them.
  enum class Path : std::uint8_t {
    direct,  // a proxy would carry all of them, and open each as Kafka does, so that nothing could tell it from Kafka
    sidecar,
    proxy_before_port,
    proxy_with_kafkas_buffer_before_port,
  };
  // All connections of the broker are opened anew.
  void set_path(Path path);
  // Whether this incarnation runs, and its port has never looked like that of a process that has ended.
  bool has_always_looked_alive(const core::BrokerIncarnation& broker) const;

 private:
  static Connections::Number number(Channel channel, std::uint32_t connection) {
    return static_cast<std::uint64_t>(channel) << 32 | connection;
  }
  void update_listener();
  bool serves_port() const { return listener_ && broker_.state() >= ModelBroker::State::running; }
  void send(const OutFrame& frame);
  void received(Connections::Number connection, Bytes frame);
  void ended(Connections::Number connection);
  std::int64_t now_ms() const { return clock_.now_ns() / 1'000'000; }

  SimClock& clock_;
  SimNetwork& network_;
  SimDisk& disk_;
  Host host_;
  std::vector<Host> controllers_;
  Prng prng_;
  ModelBroker broker_;
  std::unique_ptr<SimPort> port_;  // null if the process does not run
  std::unique_ptr<Connections> connections_;
  std::array<std::uint32_t, channel_count> newest_{};  // the newest connection of each channel
  Front front_ = Front::nothing;
  Path path_ = Path::direct;
  std::unique_ptr<BrokerPort> listener_;  // null while the port refuses
  bool is_frozen_ = false;
  bool has_looked_dead_ = false;  // since the start of the process
  bool wants_other_server_ = false;
};

}  // namespace hayward::sim
