// See crash_world.h. This file builds the cluster and runs it.
#include "tests/sim/cluster/crashes/crash_world.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/configs/switches.h"
#include "engine/core/image/image.h"
#include "engine/core/node/report.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/harmless/requests.h"

namespace hayward::sim {
namespace {

constexpr int crash_episodes = 4;
constexpr Host crash_user_host = 50;
constexpr std::int64_t recovery_limit_ms = 90'000;
constexpr std::string_view unclean_key = "unclean.leader.election.enable";

}  // namespace

CrashWorld::CrashWorld(const Options& options)
    : SimCluster(options.seed, options.tell),
      judge_(clock_, story_, ids_up_to(3), core::default_fetch_timeout_ms * ms, session_ms * ms),
      unclean_by_default_(prng_.chance(1, 4)),
      has_combined_nodes_(options.seed % 4 == 0),
      user_port_(make_client_port(crash_user_host)),
      users_(*user_port_, {1}, prng_.next(),
             {.received = [this](auto connection, Bytes) { users_.close(connection); }, .ended = [](auto) {}}) {
  const auto shards = static_cast<std::uint16_t>(pick(1, 3));
  const bool dynamic = prng_.chance(1, 2);
  for (const Id id : ids_up_to(3)) {
    core::NodeConfig config = controller_config(id, ids_up_to(3), dynamic);
    config.fast_failover = true;
    config.static_configs[std::string(unclean_key)] = unclean_by_default_ ? "true" : "false";
    Machine& voter = add_controller(config, judge_, shards);
    if (dynamic) voter.format(voter_set(ids_up_to(3)));
  }
  for (int number = static_cast<int>(pick(5, 8)); number > 0; --number) {
    ModelBroker::Options broker = broker_options(number);
    broker.has_alias = has_combined_nodes_ && number <= 3;
    if (broker.has_alias) broker.id = NodeId{number};
    add_broker(number, std::move(broker));
  }
  add_process(user_port_);
  judge_.has_looked_alive = [this](const core::BrokerIncarnation& broker) { return broker_has_looked_alive(broker); };
  judge_.commits = [this](const EncodedBatch& batch) {
    if (std::exchange(last_epoch_, batch.epoch) != batch.epoch) failover_ns_ = clock_.now_ns();
    check_fences();
  };
  judge_.decides = [this](const core::BrokerIncarnation& broker, Judge::Verdict verdict) {
    verdicts_.try_emplace(broker.id, verdict, clock_.now_ns());
  };
}

std::optional<std::string> CrashWorld::run() {
  set_up();
  const auto recover = [this] { run_until(recovery_limit_ms, [this] { return why_not_whole(); }); };
  for (int episode = 0; episode < crash_episodes; ++episode) {
    for (const auto part : {&CrashWorld::disturb, &CrashWorld::crash_brokers}) {
      recover();
      if (has_failed()) return judge_.violation();
      may_be_fenced_ = {brokers_.front()->broker().id()};
      (this->*part)();
    }
  }
  recover();
  return judge_.violation();
}

void CrashWorld::set_up() {
  for (const auto& voter : machines_) voter->start({});
  for (const auto& broker : brokers_) broker->start();
  run_until(recovery_limit_ms, [this]() -> std::optional<std::string> {
    if (!brokers_.front()->broker().reported_unfenced()) return "a broker does not start";
    return why_not_whole();
  });
  for (auto number = static_cast<std::size_t>(pick(0, 4)); number > 0 && !has_failed(); --number) create_topic(number);
  may_be_fenced_ = {brokers_.front()->broker().id()};
  brokers_.front()->broker().begin_shutdown(clock_.now_ns() / ms);
  run_until(recovery_limit_ms, [this]() -> std::optional<std::string> {
    return brokers_.front()->runs() ? std::optional("a broker does not shut down") : std::nullopt;
  });
}

// The topics differ in their number of replicas, in min.insync.replicas, and in whether they allow unclean elections.
void CrashWorld::create_topic(std::size_t number) {
  const auto replicas = static_cast<std::size_t>(prng_.chance(1, 2) ? 3 : pick(1, 2));
  std::vector<std::vector<NodeId>> partitions(Judge::partitions_per_topic);
  for (std::vector<NodeId>& chosen : partitions) {
    while (chosen.size() < replicas) {
      const NodeId id = (chosen.empty() ? any_living_broker() : *brokers_[prng_.below(brokers_.size())]).broker().id();
      if (std::ranges::count(chosen, id) == 0) chosen.push_back(id);
    }
  }
  std::map<std::string, std::string> configs;
  const bool has_own_setting = prng_.chance(1, 2);
  const bool unclean = has_own_setting ? prng_.chance(1, 2) : unclean_by_default_;
  if (has_own_setting) configs[std::string(unclean_key)] = unclean ? "true" : "false";
  const std::size_t min_isr = prng_.chance(1, 2) ? 1 : 2;
  configs["min.insync.replicas"] = std::to_string(min_isr);
  const std::size_t wanted = judge_.committed().partitions().size() + partitions.size();
  tell_leader(topic_creation(number, partitions, configs));
  run_until(recovery_limit_ms, [&]() -> std::optional<std::string> {
    return judge_.committed().partitions().size() < wanted ? std::optional("a topic is not created") : std::nullopt;
  });
  for (const auto& [key, partition] : judge_.committed().partitions()) {
    allows_unclean_.try_emplace(key.topic, unclean);
  }
}

void CrashWorld::switch_to(core::CrashDetection mode) {
  constexpr std::int8_t of_brokers = 4, set_value = 0;
  Arena arena;
  messages::IncrementalAlterConfigsRequest request;
  request.resources.push_back(arena, {of_brokers, ""})
      .configs.push_back(arena, {core::crash_detection_key, set_value, name(mode)});
  tell_leader(request_frame(request, messages::IncrementalAlterConfigsRequest::max_version, 1));
  story_.tell("the operator sets the mode " + std::string(name(mode)));
  mode_ = mode;
  run_for(100);
}

void CrashWorld::tell_leader(const Buffer& frame) {
  if (const Machine* leader = active_controller()) users_.send(++requests_, frame, static_cast<Host>(leader->id()));
}

void CrashWorld::happens(std::string_view what) {
  story_.count(what);
  story_.tell("--- " + std::string(what));
}

// --- the state of the cluster

void CrashWorld::check_fences() {
  for (const auto& [id, broker] : judge_.committed().brokers()) {
    if (!broker.fenced) unfenced_.insert(id);
    else if (unfenced_.erase(id) > 0 && !may_be_fenced_.contains(id))
      judge_.report("L13: the living broker " + std::to_string(id.value) + " is fenced");
  }
}

std::optional<std::string> CrashWorld::why_not_whole() const {
  const Machine* leader = active_controller();
  if (leader == nullptr || clock_.now_ns() < calm_ns_) return "the quorum has no active controller that all can reach";
  const Time now{{clock_.now_ns()}, clock_.wall_ms()};
  const core::Report report = leader->node().report(now);
  std::size_t living = 0;
  for (const auto& host : brokers_) {
    if (host == brokers_.front() && !host->runs()) continue;
    ++living;
    const BrokerView::Broker* known = judge_.committed().broker(host->broker().id());
    const auto row = std::ranges::find(report.brokers, host->broker().id(), &core::Report::Broker::id);
    if (known == nullptr || !known->may_join() || known->epoch != host->broker().epoch() ||
        row == report.brokers.end() || row->metadata_offset == no_offset)
      return "broker " + std::to_string(host->broker().id().value) + " is not in service";
  }
  for (const auto& voter : machines_) {
    if (!voter->serves()) return text(voter->id()) + " does not run";
    if (voter->node().report(now).watched_brokers != (mode_ == core::CrashDetection::off ? 0 : living))
      return text(voter->id()) + " does not have the watch connections that it should have";
  }
  for (const auto& [key, partition] : judge_.committed().partitions()) {
    const auto is_missing = [&](NodeId id) {
      return id != brokers_.front()->broker().id() && std::ranges::count(partition.isr, id) == 0;
    };
    if (std::ranges::any_of(partition.replicas, is_missing)) return "an ISR is not full";
  }
  return std::nullopt;
}

// --- the processes

void CrashWorld::run_until(std::int64_t limit_ms, const std::function<std::optional<std::string>()>& why_not) {
  for (const std::int64_t until_ns = clock_.now_ns() + limit_ms * ms; !has_failed(); run_for(100)) {
    const auto why = why_not();
    if (!why) return;
    if (clock_.now_ns() >= until_ns) return judge_.report("L14: after " + std::to_string(limit_ms) + " ms, " + *why);
  }
}

void CrashWorld::controller_ended(Machine& machine, Machine::Outcome outcome) {
  if (outcome == Machine::Outcome::failed) judge_.report(text(machine.id()) + " fails: " + machine.failure());
  machine.end(Machine::Loss::process);
}

void CrashWorld::broker_ran(BrokerHost& host) {
  if (const auto& violation = host.broker().violation()) judge_.report(*violation);
  if (!host.broker().alive()) host.kill();
}

}  // namespace hayward::sim
