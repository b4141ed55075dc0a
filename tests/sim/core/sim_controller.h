// A controller process in simulated time. Runs the real node and leases in a loop that does the same as the driver, on
// a simulated log. With more than one shard, the other shards own the leases (sim_shard.h), and mail between shards
// takes time. The test decides when loop iterations happen, so it can also pause the process. A crash of the process
// loses all data that was not flushed.
// Owner: the test.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/content_hash.h"
#include "engine/core/node/node.h"
#include "engine/core/shards/shard_leases.h"
#include "engine/host/driver/shard_set.h"
#include "tests/sim/core/sim_log.h"
#include "tests/sim/core/sim_net.h"
#include "tests/sim/core/sim_shard.h"

namespace hayward::sim {

// Callbacks that inform a test. Each of them may be empty.
struct Watch {
  // A shard starts a loop iteration; `pause_ns` is the length of the pause before it, or 0.
  std::function<void(std::uint16_t shard, std::int64_t pause_ns)> iteration;
  // The shard has read this request and is about to renew the lease.
  std::function<void(std::uint16_t shard, const core::Request& request)> arrived;
  // A shard has reported these expired leases to shard 0.
  std::function<void(const core::LeasesExpired& mail)> mailed;
  // Shard 0 passes these expired leases on to the controller, which has not handled them yet.
  std::function<void(const core::LeasesExpired& mail)> expired;
  // The node has handled an event. Its effects are not carried out yet.
  std::function<void(const core::Event& event, const core::Effects& effects)> event_handled;
  std::function<void(core::ConnectionId connection, Bytes frame)> replied;
  std::function<void(core::ConnectionId connection)> closed;  // called when the controller closes a connection
};

class SimController {
 public:
  SimController(core::NodeConfig config, std::uint16_t shards, std::uint64_t seed, Watch watch);

  void start(std::int64_t now_ns);
  void crash();
  bool running() const { return node_ != nullptr; }

  // Puts a request into the socket. The next loop iteration will read it.
  void deliver(core::ConnectionId connection, Buffer frame);
  void disconnect(core::ConnectionId connection);
  // Until `until_ns`, the loop reads input, but the controller handles no events, as if it were busy.
  void be_busy(std::int64_t until_ns) { busy_until_ns_ = until_ns; }

  // The number of fetches that other shards have answered without the controller, including those before a crash.
  std::uint64_t fetches_by_shards() const;

  // Pauses one of the shards 1, 2, ...
  void pause_shard(std::uint16_t index, std::int64_t until_ns);

  // Runs one loop iteration of every shard that has something to do.
  void run_iteration(std::int64_t now_ns);
  // When the next loop iteration is due; INT64_MAX for never.
  std::int64_t next_wake_ns() const;

  SimLog& log() { return log_; }
  const core::Node& node() const { return *node_; }
  std::uint16_t shards() const { return settings_.shards; }
  // The text of a Fail effect or an error log line; nullopt if there was none.
  const std::optional<std::string>& failure() const { return failure_; }
  ContentHash& trace() { return trace_; }

 private:
  struct Waiting {
    core::Event event;
    Buffer bytes;  // memory for the body of a request
  };
  Time time(std::int64_t now_ns) const { return {{now_ns}, 1'700'000'000'000 + now_ns / 1'000'000}; }
  void load();
  void start_shards(std::int64_t now_ns);
  void receive_mail(std::int64_t now_ns);
  void end_iteration(unsigned completions, std::int64_t now_ns);
  void queue_request(const core::Request& request);
  void report_expired(core::LeasesExpired expired);
  void add_input(core::ConnectionId connection, std::optional<Buffer> frame);
  void send(core::ConnectionId connection, Buffer frame);
  unsigned read_input(std::int64_t now_ns);
  void read_one_request(core::ConnectionId connection, Buffer frame, std::int64_t now_ns);
  void step(const core::Event& event, std::int64_t now_ns);
  void carry_out(const core::Effect& effect, std::int64_t now_ns);
  void reply(core::ConnectionId connection, Bytes frame);
  void close(core::ConnectionId connection);

  core::NodeConfig config_;
  driver::Settings settings_;
  Prng prng_;
  Watch watch_;
  ShardWatch shard_watch_;
  SimLog log_;
  std::unique_ptr<core::Node> node_;
  std::unique_ptr<core::ShardLeases> leases_;
  core::DeafTime deaf_time_{config_.broker_session_timeout_ms};
  // The other shards; empty if there is only one shard.
  std::vector<std::unique_ptr<driver::ShardLink>> links_;
  std::vector<std::unique_ptr<SimShard>> others_;
  std::uint64_t earlier_fetches_by_shards_ = 0;
  std::unique_ptr<driver::ShardSet> set_;
  std::unique_ptr<SimNet> net_;
  driver::SharedLogEnd log_end_{0};
  // The shard of each connection that was moved, and the input that arrived during the move.
  struct Place {
    std::uint16_t shard = 0;
    bool in_transit = true;
    std::deque<std::optional<Buffer>> waiting;
  };
  std::map<std::uint32_t, Place> places_;
  struct Input {
    core::ConnectionId connection;
    std::optional<Buffer> frame;  // nullopt if the peer has closed the connection
  };
  std::deque<Input> inputs_;     // not read from the sockets yet
  std::deque<Waiting> waiting_;  // read, but not handled by the controller yet
  std::int64_t busy_until_ns_ = 0;
  std::int64_t node_timer_ns_ = INT64_MAX;
  std::int64_t drain_ns_ = 0;  // when the next iteration begins if the loop is draining its input
  std::optional<std::string> failure_;
  ContentHash trace_;
};

}  // namespace hayward::sim
