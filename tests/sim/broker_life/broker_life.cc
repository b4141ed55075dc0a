// See broker_life.h.
#include "tests/sim/broker_life/broker_life.h"

#include <algorithm>

#include "schemas/messages/create_topics_request.h"
#include "tests/sim/brokers/frames.h"

namespace hayward::sim {
namespace {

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
  if (options.seed % 2 == 1) config.leaderships_per_step = 8;
  if (options.elr) bootstrap_feature(config, "eligible.leader.replicas.version", 1);
  return config;
}

}  // namespace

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

}  // namespace hayward::sim
