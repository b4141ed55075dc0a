// A simulated quorum without brokers, and a client that writes all the time. A test tells its story with the functions
// of this class: it makes faults, lets time pass, and says what must happen meanwhile. The Judge checks the invariants
// after every event. A violation or a vain wait fails the test, and ends it with an exception.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/connections.h"
#include "tests/sim/cluster/judge.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace hayward::sim {

// The client of a simulated quorum. It does not know the leader, so it sends each request to every controller. It never
// waits for a response before the next request, and counts the successes in the story.
class QuorumClient {
 public:
  QuorumClient(SimPort& port, const std::vector<std::unique_ptr<Machine>>& controllers, Judge& judge, Story& story);

  void write();
  void add_voter(Id id, bool ack_when_committed);
  void remove_voter(Id id);
  void transfer(Epoch current, Id to);
  // Sends a controller's request once more in its name, on another connection. Ignores the response.
  void repeat(Id from, const core::SendToPeer& request);

  std::uint64_t acknowledged() const { return acknowledged_; }

 private:
  struct Call {
    Id to = 0;
    std::int16_t api_key = 0;
    Buffer mark;  // the unique bytes in a write
  };
  template <class Request>
  void ask_all(const Request& request, const Buffer& mark = {});
  void send(Call call, Bytes frame);
  template <class Response>
  ErrorCode error_in(Bytes frame);
  void received(Connections::Number connection, Bytes frame);
  void write_answered(const Buffer& mark, ErrorCode error);

  const std::vector<std::unique_ptr<Machine>>& controllers_;
  Judge& judge_;
  Story& story_;
  Connections connections_;
  Connections::Number last_connection_ = 0;
  std::map<Connections::Number, Call> calls_;  // the requests without a response
  std::map<Id, Connections::Number> idle_;     // an open connection to each controller, for the next request
  std::uint64_t writes_ = 0;
  std::uint64_t acknowledged_ = 0;
};

// What a controller believes. Without a running node, it knows no leader.
inline core::NodeView view_of(const Machine& machine) {
  return machine.serves() ? machine.node().view() : core::NodeView{};
}

class QuorumWorld : public SimCluster, private MachineWatch {
 public:
  static constexpr int all_controllers = 6;
  struct Options {
    std::uint64_t seed = 1;
    int voters = 3;
    bool dynamic = false;   // the voters are in the log (kraft.version 1), not in the configuration
    bool changing = false;  // voters are added and removed; one more controller starts as an observer
    bool stray = false;     // the bootstrap list has the address of add_standalone()
    std::int64_t snapshot_bytes = 20971520;
    int fast_failover_up_to = all_controllers;  // the controllers up to this id use probes
    std::int32_t fetch_timeout_ms = 2000;
  };
  // Starts all controllers, but lets no time pass.
  explicit QuorumWorld(const Options& options);

  // --- the controllers
  Machine& at(Id id) const { return *machines_.at(static_cast<std::size_t>(id - 1)); }
  std::vector<Machine*> all() const;
  std::vector<Machine*> all_but(const Machine& one) const;
  // The active controller, which must exist.
  Machine& leader();
  Machine& any_follower();
  DiskView log_of(const Machine& machine) const { return judge_.disk(machine.id()); }
  Offset committed_end() { return Offset{judge_.oracle().log().end()}; }
  bool coin() { return prng_.chance(1, 2); }

  // --- the client
  QuorumClient& client() { return client_; }
  void pause_writes(std::int64_t for_ms) { no_writes_until_ns_ = clock_.now_ns() + for_ms * ms; }

  // --- time
  using Condition = std::function<bool()>;
  void pass(std::int64_t for_ms, const Condition& ends_early = [] { return false; });
  // Returns how many ms it has taken.
  std::int64_t wait_for(const std::string& what, std::int64_t within_ms, const Condition& done);
  // Returns the ms until another controller is active in an epoch after `lost`, which is the view of the old leader.
  std::int64_t wait_for_successor(const core::NodeView& lost, std::int64_t within_ms = 20'000);
  void wait_for_writes(std::int64_t count, std::int64_t within_ms = 60'000);
  // Waits until all controllers follow the same leader, and have nearly all of its records.
  void wait_until_healthy();
  bool is_healthy() const;
  // Returns whether the active controller stays the same for this time. keep_leader() demands it.
  bool leader_stays(std::int64_t for_ms);
  void keep_leader(std::int64_t for_ms);

  // --- faults
  void start(Machine& machine);
  void start_after(Machine& machine, std::int64_t after_ms);
  // The controller loses what it has not synced, and its connections are closed.
  void crash(Machine& machine);
  void restart(Machine& machine);
  // A time of 0 ends a pause.
  void pause(Machine& machine, std::int64_t for_ms) { machine.pause_until(clock_.now_ns() + for_ms * ms); }
  // These two also hold for later processes on the machine.
  void set_sync_time(Machine& machine, std::int64_t min_ms, std::int64_t max_ms);
  void hang_disk(Machine& machine, std::int64_t for_ms);
  // Formats a new disk for a controller that is down.
  void replace_disk(Machine& machine);
  // These two cut only links between controllers, so the client still reaches all of them.
  void block(const Machine& from, const Machine& to);
  void isolate(const Machine& machine);
  void unblock_all();
  SimNetwork& network() { return network_; }
  // Starts one more controller, which was formatted as the only voter by mistake.
  Machine& add_standalone();

  // The Judge knows only one history, so its verdict no longer counts. Errors and failures of controllers still do.
  void allow_two_histories() { allows_two_histories_ = true; }
  bool has_reported_two_histories() const { return has_reported_two_histories_; }

 protected:
  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override {
    judge_.after(machine, event, effects);
  }

  const Options options_;

 private:
  bool has_failed() const override { return failure_ || (!allows_two_histories_ && judge_.violation()); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;
  void recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) override {
    judge_.recovered(machine, state, batches);
  }
  void before(Machine& machine, const core::Event& event) override { judge_.before(machine, event); }
  void line(Machine& machine, core::LogLevel level, const std::string& said) override;

  core::NodeConfig config_of(Id id) const;
  void keep_writing();
  void set_disk(Machine& machine, const SimFaults& faults);
  [[noreturn]] void fail(const std::string& why) const;

  Judge judge_;
  std::unique_ptr<SimPort> client_port_;
  QuorumClient client_;
  std::int64_t no_writes_until_ns_ = 0;
  std::map<Id, SimFaults> disks_;
  std::set<std::pair<Host, Host>> blocked_;
  std::optional<std::string> failure_;  // an error or a failure of a controller
  bool allows_two_histories_ = false;
  bool has_reported_two_histories_ = false;
};

}  // namespace hayward::sim
