// See harmless_world.h. This file builds the cluster, and gives it its metadata.
#include <algorithm>
#include <utility>

#include "engine/core/image/image.h"
#include "tests/sim/cluster/harmless/harmless_world.h"
#include "tests/sim/cluster/harmless/requests.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {
namespace {

constexpr Id stray_id = 9;
constexpr std::int64_t setup_limit_ms = 60'000;
constexpr std::size_t many_acls = 500'000 / work_scale;
constexpr std::size_t many_topics = 20'000 / work_scale;

}  // namespace

HarmlessWorld::Setting HarmlessWorld::choose(Prng& prng) {
  Setting setting;
  setting.voters = prng.chance(1, 5) ? std::vector<Id>{1, 2, 3, 4, 5} : std::vector<Id>{1, 2, 3};
  setting.brokers = 3 + static_cast<int>(prng.below(6));
  if (prng.chance(1, 2)) setting.shards = static_cast<std::uint16_t>(2 + prng.below(2));
  setting.dynamic = prng.chance(2, 3);
  setting.fast_failover = prng.chance(3, 4);
  setting.large = prng.chance(1, 4);
  if (setting.dynamic && prng.chance(2, 3)) setting.stray = prng.chance(3, 4) ? Stray::standalone : Stray::observer;
  return setting;
}

core::NodeConfig HarmlessWorld::config_of(Id id) const {
  std::vector<Id> quorum = setting_.voters;
  if (setting_.stray != Stray::none) quorum.push_back(stray_id);
  core::NodeConfig config = controller_config(id, quorum, setting_.dynamic);
  scale_limits(config);
  config.fast_failover = setting_.fast_failover;
  config.authorizer = {.enabled = true, .super_users = {"User:ANONYMOUS"}};
  return config;
}

void HarmlessWorld::build() {
  for (const Id id : setting_.voters) {
    Machine& voter = add_controller(config_of(id), judge_, setting_.shards);
    if (setting_.dynamic) voter.format(voter_set(setting_.voters));
  }
  if (setting_.stray != Stray::none) stray_ = make_controller(config_of(stray_id), judge_, setting_.shards);
  if (setting_.stray == Stray::standalone) stray_->format(voter_set({stray_id}));
  add_process(stray_);

  retired_ = make_broker(0, broker_options(0));
  for (int number = 1; number <= setting_.brokers; ++number) add_broker(number, broker_options(number));
  add_process(retired_);
  add_process(user_port_);
}

void HarmlessWorld::set_up() {
  for (const auto& voter : machines_) voter->start({});
  retired_->start();
  for (const auto& broker : brokers_) plan(pick(0, 2000), [&broker] { broker->start(); });
  run_until(setup_limit_ms, [this]() -> std::optional<std::string> {
    if (!retired_->broker().reported_unfenced()) return "a broker does not start";
    return why_not_whole();
  });
  if (judge_.violation()) return;
  create_metadata();
  retired_->broker().begin_shutdown(clock_.now_ns() / ms);
  run_until(setup_limit_ms, [this]() -> std::optional<std::string> {
    if (retired_->runs()) return "a broker does not shut down";
    return why_not_whole();
  });
  if (stray_ && !judge_.violation()) start_stray();
}

// Model brokers fill an ISR only slowly. So the many topics of a large cluster are on the broker that retires.
void HarmlessWorld::create_metadata() {
  std::vector<Buffer> frames;
  for (const std::size_t replicated = 4 + prng_.below(5); topics_ < replicated; ++topics_) {
    const std::size_t replicas = prng_.chance(1, 4) ? 2 : 3;
    std::vector<std::vector<NodeId>> partitions(3);
    for (std::vector<NodeId>& chosen : partitions) {
      while (chosen.size() < replicas) {
        const NodeId id = any_broker().broker().id();
        if (std::ranges::find(chosen, id) == chosen.end()) chosen.push_back(id);
      }
    }
    frames.push_back(topic_creation(topics_, partitions));
  }
  while (setting_.large && topics_ < many_topics)
    frames.push_back(topic_creation(topics_++, {{retired_->broker().id()}}));
  constexpr std::size_t acls_per_request = core::max_records_per_user_operation / work_scale;
  const std::size_t acls = setting_.large ? many_acls : acls_per_request;
  for (std::size_t first = 0; first < acls; first += acls_per_request)
    frames.push_back(acl_creation(first, acls_per_request));
  const Machine& leader = *active_controller();
  ask(leader.id(), std::move(frames));
  run_until(setup_limit_ms, [&]() -> std::optional<std::string> {
    const core::Image& image = leader.node().image();
    if (image.topics().all().size() < topics_ || image.acls().all().size() < acls) return "metadata is missing";
    return why_not_whole();
  });
}

// Each start of a standalone controller raises its epoch. It ends up at that of the quorum, or above it.
void HarmlessWorld::start_stray() {
  const std::int64_t epoch = active_controller()->node().view().epoch.value + pick(0, 6);
  stray_->start({});
  while (setting_.stray == Stray::standalone && !judge_.violation()) {
    run_until(setup_limit_ms, [this]() -> std::optional<std::string> {
      if (stray_->serves() && stray_->node().view().active) return std::nullopt;
      return "the stray controller does not start";
    });
    if (!stray_->serves() || stray_->node().view().epoch.value >= epoch) return;
    stray_->end(Machine::Loss::process);
    stray_->start({});
  }
}

}  // namespace hayward::sim
