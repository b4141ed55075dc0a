// Simulates a quorum of controllers with random faults and with clients that write. An oracle checks the invariants
// after every event. At the end the faults stop, and the quorum must recover.
// Owner: quorum_sim_test.cc.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/content_hash.h"
#include "engine/base/prng.h"
#include "engine/core/node/node.h"
#include "schemas/runtime/error_code.h"
#include "tests/sim/core/sim_log.h"
#include "tests/sim/quorum/network.h"
#include "tests/sim/quorum/oracle.h"

namespace hayward::sim {

// Counts what happened in a simulation. If a counter is still 0 after many runs, the simulation does not test this
// event.
struct QuorumCounters {
  std::uint64_t events = 0, crashes = 0, pauses = 0, partitions = 0, one_way = 0, bad_networks = 0, slow_disks = 0,
                stops = 0, elections = 0, truncations = 0, refused_dials = 0, timeouts = 0, duplicates = 0, resets = 0,
                drops = 0, acknowledged = 0, refused_writes = 0, snapshots_loaded = 0, records = 0, voters_added = 0,
                voters_removed = 0, hanging_disks = 0, transfers = 0;
  void add(const QuorumCounters& other);
};

class QuorumWorld {
 public:
  static constexpr int all_controllers = 6;
  struct Options {
    std::uint64_t seed = 1;
    int voters = 3;
    bool dynamic = false;   // the voters are in the log (kraft.version 1), not in the configuration
    bool changing = false;  // voters are added and removed; one more controller starts as an observer
    std::int64_t faults_ms = 40'000;
    std::int64_t snapshot_bytes = 20971520;
    int fast_failover_up_to = all_controllers;  // the controllers up to this id use probes
    std::int32_t fetch_timeout_ms = 2000;
  };
  explicit QuorumWorld(const Options& options);

  // Runs the simulation with random faults. Returns the first violation, or nullopt.
  std::optional<std::string> run();
  // Runs without random faults. Kills or pauses the leader, waits until it is back and the quorum is healthy, and
  // repeats this `times` times. Returns how many ms it took each time until a new leader was active, or the first
  // violation.
  enum class Loss { kill, pause };
  std::expected<std::vector<std::int64_t>, std::string> measure_failovers(int times, Loss loss);
  // Runs without random faults, but isolates one follower for `for_ms`. Returns nullopt if the leader and the epoch are
  // the same afterwards.
  std::optional<std::string> isolate_a_follower(std::int64_t for_ms);
  // R20: the leader's disk hangs, after `lost_followers` have crashed. If the others are a majority, one of them must
  // lead within the fetch timeout. Otherwise the leader must stay.
  std::optional<std::string> hang_the_leaders_disk(int lost_followers);
  // R21: on `slow_voters` disks, each sync takes up to `sync_ms`. The quorum must get a leader and keep it, at its
  // start and after a crash of the leader.
  std::optional<std::string> run_with_slow_disks(int slow_voters, std::int64_t sync_ms);
  // R22: the chosen voter must lead the next epoch. If it cannot store the log, the leader must stay and accept writes.
  std::optional<std::string> transfer_leadership();

  // --- functions in quorum_silence.cc; they can follow each other in one world
  // Waits for a healthy quorum, which must then keep its leader for at least this time.
  std::optional<std::string> settle(std::int64_t for_ms);
  // These two return the ms until another controller is active.
  enum class Silence : std::uint8_t { frozen, cut_off, cannot_send };
  std::expected<std::int64_t, std::string> silence_the_leader(Silence silence);
  std::expected<std::int64_t, std::string> kill_the_leader_while_a_follower_writes();
  enum class Paused : std::uint8_t { leader, any, all };
  std::optional<std::string> pause_without_election(Paused who, std::int64_t for_ms);
  // R27: pauses of 100 ms, busy cores, up to 50 ms for each packet and syncs of 300 ms. The leader must stay.
  std::optional<std::string> disturb(std::int64_t for_ms);
  // Each leader pauses directly after its election. One of the first must stay.
  std::optional<std::string> stall_each_new_leader(std::int64_t for_ms);

  const QuorumCounters& counters() const { return counters_; }
  std::uint64_t trace_hash() const { return trace_.value(); }

 private:
  friend class MajorityLoss;  // majority_loss_test.cc

  // A controller: its disk, and its process while it runs.
  struct Controller {
    explicit Controller(core::NodeConfig node_config, std::uint64_t seed) : config(std::move(node_config)), log(seed) {}
    core::NodeConfig config;
    SimLog log;
    std::unique_ptr<core::Node> node;
    std::uint64_t process = 0;  // number of the process; a restart changes it
    std::int64_t timer_ns = INT64_MAX;
    std::int64_t paused_until_ns = 0;
    std::int64_t disk_hangs_until_ns = 0;
    std::int64_t restart_ns = INT64_MAX;
    std::int64_t image_offset = -1;
    std::uint64_t image_hash = 0;
    struct Input {
      core::Event event;
      Buffer bytes;  // the event refers to these bytes and to `listener`
      std::string listener;
    };
    std::deque<std::unique_ptr<Input>> inputs;
  };
  // The sender of a request that is not answered yet.
  struct Requester {
    Id id = 0;  // 0: a client
    std::int16_t api_key = 0;
    std::int16_t version = 0;
    Buffer mark;  // the unique bytes in a client's write
    bool anonymous = false;
  };

  std::expected<std::int64_t, std::string> time_to_replace(const Controller& lost, Epoch epoch);

  // --- functions in quorum_drills.cc
  void begin_drill();
  std::optional<std::string> run_until(std::int64_t max_wait_ms, const std::string& what,
                                       const std::function<bool()>& done);
  Controller* active();
  bool is_healthy();
  // The active controller must stay the same for this time.
  std::optional<std::string> keep_leader(std::int64_t for_ms);

  // --- functions in quorum_events.cc
  Network::Events network_events();
  void handle_event(Controller& controller, const core::Event& event);
  void note_contact(const Controller& controller, const core::Event& event);
  void observe(Controller& controller);
  void carry_out(Controller& controller, core::Effect& effect);
  void reply(Controller& controller, core::ConnectionId connection, Bytes frame);
  void ask(Controller& controller, std::uint32_t connection, std::int16_t key, std::int16_t version, Bytes body,
           Requester requester);

  // --- functions in quorum_faults.cc
  void write_something();
  void change_voters();
  void ask_for_transfer(const Controller& to);
  // Sends the request to every controller, like a client that does not know the leader.
  template <class Request>
  void ask_all(const Request& request, const Buffer& mark);
  template <class Response>
  std::optional<ErrorCode> error_in(Bytes body, std::int16_t version);
  void client_answered(const Requester& requester, Bytes body);
  void slow_down(SimLog& log);
  void fault();
  void partition();
  void heal();
  std::optional<std::string> check_healed();

  core::NodeConfig config_of(Id id) const;
  void put_bootstrap_snapshot(Controller& controller);
  void start(Controller& controller);
  void load(Controller& controller);
  void crash(Controller& controller);
  void stop(Controller& controller);
  void run_due_faults_and_repairs();
  void run_inputs(Controller& controller);
  std::int64_t next_ns() const;
  std::int64_t pick(std::int64_t low, std::int64_t high);  // inclusive
  Controller& any() { return *controllers_.at(static_cast<Id>(1 + prng_.below(controllers_.size()))); }
  std::map<Id, DiskView> disks() const;
  std::optional<std::string> violation() const;

  Options options_;
  Prng prng_;
  std::int64_t now_ns_ = 1'000'000'000;
  std::map<Id, std::unique_ptr<Controller>> controllers_;
  Oracle oracle_;
  Network network_;
  std::map<std::pair<Id, std::uint32_t>, Requester> requesters_;
  std::uint64_t processes_ = 0;
  std::uint32_t next_client_ = 0x40000000;
  std::uint64_t writes_ = 0;
  std::int64_t next_write_ns_ = 0;
  std::int64_t next_change_ns_ = INT64_MAX;
  std::int64_t next_fault_ns_ = 0;
  std::int64_t repair_ns_ = INT64_MAX;  // when network partitions and slow disks end
  std::uint64_t acknowledged_at_heal_ = 0;
  std::optional<std::string> failure_;
  bool healing_ = false;
  ContentHash trace_;
  QuorumCounters counters_;
};

}  // namespace hayward::sim
