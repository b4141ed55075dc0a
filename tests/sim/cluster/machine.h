// A simulated machine with a disk and a controller on it: the real node, log, driver, and network code, connected as in
// tools/server. The process can crash and start again; the disk stays.
// Owner: SimCluster.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/node/node.h"
#include "engine/host/driver/driver.h"
#include "log/log.h"
#include "net/inbound/server.h"
#include "net/outbound/broker_probes.h"
#include "net/outbound/peers.h"
#include "tests/sim/cluster/machine_shards.h"
#include "tests/sim/ring/sim_port.h"

namespace hayward::sim {

class Machine;

// Gets the events and effects of the controllers.
class MachineWatch {
 public:
  virtual ~MachineWatch() = default;

  // A process has read its log and starts. `batches` are all batches after the newest snapshot.
  virtual void recovered(Machine&, const core::LogState& /*state*/, const std::vector<Buffer>& /*batches*/) {}
  // These two enclose each loop iteration of each shard, once the log is recovered.
  virtual void iteration_begins(Machine&, std::uint16_t /*shard*/) {}
  virtual void iteration_ended(Machine&, std::uint16_t /*shard*/) {}
  virtual void arrived(Machine&, const core::Request& /*request*/) {}
  virtual void before(Machine&, const core::Event& /*event*/) {}
  // The node has returned these effects, which are not carried out yet. `event` is null for the start of the node.
  virtual void after(Machine&, const core::Event* /*event*/, const core::Effects& /*effects*/) {}
  // A shard begins to handle a request of one of its connections. Not called if there is only one shard.
  virtual void handled(Machine&, std::uint16_t /*shard*/, const core::Request& /*request*/) {}
  // A shard has reported to the controller that the lease of this broker has expired. Not called if there is only one
  // shard.
  virtual void expired(Machine&, const core::BrokerIncarnation& /*broker*/) {}
  virtual void line(Machine&, core::LogLevel /*level*/, const std::string& /*text*/) {}
};
// The watch of a machine that nobody judges.
inline MachineWatch unwatched;

class Machine {
 public:
  static constexpr std::uint16_t tcp_port = 9093;
  enum class Outcome : std::uint8_t { running, stopped, failed };
  enum class Loss : std::uint8_t { process, power };

  // The node id is also the number of the simulated host. The constructor replaces `logs.directory` by a constant.
  Machine(SimClock& clock, SimNetwork& network, core::NodeConfig config, log::LogOptions logs, std::uint16_t shards,
          std::uint64_t seed, MachineWatch& watch);
  ~Machine();

  // Writes the checkpoint with the first voters, as `hayward format` does.
  void format(const std::vector<core::Voter>& voters);
  void start(const SimFaults& faults);
  // Ends the process. After a loss of power, data that was not synced may be lost.
  void end(Loss loss);
  // Requests an orderly end, like SIGTERM.
  void stop();
  // Runs one loop iteration. If the result is not `running`, call end().
  Outcome run();
  // When the next iteration is due.
  std::int64_t next_due_ns() const;
  void pause_until(std::int64_t until_ns);
  // Pauses only one of the shards.
  void pause_shard(std::uint16_t shard, std::int64_t until_ns);
  // How long this shard was paused since the start of the process. Short pauses do not count, because they do not
  // extend the leases.
  std::int64_t paused_ns(std::uint16_t shard) const {
    return shard == 0 ? pauses_.total_ns(clock_.now_ns()) : shards_->paused_ns(shard);
  }
  // Sets the system time of this machine ahead of the true time, also for later processes.
  void set_clock_error(std::int64_t error_ms);
  // What the machine's own clocks show.
  Time now() const { return {{clock_.now_ns()}, clock_.wall_ms() + clock_error_ms_}; }
  std::uint16_t shards() const { return shard_count_; }

  // --- Damage to the disk. These functions also work while no process runs.
  // Damages flushed batches, if there are any: inverts a bit, or moves a sector to another place.
  void damage_log(bool misdirected);
  // Damages the newest snapshot or a small file such as quorum-state. Returns the name of the damaged file, or "" if
  // there is no such file.
  std::string damage_file(bool only_snapshot);
  // If the last start was refused with an error that names the damaged file, restores this file and returns true.
  // Otherwise returns false.
  bool restore_file();
  bool has_damage() const { return log_is_damaged_ || !damaged_file_.empty(); }
  // Whether the last start was refused because the log is damaged.
  bool reports_damage() const { return log_is_damaged_ && refused_damage_; }
  // The next start gets the option --accept-data-loss.
  void accept_data_loss() { accepts_data_loss_ = true; }
  // Replaces the disk by an empty one.
  void empty_disk();
  // The next process finds this id in meta.properties.
  void set_directory_id(DirectoryId id) { config_.directory_id = id; }
  // The settings of the next process.
  core::NodeConfig& settings() { return config_; }
  // The next process registers as Java's controller does. The world imitates the other differences.
  bool is_java = false;

  std::int32_t id() const { return config_.node_id.value; }
  bool exists() const { return port_ != nullptr; }
  bool serves() const { return driver_ != nullptr; }
  const core::Node& node() const { return *node_; }
  const core::NodeConfig& config() const { return config_; }
  const log::LogOptions& log_options() const { return log_options_; }
  std::uint64_t process() const { return processes_; }  // the number of this process: 1, 2, ...
  const std::string& failure() const { return failure_; }
  SimPort& port() { return *port_; }
  // The ports of all shards.
  std::vector<SimPort*> ports();
  // The controller stores this many bytes of requests that are incomplete or not handled yet.
  std::uint64_t unhandled_request_bytes() const;
  std::uint64_t full_mailboxes() const { return shards_ ? shards_->full_mailboxes() : 0; }
  const core::ShardLeases& leases(std::uint16_t shard) const {
    return shard == 0 ? driver_->leases() : shards_->at(shard).leases();
  }
  // The number of fetches that the other shards of this process have answered without the node.
  std::uint64_t fetches_by_shards() const;
  SimDisk& disk() { return disk_; }
  // The number of disk operations of this process that have failed.
  std::uint64_t disk_errors() const;
  // A hash of all completions of all processes on this machine.
  std::uint64_t trace();

 private:
  // Inverts one bit of the first `size` bytes.
  void flip_any_bit(SimFile& file, std::uint64_t size);
  log::Task<bool> recover();
  void serve();
  driver::NetEvents net_events();

  SimClock& clock_;
  SimNetwork& network_;
  core::NodeConfig config_;
  log::LogOptions log_options_;
  const std::uint16_t shard_count_;
  MachineWatch* watch_;
  Prng prng_;
  SimDisk disk_;
  std::uint64_t processes_ = 0;
  std::int64_t clock_error_ms_ = 0;
  std::uint64_t earlier_trace_ = 0;         // of the processes that have ended
  LoopPauses pauses_;                       // of shard 0
  std::int64_t again_ns_ = SimPort::never;  // when the next iteration of shard 0 is due even without any input
  bool log_is_damaged_ = false;
  std::string damaged_file_;    // path of the damaged file; empty: none
  std::string intact_content_;  // the content of the damaged file before the damage
  bool refused_damage_ = false;
  bool accepts_data_loss_ = false;
  std::string failure_;
  std::unique_ptr<net::Resolver> resolver_;

  // The objects of the process. All are null if no process runs. The members after log_ are null until the log is
  // recovered.
  std::unique_ptr<SimPort> port_;
  std::optional<log::Task<bool>> recovery_;
  std::unique_ptr<log::Log> log_;
  std::unique_ptr<core::Node> node_;
  std::unique_ptr<driver::Driver> driver_;
  std::unique_ptr<net::Server> net_;
  std::unique_ptr<MachineShards> shards_;  // also null if there is only one shard
  std::unique_ptr<net::Peers> peers_;
  std::unique_ptr<net::BrokerProbes> probes_;
};

}  // namespace hayward::sim
