// See harmless_world.h. This file runs the processes and the episodes, and checks that the cluster recovers (H5).
#include "tests/sim/cluster/harmless/harmless_world.h"

#include <algorithm>
#include <utility>

#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

constexpr int episodes = 10;
constexpr std::int64_t poll_interval_ms = 50;
// After the last mishap of an episode, Java's controllers need at most a fetch timeout and two election timeouts.
constexpr std::int64_t leader_limit_ms = 4000;
constexpr std::int64_t whole_limit_ms = 20'000;

}  // namespace

HarmlessWorld::HarmlessWorld(const Options& options)
    : SimCluster(options.seed, options.tell),
      setting_(choose(prng_)),
      judge_(clock_, story_, setting_.voters),
      user_port_(make_client_port(user_host)),
      users_(*user_port_, {1}, prng_.next(),
             {.received = [this](auto connection, Bytes) { ask_next(connection); },
              .ended = [this](auto connection) { unsent_.erase(connection); }}) {
  build();
}

std::optional<std::string> HarmlessWorld::run() {
  story_.tell(std::to_string(machines_.size()) + " voters, " + std::to_string(setting_.shards) + " shards, " +
              std::to_string(brokers_.size()) + " brokers" + (setting_.large ? ", much metadata" : "") +
              (setting_.stray == Stray::standalone ? ", a standalone controller in the bootstrap list" : "") +
              (setting_.fast_failover ? "" : ", no fast failover"));
  set_up();
  judge_.begin();
  watch_status();
  for (int episode = 0; episode < episodes && !judge_.violation(); ++episode) run_episode();
  return judge_.violation();
}

void HarmlessWorld::run_episode() {
  run_for(pick(0, 2000));
  run_until(0, [this] { return why_without_leader(); });
  if (judge_.violation()) return;
  leader_ = active_controller()->node().view();
  story_.tell("--- an episode begins; " + text(leader_.leader.value) + " leads" + in_epoch(leader_.epoch));
  std::set<Mishap> mishaps;
  for (std::int64_t left = prng_.chance(1, 2) ? 1 : pick(2, 3); left > 0; --left)
    mishaps.insert(static_cast<Mishap>(prng_.below(mishap_names.size())));
  has_one_mishap_ = mishaps.size() == 1;
  for (const Mishap mishap : mishaps) end_after(pick(0, 100), [this, mishap] { begin(mishap); });
  run_until(whole_limit_ms, [this]() -> std::optional<std::string> {
    if (is_stopping_) return "a controller does not stop";
    if (clock_.now_ns() <= mishaps_end_ns_) return "a mishap does not end";
    return std::nullopt;
  });
  run_until(leader_limit_ms, [this] { return why_without_leader(); });
  // A reaction may come as late as the next heartbeat or the fetch timeout.
  run_for(2500);
  run_until(whole_limit_ms, [this] { return why_not_whole(); });
  judge_.excuses.end_episode();
}

void HarmlessWorld::watch_status() {
  for (const auto& voter : machines_) {
    if (voter->serves()) judge_.check_status(*voter);
  }
  plan(poll_interval_ms, [this] { watch_status(); });
}

// --- the state of the cluster

std::optional<std::string> HarmlessWorld::why_without_leader() const {
  const Machine* leader = active_controller();
  if (leader == nullptr) return "the quorum has no active controller";
  for (const auto& voter : machines_) {
    if (!voter->serves() || voter->node().view().leader != leader->config().node_id)
      return text(voter->id()) + " does not follow the active controller";
  }
  return std::nullopt;
}

std::optional<std::string> HarmlessWorld::why_not_whole() const {
  if (const auto why = why_without_leader()) return why;
  if (!unsent_.empty()) return "a request gets no response";
  for (const auto& host : brokers_) {
    const ModelBroker& broker = host->broker();
    const BrokerView::Broker* known = judge_.committed().broker(broker.id());
    if (broker.state() != ModelBroker::State::running || known == nullptr || !known->may_join())
      return "broker " + std::to_string(broker.id().value) + " is not in service";
  }
  for (const auto& [key, partition] : judge_.committed().partitions()) {
    if (partition.isr.size() < partition.replicas.size() && partition.replicas.size() > 1) return "an ISR is not full";
  }
  return std::nullopt;
}

// --- the users

void HarmlessWorld::ask(Id controller, std::vector<Buffer> frames) {
  std::ranges::reverse(frames);
  users_.send(++last_connection_, frames.back(), static_cast<Host>(controller));
  frames.pop_back();
  unsent_[last_connection_] = std::move(frames);
}

void HarmlessWorld::ask_next(Connections::Number connection) {
  const auto found = unsent_.find(connection);
  if (found == unsent_.end()) return;
  if (found->second.empty()) {
    users_.close(connection);
    unsent_.erase(found);
    return;
  }
  users_.send(connection, found->second.back());
  found->second.pop_back();
}

// --- the processes

void HarmlessWorld::run_until(std::int64_t limit_ms, const std::function<std::optional<std::string>()>& why_not) {
  const std::int64_t until_ns = clock_.now_ns() + limit_ms * ms;
  while (!judge_.violation()) {
    const auto why = why_not();
    if (!why) return;
    if (clock_.now_ns() >= until_ns) return judge_.report("H5: after " + std::to_string(limit_ms) + " ms, " + *why);
    run_for(poll_interval_ms);
  }
}

// A voter that has stopped starts again a little later.
void HarmlessWorld::controller_ended(Machine& machine, Machine::Outcome outcome) {
  const bool is_stray = &machine == stray_.get();
  if (outcome == Machine::Outcome::failed && !is_stray)
    judge_.report("H4: " + text(machine.id()) + " fails: " + machine.failure());
  machine.end(Machine::Loss::process);
  story_.tell(text(machine.id()) + " has stopped");
  if (is_stray) return;
  is_stopping_ = false;
  end_after(prng_.chance(1, 2) ? pick(0, 200) : pick(200, 3000), [&machine] { machine.start({}); });
}

// A broker that has shut down starts again a little later.
void HarmlessWorld::broker_ran(BrokerHost& host) {
  if (const auto& violation = host.broker().violation()) judge_.report(*violation);
  if (host.broker().alive()) return;
  host.kill();
  if (&host != retired_.get()) end_after(pick(0, 3000), [&host] { host.start(); });
}

}  // namespace hayward::sim
