// How the model answers the requests of a command. See model_cluster.h.
#include <gtest/gtest.h>

#include <algorithm>

#include "engine/core/marks.h"
#include "tests/unit/tools/commands/replicas/model_cluster.h"
#include "tools/commands/replicas/reach.h"

namespace hayward::tools::replicas {
namespace {

using Operation = ConfigChange::Operation;

void apply_changes(const ConfigChanges& changes, Configs& configs) {
  for (const ConfigChange& change : changes) {
    if (change.operation == Operation::remove) configs.erase(change.key);
    else configs[change.key] = change.value;
  }
}

}  // namespace

std::string ModelCluster::run(const std::function<void(Session&)>& command, const Options& options) {
  Session session{*this, *this, options};
  try {
    command(session);
  } catch (const Stop& stop) {
    return stop.what();
  }
  return {};
}

std::string ModelCluster::run(const Goal& goal, const Options& options) {
  return run([&](Session& session) { reach(session, goal); }, options);
}

void ModelCluster::count_request(bool is_change) {
  ++requests;
  changes += is_change;
  after_request();
}

Cluster ModelCluster::read(Reading) {
  if (reading_s > 0) advance(reading_s);
  Cluster seen = state;
  for (Broker& each : seen.brokers) {
    each.draining = state.configs.contains(core::mark_name(core::drain_mark, each.id));
    each.demoted = state.configs.contains(core::mark_name(core::demote_mark, each.id));
    if (!each.is_up()) each.directories.clear();
    if (!each.is_up()) each.configs.clear();
    if (each.state == Broker::State::unregistered || each.state == Broker::State::no_listener) each.rack.clear();
  }
  for (Topic& each : seen.topics) {
    for (Partition& partition : each.partitions) {
      std::erase_if(partition.copies, [&](const Copy& copy) {
        const Broker& host = *seen.find(copy.broker);
        return !host.is_up() || !host.directories[copy.directory].online;
      });
      const auto end = uncommitted_ends_.find(PartitionRef{&each, &partition}.name());
      if (end != uncommitted_ends_.end() && clock_s < end->second.first) partition.replicas = end->second.second;
    }
  }
  std::erase_if(seen.brokers, [this](const Broker& each) {
    return each.state == Broker::State::unregistered && !each.draining && !each.demoted &&
           replicas_on(each.id.value) == 0;
  });
  count_request(false);
  return seen;
}

void ModelCluster::check_rights(const std::vector<std::string>&) {
  if (!has_rights) throw Stop(exit_failed, "this user lacks the right");
  count_request(false);
}

void ModelCluster::change_cluster(const ConfigChanges& wanted) {
  apply_changes(wanted, state.configs);
  ++cluster_changes;
  count_request(true);
}

void ModelCluster::change_broker(NodeId id, const ConfigChanges& wanted) {
  if (!broker(id.value).is_up()) throw Unavailable("the broker does not answer");
  store_configs(id, wanted);
}

void ModelCluster::store_configs(NodeId id, const ConfigChanges& wanted) {
  Broker& changed = broker(id.value);
  apply_changes(wanted, changed.configs);
  for (Directory& directory : changed.directories)
    directory.cordoned = obeys_cordons && changed.configs.contains(cordon);
  count_request(true);
}

bool ModelCluster::has_full_cordon_at_controller(NodeId id) {
  if (!reaches_controller) throw Stop(exit_failed, "the controller does not answer");
  count_request(false);
  const Configs& stored = broker(id.value).configs;
  return stored.contains(cordon) && stored.at(cordon) == "*";
}

void ModelCluster::change_broker_at_controller(NodeId id, const ConfigChanges& wanted) {
  if (!reaches_controller) throw Stop(exit_failed, "the controller does not answer");
  store_configs(id, wanted);
}

void ModelCluster::change_topics(const std::vector<TopicChange>& wanted) {
  for (const auto& [name, of_topic] : wanted) {
    for (const ConfigChange& change : of_topic) {
      TopicConfigs& configs = topic(name).configs;
      auto& list = change.key == follower_list ? configs.throttled_followers : configs.throttled_leaders;
      if (change.operation == Operation::remove) list.clear();
      for (std::size_t at = 0; at < change.value.size() && change.operation != Operation::remove;) {
        const std::string entry = change.value.substr(at, change.value.find(',', at) - at);
        at += entry.size() + 1;
        std::erase(list, entry);
        if (change.operation == Operation::append) list.push_back(entry);
      }
      EXPECT_TRUE(list.size() <= 1 || std::ranges::count(list, "*") == 0) << "Kafka refuses this list";
    }
  }
  count_request(true);
}

std::vector<Refusal> ModelCluster::place(NodeId id, const std::vector<Placement>& placements) {
  for (const Placement& placement : placements) named_directories_[{id, placement.name()}] = placement.directory;
  count_request(true);
  return {};
}

// A request points into the command's last reading, by which it must be harmless. The cluster may have changed since.
std::optional<Refusal> ModelCluster::cancel_move(const Reassignment& request) {
  const Partition& seen = *request.partition;
  EXPECT_TRUE(std::ranges::any_of(seen.isr, [&](NodeId id) { return !contains(seen.adding, id); }))
      << "cancelling " << request.name() << " loses records";
  Partition& partition = partition_of(request);
  const Topic& of = topic(request.topic->name);
  if (!partition.is_moving()) return Refusal{request.name(), ErrorCode::no_reassignment_in_progress, "no move"};
  if (!partition.can_cancel() && !of.configs.elects_uncleanly)
    return Refusal{request.name(), ErrorCode::invalid_replica_assignment, "this needs an unclean election"};
  settle(of, partition, partition.origin());
  return std::nullopt;
}

std::optional<Refusal> ModelCluster::start_move(const Reassignment& request) {
  EXPECT_NE(request.partition->leader, no_node) << request.name();
  if (refusal) return Refusal{request.name(), refusal->code, refusal->text};
  if (refused.contains(request.name())) return Refusal{request.name(), ErrorCode::invalid_replica_assignment, "no"};
  for (const NodeId id : *request.target) {
    // Java's controller refuses these.
    EXPECT_TRUE(broker(id.value).state != Broker::State::unregistered) << id.value;
    EXPECT_FALSE(broker(id.value).is_up() && broker(id.value).is_cordoned()) << id.value;
  }
  Partition& partition = partition_of(request);
  start(topic(request.topic->name), partition, *request.target);
  if (partition.adding.empty() &&
      std::ranges::all_of(*request.target, [&](NodeId id) { return contains(partition.isr, id); }))
    settle(topic(request.topic->name), partition, *request.target);
  if (partition.is_moving()) own_moves.insert(request.name());
  return std::nullopt;
}

std::vector<Refusal> ModelCluster::reassign(const std::vector<Reassignment>& reassignments, bool may_change_factor) {
  std::vector<Refusal> refusals;
  for (const Reassignment& each : reassignments) {
    EXPECT_TRUE(may_change_factor || each.target->size() == partition_of(each).replicas.size());
    if (const auto failed = each.target ? start_move(each) : cancel_move(each)) refusals.push_back(*failed);
  }
  count_request(true);
  return refusals;
}

std::vector<Refusal> ModelCluster::elect_preferred(const std::vector<PartitionRef>& partitions) {
  for (const PartitionRef& each : partitions) {
    Partition& partition = partition_of(each);
    if (obeys_elections && contains(partition.isr, partition.replicas.front()))
      partition.leader = partition.replicas.front();
  }
  count_request(true);
  return {};
}

}  // namespace hayward::tools::replicas
