// See outage.h.
#include "tests/sim/advice/outage.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "engine/core/marks.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"
#include "schemas/messages/update_features_request.h"
#include "schemas/messages/update_features_response.h"

namespace hayward::sim {
namespace {

using namespace messages;

constexpr std::int32_t broker_count = 4;
constexpr std::string_view topic_name = "orders", elr_feature = "eligible.leader.replicas.version";
constexpr std::int8_t of_topic = 2, of_cluster = 4;

DirectoryId replica_disk(NodeId id) { return DirectoryId{Uuid{1, static_cast<std::uint64_t>(id.value)}}; }
DirectoryId other_disk(NodeId id) { return DirectoryId{Uuid{2, static_cast<std::uint64_t>(id.value)}}; }

std::string list_text(std::span<const NodeId> nodes) {
  std::string text;
  for (const NodeId node : nodes) text += (text.empty() ? "" : ",") + std::to_string(node.value);
  return "[" + text + "]";
}

}  // namespace

Outage::Outage(std::uint64_t seed) : prng_(seed), machine_({.bootstrap_features = seed % 4 != 0}) {
  machine_.boot_and_start();
  for (NodeId id{1}; id.value <= broker_count; ++id.value) {
    register_broker(id, true);
    run(id);
  }
  create_topic();
  if (seed % 3 == 0) configure(of_cluster, core::mark_name(core::demote_mark, partition().leader), "true");
  for (std::uint64_t steps = prng_.below(50); steps > 0; --steps) take_random_step();
  fence_silent_brokers();
  while (partition().has_leader()) {
    const NodeId leader = partition().leader;
    if (prng_.chance(1, 2)) change_broker(leader);
    else take_random_step();
    fence_silent_brokers();
  }
}

const core::Partition& Outage::partition() { return *image().topics().partition(topic_, PartitionIndex{0}); }

void Outage::bring_back(NodeId id, bool crashed) {
  Broker& broker = brokers_.at(id);
  if (crashed) crash(id);
  if (broker.state != State::stopped && (broker.state == State::shutting_down || !broker.has_disk)) shut_down(id);
  if (broker.state == State::stopped) register_broker(id, true);
  run(id);
}

void Outage::elect_uncleanly() {
  ElectLeadersRequest request;
  request.election_type = 1;
  request.topic_partitions = Array<ElectLeadersRequest::TopicPartitions>::null();
  ask<ElectLeadersResponse>(request);
  tell("an unclean election");
}

void Outage::wait_for_periodic_election() {
  for (int seconds = 0; seconds <= 300 && !partition().has_leader(); ++seconds) {
    machine_.advance_time_ms(1000);
    settle();
  }
  tell("up to five minutes pass");
}

// --- the random steps

void Outage::take_random_step() {
  const NodeId id{1 + static_cast<std::int32_t>(prng_.below(broker_count))};
  const std::uint64_t kind = prng_.below(40);
  if (kind < 20) {
    change_broker(id);
  } else if (kind < 25) {
    fence_silent_brokers();
  } else if (kind < 31) {
    change_isr();
  } else if (kind < 33) {
    min_isr_ = 1 + prng_.below(3);
    configure(of_topic, "min.insync.replicas", std::to_string(min_isr_));
  } else if (kind < 35) {
    const std::int8_t type = prng_.chance(1, 2) ? of_topic : of_cluster;
    configure(type, "unclean.leader.election.enable", prng_.chance(1, 3) ? "true" : "false");
  } else if (kind < 37) {
    switch_elr();
  } else if (kind < 39) {
    reassign();
  } else {
    unregister(id);
  }
  report_directories();
  commit_message();
}

void Outage::change_broker(NodeId id) {
  Broker& broker = brokers_.at(id);
  const std::uint64_t kind = prng_.below(10);
  if (broker.state == State::stopped) {
    register_broker(id, kind != 0);
    if (prng_.chance(3, 4)) run(id);
  } else if (kind < 4) {
    crash(id);
  } else if (broker.state == State::registered || broker.state == State::paused) {
    run(id);
  } else if (kind < 7 || broker.state == State::shutting_down) {
    shut_down(id);
  } else if (kind == 7) {
    broker.state = State::shutting_down;
    heartbeat(id);
    tell("begins to shut down", id);
  } else if (kind == 8) {
    broker.state = State::paused;
    tell("pauses", id);
  } else {
    lose_disk(id);
  }
}

std::vector<NodeId> Outage::random_replicas() {
  std::vector<NodeId> replicas;
  for (const auto& [id, broker] : brokers_)
    replicas.insert(replicas.begin() + static_cast<std::ptrdiff_t>(prng_.below(replicas.size() + 1)), id);
  replicas.resize(prng_.chance(1, 2) ? 3 : 1 + prng_.below(broker_count));
  return replicas;
}

// --- what happens to brokers

void Outage::register_broker(NodeId id, bool with_disk) {
  Broker& broker = brokers_[id];
  if (image().cluster().broker(id) != nullptr) fence_silent_brokers();  // the old lease must end first
  BrokerRegistrationRequest request;
  request.broker_id = id;
  request.cluster_id = core::test_cluster;
  request.incarnation_id = IncarnationId{Uuid{3, ++incarnations_}};
  request.previous_broker_epoch = broker.can_prove_clean_shutdown && with_disk ? broker.epoch : BrokerEpoch{-1};
  request.listeners.push_back(arena_, {"PLAINTEXT", "host", 9092, 0});
  request.log_dirs.push_back(arena_, other_disk(id));
  if (with_disk) request.log_dirs.push_back(arena_, replica_disk(id));
  request.features.push_back(arena_, {"metadata.version", 7, core::latest_metadata_version(false).level});
  request.features.push_back(arena_, {"transaction.version", 0, 2});
  request.features.push_back(arena_, {elr_feature, 0, 1});
  for (const char* name : {"kraft.version", "group.version", "share.version", "streams.version"})
    request.features.push_back(arena_, {name, 0, 1});
  const auto response = ask<BrokerRegistrationResponse>(request);
  EXPECT_EQ(response.error_code, ErrorCode::none) << story_;
  broker.state = State::registered;
  broker.epoch = response.broker_epoch;
  broker.has_disk = with_disk;
  tell(with_disk ? "registers" : "registers without its disk", id);
}

void Outage::run(NodeId id) {
  brokers_.at(id).state = State::running;
  heartbeat(id);
  tell("runs", id);
}

void Outage::crash(NodeId id) {
  Broker& broker = brokers_.at(id);
  broker.state = State::stopped;
  broker.has_crashed = true;
  broker.can_prove_clean_shutdown = broker.is_complete = false;
  tell("crashes", id);
}

// The controller lets a broker stop when all active brokers know of its shutdown.
void Outage::shut_down(NodeId id) {
  Broker& broker = brokers_.at(id);
  broker.state = State::shutting_down;
  heartbeat(id);
  fence_silent_brokers();
  for (const auto& [other, process] : brokers_)
    if (process.state == State::running) heartbeat(other);
  if (broker.state != State::stopped) heartbeat(id);
  EXPECT_EQ(broker.state, State::stopped) << story_;
  tell("has shut down", id);
}

void Outage::lose_disk(NodeId id) {
  brokers_.at(id).has_disk = false;
  heartbeat(id);
  tell("loses its disk", id);
}

void Outage::fence_silent_brokers() {
  core::LeasesExpired expired{machine_.node().view().epoch, {}};
  for (const auto& [id, broker] : brokers_) {
    const bool is_silent = broker.state == State::stopped || broker.state == State::paused;
    if (is_silent && image().cluster().broker(id) != nullptr) expired.brokers.push_back({id, broker.epoch});
  }
  if (expired.brokers.empty()) return;
  machine_.step(expired);
  settle();
  tell("silent brokers are fenced");
}

void Outage::heartbeat(NodeId id) {
  Broker& broker = brokers_.at(id);
  BrokerHeartbeatRequest request;
  request.broker_id = id;
  request.broker_epoch = broker.epoch;
  request.current_metadata_offset = image().last_offset();
  request.want_shut_down = broker.state == State::shutting_down;
  if (!broker.has_disk) request.offline_log_dirs.push_back(arena_, replica_disk(id));
  const auto response = ask<BrokerHeartbeatResponse>(request);
  EXPECT_EQ(response.error_code, ErrorCode::none) << story_;
  if (!response.should_shut_down) return;
  broker.state = State::stopped;
  broker.can_prove_clean_shutdown = broker.has_disk;
}

void Outage::report_directories() {
  for (const auto& [id, broker] : brokers_) {
    const DirectoryId* known = partition().directory_of(id);
    if (broker.state != State::running || known == nullptr || *known == replica_disk(id)) continue;
    AssignReplicasToDirsRequest request;
    request.broker_id = id;
    request.broker_epoch = broker.epoch;
    auto& directory = request.directories.push_back(arena_);
    directory.id = replica_disk(id);
    auto& topic = directory.topics.push_back(arena_);
    topic.topic_id = topic_;
    topic.partitions.push_back(arena_).partition_index = PartitionIndex{0};
    ask<AssignReplicasToDirsResponse>(request);
  }
}

bool Outage::serves(NodeId id) const {
  return id != no_node && brokers_.at(id).state == State::running && brokers_.at(id).has_disk;
}

// --- what the leader does

void Outage::commit_message() {
  const core::Partition& now = partition();
  if (!now.has_leader() || now.isr().size() < std::min(min_isr_, now.replicas().size())) return;
  if (!std::ranges::all_of(now.isr(), [&](NodeId id) { return serves(id); })) return;
  for (auto& [id, broker] : brokers_) broker.is_complete = now.in_isr(id);
}

// A follower can lose its disk just after it has caught up, so a new member of the ISR may lack its disk.
void Outage::change_isr() {
  const core::Partition& now = partition();
  if (!serves(now.leader)) return;
  AlterPartitionRequest request;
  request.broker_id = now.leader;
  request.broker_epoch = brokers_.at(now.leader).epoch;
  auto& topic = request.topics.push_back(arena_);
  topic.topic_id = topic_;
  auto& change = topic.partitions.push_back(arena_);
  change.partition_index = now.index;
  change.leader_epoch = now.leader_epoch;
  change.partition_epoch = now.partition_epoch;
  for (const NodeId id : now.replicas()) {
    Broker& broker = brokers_.at(id);
    if (id != now.leader && (broker.state != State::running || prng_.chance(1, 4))) continue;
    change.new_isr_with_epochs.push_back(arena_, {id, broker.epoch});
    broker.is_complete = true;
    broker.has_crashed = false;
  }
  ask<AlterPartitionResponse>(request);
  tell("the leader changes the ISR");
}

// --- what an operator does

void Outage::create_topic() {
  CreateTopicsRequest request;
  auto& topic = request.topics.push_back(arena_);
  topic.name = topic_name;
  topic.num_partitions = topic.replication_factor = -1;
  auto& assignment = topic.assignments.push_back(arena_);
  assignment.partition_index = PartitionIndex{0};
  assignment.broker_ids = Array<NodeId>::copy(arena_, random_replicas());
  ask<CreateTopicsResponse>(request);
  topic_ = image().topics().find(topic_name)->id;
  min_isr_ = 1 + prng_.below(3);
  configure(of_topic, "min.insync.replicas", std::to_string(min_isr_));
  report_directories();
}

void Outage::configure(std::int8_t resource_type, std::string_view key, const std::string& value) {
  IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.push_back(arena_);
  resource.resource_type = resource_type;
  resource.resource_name = resource_type == of_topic ? topic_name : "";
  auto& config = resource.configs.push_back(arena_);
  config.name = key;
  config.value = value;
  EXPECT_EQ(ask<IncrementalAlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
  tell(std::string(key) + "=" + value + (resource_type == of_topic ? " for the topic" : " for the cluster"));
}

void Outage::switch_elr() {
  const bool enables = !image().features().elr_enabled();
  was_elr_enabled_late_ = was_elr_enabled_late_ || enables;
  UpdateFeaturesRequest request;
  auto& update = request.feature_updates.push_back(arena_);
  update.feature = elr_feature;
  update.max_version_level = enables ? 1 : 0;
  update.upgrade_type = enables ? 1 : 2;
  EXPECT_EQ(ask<UpdateFeaturesResponse>(request).error_code, ErrorCode::none);
  tell(enables ? "ELR is enabled" : "ELR is disabled");
}

// The controller may refuse this, for example because a broker is not registered.
void Outage::reassign() {
  const bool cancels = partition().is_reassigning();
  AlterPartitionReassignmentsRequest request;
  auto& topic = request.topics.push_back(arena_);
  topic.name = topic_name;
  auto& change = topic.partitions.push_back(arena_);
  change.partition_index = PartitionIndex{0};
  change.replicas = cancels ? Array<NodeId>::null() : Array<NodeId>::copy(arena_, random_replicas());
  const core::Partition before = partition();
  ask<AlterPartitionReassignmentsResponse>(request);
  // If unclean elections are allowed, a cancellation can put a replica with an older copy into the ISR. This is the
  // moment of the loss, although the replica leads only later.
  for (const NodeId id : partition().isr())
    if (!before.in_isr(id) && !before.in_elr(id) && !brokers_.at(id).has_crashed) brokers_.at(id).is_complete = true;
  tell(cancels ? "the reassignment is canceled" : "a reassignment");
}

void Outage::unregister(NodeId id) {
  if (brokers_.at(id).state != State::stopped) return;
  UnregisterBrokerRequest request;
  request.broker_id = id;
  ask<UnregisterBrokerResponse>(request);
  tell("is unregistered", id);
}

// --- the controller

template <class Response, class Request>
Response Outage::ask(const Request& request) {
  machine_.ask(0, request);
  settle();
  return machine_.answer<Response>(0).value();
}

// Lets the controller finish its work. The log of a new leader defines from now on which messages are committed.
void Outage::settle() {
  machine_.advance_time_ms(0);
  machine_.finish_all_writes();
  EXPECT_EQ(machine_.failure(), "");
  if (topic_ == TopicId{} || partition().leader == leader_) return;
  leader_ = partition().leader;
  if (leader_ == no_node) return;
  Broker& broker = brokers_.at(leader_);
  has_lost_messages_ = !broker.is_complete;
  if (broker.state == State::stopped && broker.has_crashed) return;
  broker.is_complete = true;
  broker.has_crashed = false;
}

void Outage::tell(const std::string& what, NodeId id) {
  if (topic_ == TopicId{}) return;
  const core::Partition& now = partition();
  story_ += (id == no_node ? "" : "broker " + std::to_string(id.value) + " ") + what + ": leader " +
            std::to_string(now.leader.value) + ", replicas " + list_text(now.replicas()) + ", ISR " +
            list_text(now.isr()) + ", ELR " + list_text(now.elr()) + ", last leader " +
            list_text(now.last_known_elr()) + "\n";
}

}  // namespace hayward::sim
