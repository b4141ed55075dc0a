// Simulates brokers under faults with many seeds. Checks the lease invariants with an independent oracle, the image
// invariants after each event, and the health of the cluster after the faults have ended. HAYWARD_SEED=n runs only seed
// n, HAYWARD_SEEDS=n runs the seeds 1 to n, and HAYWARD_TRACE=1 prints the story.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "schemas/messages/create_topics_request.h"
#include "tests/sim/broker_life/lease_judge.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

// A simulated scenario: a controller, several model brokers, and an operator who creates topics. A seed decides when
// processes pause or crash, disks become slow, brokers fall silent, or a second process uses the id of a running
// broker. At the end all faults stop, and the cluster must become healthy.
class BrokerLife final : public SimCluster {
 public:
  struct Options {
    std::uint64_t seed = 1;
    int brokers = 5;
    std::int64_t faults_ms = 120'000;
    std::int64_t session_ms = 9000;
    std::int64_t heartbeat_ms = 2000;
    bool elr = false;
    std::int64_t topic_partitions = 4;  // the maximum for each created topic
    std::size_t partitions_per_slice = 500;
    // Each check reads the whole image, so a simulation with many partitions should check less often.
    std::uint64_t events_between_checks = 1;
    std::uint16_t shards = 1;
    bool tell = false;  // print the events of the simulation
  };
  explicit BrokerLife(const Options& options);

  // Runs the simulation. Returns the first broken rule; nullopt if all rules held and the cluster was healthy in the
  // end.
  std::optional<std::string> run();

 private:
  bool has_failed() const override { return judge_.violation().has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;
  void broker_ran(BrokerHost& host) override;
  void start_controller();
  // Adds a machine for the broker with this number, even if another machine already has that broker.
  BrokerHost& add_broker_process(int number);
  void restart(BrokerHost& host, std::int64_t after_ms);

  void happens(const std::string& what);
  void fault();
  void fault_controller(std::uint64_t kind);
  void fault_broker(std::uint64_t kind);
  void set_disk(const SimFaults& faults);
  void create_topic();
  void heal();
  std::optional<std::string> check_healed() const;
  std::int64_t now_ms() const { return clock_.now_ns() / ms; }

  const Options options_;
  LeaseJudge judge_;
  Machine& controller_;
  SimFaults disk_faults_;  // a slow disk stays slow when the controller restarts
  std::unique_ptr<SimPort> operator_port_;
  Connections operator_;
  std::set<const BrokerHost*> twins_;  // the processes with duplicate ids; they come last in `brokers_`
  std::uint64_t topics_ = 0;
  bool healing_ = false;
};

constexpr Host operator_host = 51;

core::NodeConfig node_config(const BrokerLife::Options& options) {
  core::NodeConfig config = controller_config(1, {1}, /*dynamic=*/false);
  config.broker_session_timeout_ms = static_cast<std::int32_t>(options.session_ms);
  config.broker_heartbeat_interval_ms = static_cast<std::int32_t>(options.heartbeat_ms);
  if (options.seed % 3 == 0) config.snapshot_bytes = 4000;
  // With crash detection, most killed brokers are fenced before their leases end.
  if (options.seed % 5 < 2) config.crash_detection = core::CrashDetection::off;
  config.partitions_per_slice = config.records_per_whole_fence = options.partitions_per_slice;
  config.brokers_per_slice = std::min(config.brokers_per_slice, options.partitions_per_slice);
  if (options.elr) bootstrap_feature(config, "eligible.leader.replicas.version", 1);
  return config;
}

BrokerLife::BrokerLife(const Options& options)
    : SimCluster(options.seed, options.tell),
      options_(options),
      judge_(clock_, story_, node_config(options), options.shards, options.events_between_checks),
      controller_(add_controller(node_config(options), judge_, options.shards)),
      operator_port_(make_client_port(operator_host)),
      operator_(*operator_port_, controller_hosts(), 1,
                {.received = [this](auto connection, Bytes) { operator_.close(connection); }, .ended = [](auto) {}}) {
  add_process(operator_port_);
  judge_.has_looked_alive = [this](const core::BrokerIncarnation& broker) { return broker_has_looked_alive(broker); };
  network_.max_latency_ns = 3 * ms;
  network_.late_one_in = 50;
}

std::optional<std::string> BrokerLife::run() {
  start_controller();
  for (int number = 1; number <= options_.brokers; ++number) {
    BrokerHost& host = add_broker_process(number);
    plan(pick(0, 3000), [&host] { host.start(); });
  }
  plan(pick(3000, 8000), [this] { fault(); });
  run_for(options_.faults_ms);
  heal();
  run_for(2 * options_.session_ms + 15'000);
  if (has_failed()) return "at " + std::to_string(now_ms()) + " ms: " + *judge_.violation();

  const LeaseOracle& oracle = judge_.leases();
  story_.count("expired lease", oracle.expiries);
  story_.count("detected pause", oracle.detected_pauses);
  story_.count("ignored heartbeat", oracle.ignored);
  story_.count("fence in slices", oracle.fenced_in_slices);
  story_.count("quick restart", oracle.quick_restarts);
  story_.count("unknown epoch", oracle.unknown_epochs);
  story_.count("heartbeat at another shard", oracle.at_other_shard);
  story_.count("fetch that a shard answered", controller_.fetches_by_shards());
  story_.count("partition", judge_.committed().partitions().size());
  return check_healed();
}

// --- the processes

void BrokerLife::start_controller() {
  if (!controller_.exists()) controller_.start(disk_faults_);
}

void BrokerLife::controller_ended(Machine& machine, Machine::Outcome /*outcome*/) {
  judge_.report("the controller fails: " + machine.failure());
}

BrokerHost& BrokerLife::add_broker_process(int number) {
  ModelBroker::Options options = broker_options(number);
  options.heartbeat_interval_ms = options_.heartbeat_ms;
  options.recovery_ms = pick(50, 1500);
  if (prng_.chance(1, 2))
    options.misbehaviour = {.wrong_epoch = 30, .lower_offset = 50, .offset_beyond = 10, .late_duplicate = 100};
  return add_broker(static_cast<int>(brokers_.size()) + 1, options);
}

void BrokerLife::restart(BrokerHost& host, std::int64_t after_ms) {
  host.kill();
  plan(after_ms, [&host] { host.start(); });
}

// Restarts a broker some time after it has shut down. Also restarts a broker whose registration was replaced by a
// process with the same id, as an operator would do.
void BrokerLife::broker_ran(BrokerHost& host) {
  const ModelBroker& broker = host.broker();
  const BrokerView::Broker* known = judge_.committed().broker(broker.id());
  if (const auto& violation = broker.violation()) judge_.report(*violation);
  if (broker.view().offset() > judge_.committed().offset()) judge_.report("C12: a broker has read uncommitted records");
  // The judge sees only the responses of the node, but the shards answer most heartbeats themselves.
  if (broker.reported_unfenced() && known != nullptr && known->epoch == broker.epoch() &&
      known->unfenced_at == no_offset)
    judge_.report("C12: a broker got a response with an unfencing that is not committed");
  if (twins_.contains(&host)) return;

  const bool replaced = known != nullptr && broker.epoch() != BrokerEpoch{-1} && known->epoch > broker.epoch();
  if (!broker.alive()) {
    happens("granted shutdown");
    restart(host, pick(0, 5000));
  } else if (replaced && (healing_ || prng_.chance(1, 100))) {
    restart(host, 100);
  }
}

// --- faults

void BrokerLife::happens(const std::string& what) {
  story_.count(what);
  story_.tell(what);
}

void BrokerLife::fault() {
  if (healing_) return;
  plan(pick(200, 5000), [this] { fault(); });
  const std::uint64_t kind = prng_.below(20);
  if (kind < 4) create_topic();
  else if (kind < 10) fault_controller(kind);
  else fault_broker(kind);
}

void BrokerLife::fault_controller(std::uint64_t kind) {
  if (!controller_.exists()) return;
  const std::int64_t longest_pause_ms = prng_.chance(1, 3) ? 3 * options_.session_ms : options_.session_ms / 3;
  const std::int64_t paused_until_ns = clock_.now_ns() + pick(50, longest_pause_ms) * ms;
  if (options_.shards > 1 && controller_.serves() && prng_.chance(1, 4)) {
    happens("pause of a shard");
    controller_.pause_shard(static_cast<std::uint16_t>(pick(1, options_.shards - 1)), paused_until_ns);
  } else if (kind < 6) {
    happens("pause");
    controller_.pause_until(paused_until_ns);
  } else if (kind < 8) {
    happens("crash");
    story_.count("fetch that a shard answered", controller_.fetches_by_shards());
    controller_.end(Machine::Loss::power);
    brokers_[prng_.below(brokers_.size())]->broker().hold_heartbeats(now_ms() + pick(0, 2 * options_.session_ms));
    plan(pick(20, prng_.chance(1, 4) ? 2 * options_.session_ms : 1000), [this] { start_controller(); });
  } else if (kind == 8) {
    happens("slow disk");
    set_disk(slow_syncs(500 * ms, pick(600, 12'000) * ms));
    plan(pick(500, 15'000), [this] { set_disk({}); });
  } else {
    // A long step of the node stops only shard 0. The other shards go on with their heartbeats.
    happens("busy controller");
    controller_.pause_shard(0, clock_.now_ns() + pick(100, 12'000) * ms);
  }
}

void BrokerLife::set_disk(const SimFaults& faults) {
  disk_faults_ = faults;
  if (controller_.exists()) controller_.port().faults() = faults;
}

void BrokerLife::fault_broker(std::uint64_t kind) {
  const auto number = static_cast<int>(pick(1, options_.brokers));
  BrokerHost& host = *brokers_[static_cast<std::size_t>(number - 1)];
  if (!host.runs()) return;
  if (kind < 13) {
    happens("silent broker");
    host.broker().be_silent(now_ms() + pick(500, 2 * options_.session_ms));
  } else if (kind < 15) {
    happens("killed broker");
    restart(host, pick(100, 2 * options_.session_ms));
  } else if (kind < 18) {
    if (host.broker().state() == ModelBroker::State::running) happens("shutdown");
    host.broker().begin_shutdown(now_ms());
  } else if (twins_.size() < 8) {
    happens("duplicate id");
    BrokerHost& twin = add_broker_process(number);
    twins_.insert(&twin);
    twin.start();
    plan(pick(500, 60'000), [this, &twin] {
      if (twin.broker().last_registration_error() == ErrorCode::duplicate_broker_registration)
        story_.count("refused duplicate id");
      twin.kill();
    });
  }
}

void BrokerLife::create_topic() {
  Arena arena;
  messages::CreateTopicsRequest request;
  auto& topic = request.topics.push_back(arena);
  topic.name = arena.copy("orders-" + std::to_string(topics_++));
  topic.num_partitions = static_cast<std::int32_t>(pick(1, options_.topic_partitions));
  topic.replication_factor = static_cast<std::int16_t>(pick(1, std::min(3, options_.brokers)));
  operator_.send(topics_, request_frame(request, 7, 1));
}

void BrokerLife::heal() {
  story_.tell("all faults end");
  healing_ = true;
  run_plan_now();
  controller_.pause_until(0);
  for (const auto& host : brokers_) {
    host->broker().be_silent(0);
    host->broker().behave();
  }
}

std::optional<std::string> BrokerLife::check_healed() const {
  if (!controller_.serves() || !controller_.node().view().active) return "V1: the controller is not active";
  const BrokerView& view = judge_.committed();
  for (int i = 0; i < options_.brokers; ++i) {
    const ModelBroker& broker = brokers_[static_cast<std::size_t>(i)]->broker();
    const std::string name = "broker " + std::to_string(broker.id().value);
    if (broker.state() != ModelBroker::State::running || !broker.reported_unfenced())
      return "V3: " + name + " is still fenced";
    const auto* known = view.broker(broker.id());
    if (known == nullptr || known->fenced || known->epoch != broker.epoch())
      return "V3: " + name + " is not registered and unfenced in the log";
    if (broker.view().offset().value + 10 < view.offset().value)
      return "V4: " + name + " has not read the end of the log";
  }
  if (view.has_needlessly_offline_partition()) return "V5: a partition with a live ISR member has no leader";
  return std::nullopt;
}

BrokerLife::Options options_of(std::uint64_t seed, std::uint16_t shards = 1) {
  BrokerLife::Options options;
  options.seed = seed;
  options.shards = shards;
  options.tell = is_traced();
  options.brokers = 1 + static_cast<int>(seed % 6);
  options.elr = seed % 2 == 0;
  if (seed % 4 == 1) {
    options.session_ms = 3000;
    options.heartbeat_ms = 500;
  }
  return options;
}

// Runs one simulation and adds its counts to `all`.
void simulate(const BrokerLife::Options& options, Tally& all) {
  BrokerLife life(options);
  const auto violation = life.run();
  ASSERT_FALSE(violation.has_value()) << *violation;
  for (const auto& [what, times] : life.tally()) all[what] += times;
}

class BrokerLifeTest : public ::testing::TestWithParam<std::uint16_t> {};

TEST_P(BrokerLifeTest, InvariantsHoldOverManySeeds) {  // cases.md rows 1, 4, P6, P7, P8, P9, P11 and P12
  const Seeds seeds = Seeds::scaled(60);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    ASSERT_NO_FATAL_FAILURE(simulate(options_of(seed, GetParam()), all));
  }
  if (!seeds.are_enough()) return;
  for (const char* what : {"pause", "crash", "slow disk", "busy controller", "silent broker", "killed broker",
                           "shutdown", "granted shutdown", "quick restart", "refused duplicate id", "expired lease",
                           "detected pause", "ignored heartbeat", "unknown epoch", "partition", "L10", "L11", "L13"})
    EXPECT_GT(all[what], 0u) << what;
  if (GetParam() == 1) return;
  EXPECT_GT(all["heartbeat at another shard"], 0u);
  EXPECT_GT(all["fetch that a shard answered"], 1000u);
  EXPECT_GT(all["pause of a shard"], 0u);
}

INSTANTIATE_TEST_SUITE_P(Shards, BrokerLifeTest, ::testing::Values(1, 2, 4),
                         [](const auto& shards) { return "Of" + std::to_string(shards.param); });

// Here a slice has only one to three partitions, so it takes several events to fence, drain or unfence most brokers.
TEST(BrokerLife, InvariantsHoldWhenAllWorkIsDoneInSlices) {
  const Seeds seeds = Seeds::scaled(20);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    BrokerLife::Options options = options_of(seed);
    options.partitions_per_slice = 1 + seed % 3;
    ASSERT_NO_FATAL_FAILURE(simulate(options, all));
  }
  if (!seeds.are_enough()) return;
  EXPECT_GT(all["fence in slices"], 20u);
  EXPECT_GT(all["granted shutdown"], 0u);
  EXPECT_GT(all["crash"], 0u);
}

// Brokers that lead thousands of partitions crash, shut down and come back.
// cases.md row 19.
TEST(BrokerLife, InvariantsHoldWithThousandsOfPartitionsPerBroker) {
  const Seeds seeds = Seeds::scaled(2);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    BrokerLife::Options options = options_of(seed);
    options.brokers = 4;
    options.topic_partitions = 3000;
    options.partitions_per_slice = 100;
    options.events_between_checks = 97;
    ASSERT_NO_FATAL_FAILURE(simulate(options, all));
  }
  if (!seeds.are_enough()) return;
  EXPECT_GT(all["fence in slices"], 0u);
  EXPECT_GT(all["partition"], 3000u);
}

// A change of the simulator gives a seed another story, so a bug needs a unit test besides its seed.
TEST(BrokerLife, SeedsThatFailedInThePastSucceed) {
  Tally all;
  for (const std::uint64_t seed : Seeds::of({
           25ull,    // a heartbeat renewed a lease that was already reported as expired
           1309ull,  // after heartbeats with an old broker epoch, newer heartbeats did not renew the next lease
           385ull,   // C4: a broker was unfenced during its controlled shutdown
       })) {
    EXPECT_NO_FATAL_FAILURE(simulate(options_of(seed), all));
  }
}

TEST(BrokerLife, SeedsThatFailedInThePastSucceedOnSeveralShards) {
  Tally all;
  // L1: several heartbeats of a broker arrived before the controller was active. Only the heartbeat that was handled
  // first renewed the lease, although a newer heartbeat had arrived.
  for (const std::uint64_t seed : Seeds::of({289, 2943})) EXPECT_NO_FATAL_FAILURE(simulate(options_of(seed, 2), all));
  for (const std::uint64_t seed : Seeds::of({
           286ull,  // L1: a heartbeat waited while its owner shard was paused, but the pause did not extend its lease
           570ull,  // a bug of the oracle: it did not know that a heartbeat is ignored if a later one was handled first
           60ull,   // a bug of the oracle: it assumed that an older heartbeat cancels a later request for shutdown
       })) {
    EXPECT_NO_FATAL_FAILURE(simulate(options_of(seed, 4), all));
  }
  // The controller gives up a lease whose expiration is already on its way from the shard.
  EXPECT_NO_FATAL_FAILURE(simulate(options_of(282, 2), all));
  EXPECT_NO_FATAL_FAILURE(simulate(options_of(146, 4), all));
}

TEST(BrokerLife, TheSameSeedGivesTheSameTrace) {
  const auto hash_of = [](std::uint64_t seed, std::uint16_t shards = 1) {
    BrokerLife life(options_of(seed, shards));
    life.run();
    return life.trace_hash();
  };
  EXPECT_EQ(hash_of(5), hash_of(5));
  EXPECT_NE(hash_of(5), hash_of(11));
  EXPECT_EQ(hash_of(5, 4), hash_of(5, 4));
}

}  // namespace
}  // namespace hayward::sim
