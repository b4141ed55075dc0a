// See harmless_world.h. This file builds the cluster, and gives it its metadata.
#include <algorithm>
#include <utility>

#include "engine/core/image/image.h"
#include "schemas/records/feature_level_record.h"
#include "schemas/records/frame.h"
#include "tests/sim/cluster/harmless/harmless_world.h"
#include "tests/sim/cluster/harmless/requests.h"
#include "tests/sim/quorum/network.h"

namespace hayward::sim {
namespace {

constexpr Id stray_id = 9;
constexpr std::int64_t setup_limit_ms = 60'000;
constexpr std::size_t many_acls = 500'000 / work_scale;
constexpr std::size_t many_topics = 20'000 / work_scale;

core::Endpoint address_of(Id id) {
  return {"CONTROLLER", std::string(host_prefix) + std::to_string(id), Machine::tcp_port, 0};
}

std::vector<core::Voter> voter_set(const std::vector<Id>& ids, bool with_directories) {
  std::vector<core::Voter> voters;
  voters.reserve(ids.size());
  for (const Id id : ids)
    voters.push_back({NodeId{id}, with_directories ? directory_of(id) : DirectoryId{}, {address_of(id)}, 0, 1});
  return voters;
}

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
  core::NodeConfig config;
  scale_limits(config);
  config.node_id = NodeId{id};
  config.cluster_id = harmless_cluster_id;
  config.directory_id = directory_of(id);
  config.advertised = {address_of(id)};
  if (setting_.dynamic) {
    for (const Id voter : setting_.voters) config.bootstrap_servers.push_back(address_of(voter));
    if (setting_.stray != Stray::none) config.bootstrap_servers.push_back(address_of(stray_id));
  } else {
    config.static_voters = voter_set(setting_.voters, false);
  }
  config.fast_failover = setting_.fast_failover;
  config.authorizer = {.enabled = true, .super_users = {"User:ANONYMOUS"}};
  records::FeatureLevelRecord level;
  level.name = "metadata.version";
  level.feature_level = 33;
  records::append_frame(config.bootstrap_records.emplace_back(), level, 0);
  config.bootstrap_source = "bootstrap.checkpoint";
  return config;
}

void HarmlessWorld::build() {
  const auto make_machine = [this](Id id) {
    return std::make_unique<Machine>(clock_, network_, config_of(id), log::LogOptions{}, setting_.shards, prng_.next(),
                                     judge_);
  };
  for (const Id id : setting_.voters) {
    voters_.push_back(make_machine(id));
    if (setting_.dynamic) voters_.back()->format(voter_set(setting_.voters, true));
  }
  if (setting_.stray != Stray::none) stray_ = make_machine(stray_id);
  if (setting_.stray == Stray::standalone) stray_->format(voter_set({stray_id}, true));

  const auto make_broker = [this](int number) {
    ModelBroker::Options broker;
    broker.id = NodeId{100 + number};
    broker.cluster_id = harmless_cluster_id;
    broker.dirs = {DirectoryId{Uuid{3, 1000 + static_cast<std::uint64_t>(number)}}};
    const std::vector<Host> controllers(setting_.voters.begin(), setting_.voters.end());
    return std::make_unique<BrokerHost>(clock_, network_, no_disk_, static_cast<Host>(20 + number), broker, controllers,
                                        prng_.next());
  };
  retired_ = make_broker(0);
  for (int number = 1; number <= setting_.brokers; ++number) brokers_.push_back(make_broker(number));
  user_port_.attach(network_, user_host, {.recv_buffers = 0, .recv_buffer_bytes = 0});
}

void HarmlessWorld::set_up() {
  for (const auto& voter : voters_) voter->start({});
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
