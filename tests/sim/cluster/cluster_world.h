// Simulates a whole cluster: 1 to 5 controllers that run their real code on simulated machines, model brokers, and
// users who create and delete topics. The seed determines the size, the settings and the faults. At the end all faults
// stop, and the cluster must become healthy. Owner: cluster_test.cc and the program hayward-sim.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/judge.h"
#include "tests/sim/cluster/producer_ids.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/cluster/stranger.h"
#include "tests/sim/cluster/topic_client.h"
#include "tests/sim/cluster/work/workload.h"

namespace hayward::sim {

class ClusterWorld final : public SimCluster {
 public:
  struct Options {
    std::uint64_t seed = 1;
    std::int64_t faults_ms = 60'000;  // how long faults occur
    bool long_lived = false;          // most of the time there are no faults and only a few requests
    FaultSet without{};               // kinds of faults that do not occur
    Fault often = Fault::count_;      // half of all faults are of this kind; count_: all kinds are equally frequent
    Work work = Work::topics_only;
    bool fast_failover = true;
    bool combined_nodes = false;  // the first brokers run on the nodes of the controllers; needs Work::topics_only
    std::int16_t newest_metadata_version = 33;
    std::string save_to{};  // with a Workload: a folder for the committed log and the snapshots
    bool tell = false;      // print the events of the simulation
  };
  // Every fifth seed simulates a long-lived cluster. Six of seven have a Workload.
  static Options options_for_seed(std::uint64_t seed);
  // A short-lived cluster with Work::marks. It has seeds of its own, so that the other seeds keep their stories.
  static Options options_with_marks(std::uint64_t seed) { return {.seed = seed, .work = Work::marks}; }
  static Options options_with_combined_nodes(std::uint64_t seed);
  explicit ClusterWorld(const Options& options);

  // Runs the simulation. Returns the first violation, or nullopt.
  std::optional<std::string> run();

 private:
  // The properties of the cluster that the seed determines.
  struct Setting {
    int voters = 3;
    int brokers = 3;
    bool dynamic = false;   // the voters are stored in the log, as in Kafka's dynamic quorums
    bool changing = false;  // voters are added and removed; one more controller starts as an observer
    bool noisy = false;     // ring operations are often interrupted or incomplete
    std::uint16_t shards = 1;
    std::int16_t metadata_version = 33;  // at the start
    bool small_fetches = false;          // a follower gets only one or two batches at once
    std::int64_t snapshot_bytes = 0;
    std::int32_t session_ms = 0;
    std::int32_t heartbeat_ms = 0;
    std::size_t cache_bytes = 0;
    std::int32_t max_idle_ms = 500;
    std::int64_t snapshot_interval_ms = 3'600'000;
  };
  // What has happened on a combined node since its start.
  struct CombinedNode {
    Offset caught_up_commit = no_offset;  // the first one that the voter has shown
    bool broker_has_started = false;
    std::set<std::string_view> counted;
  };
  static constexpr Host operator_host = 51;
  static constexpr std::int64_t max_healing_ms = 80'000;  // longer than the wait for a late broker (L13)
  static Setting choose(Prng& prng, const Options& options);

  core::NodeConfig config_of(Id id) const;
  void build();
  bool has_failed() const override { return judge_.violation().has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;
  void start(Machine& machine);
  void start(BrokerHost& host);
  void end(Machine& machine, Machine::Loss loss, std::int64_t restart_after_ms);
  void broker_ran(BrokerHost& host) override;
  void restart_if_replaced(BrokerHost& host);
  void ask_for_producer_ids();
  void run_workload();
  bool is_busy() const { return options_.work != Work::topics_only; }

  // Defined in cluster_faults.cc:
  void make_fault();
  void make_fault(Fault kind);
  void jump_clocks(Machine& machine, std::int64_t by_ms);
  void voted(Machine& machine);
  void snapshot_download_begins();
  void lose_power_everywhere();
  void pause_one_shard(Machine& machine);
  void restart_one_by_one();
  void interrupt_start(Machine& machine);
  void change_voters();
  void change_features();
  template <class Request>
  void order(const Request& request);  // the operator sends the request to all controllers
  void disturb_broker(Fault kind);
  void start_broker_with_same_id();
  void end_broker_with_same_id();
  void end_io_uring_faults();
  void heal();

  // Defined in cluster_network.cc:
  std::vector<Host> hosts() const;  // of the controllers, the brokers and the users
  void cut(bool one_way);
  void cut_pairs();
  void unplug(const Machine& machine);
  void plug_in(const Machine& machine);
  void replace_by_other_cluster(Machine& machine);
  void end_other_cluster();

  // Defined in cluster_disks.cc:
  void disturb_disk(Machine& machine, Fault kind);
  void repair_disk_later(Machine& machine);
  void spoil_disk(Machine& machine, Fault kind);
  void damage_file(Machine& machine);
  void accept_data_loss(Machine& machine);
  // Counts the faults of the disk and the ring that have occurred in this process.
  void note_faults(Machine& machine);
  void count_ring_faults(const FaultCounts& counts);

  // Defined in cluster_combined.cc:
  void combine(int number, ModelBroker::Options& broker);
  BrokerHost& broker_of(const Machine& voter) { return *brokers_[static_cast<std::size_t>(voter.id() - 1)]; }
  void voter_stepped(Machine& voter, bool is_start);
  void voter_started(Machine& voter);
  void start_beside(const Machine& voter, Offset snapshot_end);
  void end_broker_beside(const Machine& voter);
  void restart_combined_node(Id id);
  void check_replicas(const ModelBroker& broker);

  // Defined in cluster_health.cc:
  std::int64_t begin_time_without_faults();
  void expect_health(std::int64_t until_ns);
  void count_health_checks();
  void check_shutdown(const ModelBroker& stopped);
  std::optional<std::string> check_that_cluster_stays_healthy();
  std::optional<std::string> check_that_a_crash_is_noticed();
  std::optional<std::string> find_leaked_resource() const;
  std::optional<std::string> why_not_healthy() const;
  std::optional<std::string> why_controllers_differ(const Machine*& leader) const;
  std::optional<std::string> why_brokers_are_not_served() const;

  // Returns whether a fault of this kind may occur now. Used for faults that make_fault() does not choose.
  bool may_occur(Fault kind) const { return !healing_ && !options_.without[static_cast<std::size_t>(kind)]; }

  const Options options_;
  const Setting setting_;
  Judge judge_;
  std::unique_ptr<TopicClient> client_;
  std::unique_ptr<SimPort> operator_port_;  // used by the operator who changes the voters
  std::unique_ptr<Connections> operator_;
  Connections::Number operator_requests_ = 0;
  std::unique_ptr<ProducerIds> producer_ids_;
  std::unique_ptr<Stranger> stranger_;
  std::unique_ptr<Workload> workload_;        // null with Work::topics_only
  std::unique_ptr<BrokerHost> twin_;          // another broker with the id of one of the brokers; usually null
  std::map<Id, SimDisk> backups_;             // old images of the disks
  std::set<Id> unreadable_;                   // reads fail during the next start of these controllers
  std::map<NodeId, std::int64_t> shutdowns_;  // when each broker has begun its last shutdown
  std::map<Id, Fault> damages_;               // the kind of fault that has damaged each log
  std::unique_ptr<Machine> other_cluster_;    // a controller of another cluster; usually null
  std::map<Id, CombinedNode> combined_;
  std::vector<Buffer> committed_batches_;  // only with combined nodes
  std::int64_t healing_ns_ = 0;            // when all faults end
  bool healing_ = false;
  const BrokerHost* dead_ = nullptr;  // this broker stays dead while the cluster heals, and must be fenced
};

// What should have occurred in a longer run with combined nodes, but did not.
std::vector<std::string> combined_cases_that_never_occurred(const Tally& tally);

}  // namespace hayward::sim
