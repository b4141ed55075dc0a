// See model_cluster.h.
#include "tests/unit/tools/commands/replicas/model_cluster.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "engine/core/marks.h"
#include "tools/commands/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

constexpr std::int64_t network_rate = 1000 * mb;

// As a broker reads the list: by numbers, not by text.
bool is_listed(const Topic& topic, PartitionIndex index, NodeId broker) {
  return std::ranges::any_of(topic.configs.throttled_followers, [&](const std::string& entry) {
    return entry == "*" ||
           (std::stoi(entry) == index.value && std::stoi(entry.substr(entry.find(':') + 1)) == broker.value);
  });
}

}  // namespace

Nodes nodes(const std::vector<int>& ids) { return Nodes(ids.begin(), ids.end()); }

Broker& ModelCluster::add_broker(int id, std::string rack, const std::vector<std::int64_t>& directories) {
  Broker& added = state.brokers.emplace_back(Broker{NodeId{id}, Broker::State::up, std::move(rack)});
  added.can_cordon = true;
  for (const std::int64_t size : directories)
    added.directories.push_back({"/disk" + std::to_string(added.directories.size()), size, size});
  return added;
}

void ModelCluster::add_topic(const std::string& name, const std::vector<std::vector<int>>& replicas,
                             std::int64_t bytes) {
  Topic& added = *state.topics.insert(std::ranges::lower_bound(state.topics, name, {}, &Topic::name), Topic{name});
  for (const std::vector<int>& ids : replicas) {
    const PartitionIndex index(static_cast<std::int32_t>(added.partitions.size()));
    Partition& partition = added.partitions.emplace_back(Partition{index, NodeId{ids[0]}, nodes(ids), nodes(ids)});
    for (const NodeId id : partition.replicas) add_copy(added, partition, id, bytes);
  }
}

Broker& ModelCluster::broker(int id) { return *const_cast<Broker*>(state.find(NodeId{id})); }
Topic& ModelCluster::topic(const std::string& name) { return *const_cast<Topic*>(state.find(name)); }

Partition& ModelCluster::partition_of(const PartitionRef& ref) {
  return topic(ref.topic->name).partitions.at(static_cast<std::size_t>(ref.partition->index.value));
}

std::int64_t ModelCluster::replicas_on(int id) const {
  std::int64_t count = 0;
  for (const Topic& each : state.topics) {
    for (const Partition& partition : each.partitions) count += contains(partition.replicas, NodeId{id});
  }
  return count;
}

bool ModelCluster::has_said(const std::string& text) const {
  return std::ranges::any_of(lines, [&](const std::string& line) { return line.contains(text); });
}

// Like a real broker, it takes the directory with the fewest logs unless it was told another.
void ModelCluster::add_copy(const Topic& of, Partition& partition, NodeId id, std::int64_t bytes) {
  std::vector<Directory>& directories = broker(id.value).directories;
  auto chosen = std::ranges::min_element(
      directories, {}, [](const Directory& each) { return std::pair(!each.online || each.cordoned, each.logs); });
  const auto named = named_directories_.find({id, PartitionRef{&of, &partition}.name()});
  if (named != named_directories_.end() && obeys_directories)
    chosen = std::ranges::find(directories, named->second, &Directory::path);
  ++chosen->logs;
  resize(partition.copies.emplace_back(Copy{id, static_cast<std::size_t>(chosen - directories.begin())}), bytes);
}

void ModelCluster::resize(Copy& copy, std::int64_t bytes) {
  Directory& directory = broker(copy.broker.value).directories[copy.directory];
  directory.log_bytes += bytes - copy.bytes;
  directory.free_bytes -= bytes - copy.bytes;
  copy.bytes = bytes;
  EXPECT_GE(directory.free_bytes, 0) << "a disk of broker " << copy.broker.value << " is full";
}

void ModelCluster::grow(const std::string& name, int index, std::int64_t bytes) {
  Topic& of = topic(name);
  Partition& partition = of.partitions.at(static_cast<std::size_t>(index));
  const auto needed = std::min<std::int64_t>(of.configs.min_insync_replicas, std::ssize(partition.replicas));
  if (partition.leader == no_node || std::ssize(partition.isr) < needed) return;
  for (Copy& copy : partition.copies) {
    if (contains(partition.isr, copy.broker)) resize(copy, copy.bytes + bytes);
  }
  records_[PartitionRef{&of, &partition}.name()].acknowledged = partition.bytes();
}

bool ModelCluster::can_serve(const Partition& partition, NodeId id) const {
  const Broker& host = *state.find(id);
  const Copy* copy = partition.copy_on(id);
  return host.state != Broker::State::fenced && host.state != Broker::State::unregistered && copy != nullptr &&
         host.directories[copy->directory].online;
}

void ModelCluster::elect(const Topic& of, Partition& partition) {
  const auto is_demoted = [&](NodeId id) {
    return obeys_demotion && state.configs.contains(core::mark_name(core::demote_mark, id));
  };
  const auto serves = [&](NodeId id) { return can_serve(partition, id); };
  Records& records = records_[PartitionRef{&of, &partition}.name()];
  if (!partition.isr.empty()) records.eligible = partition.isr;
  std::erase_if(partition.isr, std::not_fn(serves));
  if (partition.isr.empty()) {
    const auto clean = std::ranges::find_if(records.eligible, serves);
    const auto any = std::ranges::find_if(partition.replicas, serves);
    if (clean != records.eligible.end()) {
      partition.isr = {*clean};
    } else if (any != partition.replicas.end() && of.configs.elects_uncleanly) {
      partition.isr = {*any};
      records.acknowledged = std::min(records.acknowledged, partition.copy_on(*any)->bytes);
      ++unclean_elections;
      elections_of_partial_copies +=
          contains(partition.adding, *any) && own_moves.contains(PartitionRef{&of, &partition}.name());
    }
  }
  if (!contains(partition.isr, partition.leader)) partition.leader = no_node;
  for (const NodeId id : partition.replicas) {
    if (contains(partition.isr, id) &&
        (partition.leader == no_node || (is_demoted(partition.leader) && !is_demoted(id))))
      partition.leader = id;
  }
  EXPECT_TRUE(partition.leader == no_node || partition.bytes() >= records.acknowledged)
      << PartitionRef{&of, &partition}.name() << " has lost acknowledged records";
}

void ModelCluster::set_state(int id, Broker::State wanted) {
  broker(id).state = wanted;
  advance(0);
}

void ModelCluster::fail_directory(int id, std::size_t directory) {
  broker(id).directories[directory].online = false;
  advance(0);
}

void ModelCluster::lag(const std::string& name, int index, NodeId follower, double seconds) {
  Partition& partition = topic(name).partitions.at(static_cast<std::size_t>(index));
  if (follower == partition.leader) return;
  std::erase(partition.isr, follower);
  records_[PartitionRef{&topic(name), &partition}.name()].lags_until_s[follower] = clock_s + seconds;
}

void ModelCluster::settle(const Topic& of, Partition& partition, const Nodes& replicas) {
  std::erase_if(partition.copies, [&](Copy& copy) {
    if (contains(replicas, copy.broker)) return false;
    resize(copy, 0);
    --broker(copy.broker.value).directories[copy.directory].logs;
    return true;
  });
  std::erase_if(partition.isr, [&](NodeId id) { return !contains(replicas, id); });
  partition.replicas = replicas;
  partition.adding.clear();
  partition.removing.clear();
  own_moves.erase(PartitionRef{&of, &partition}.name());
  elect(of, partition);
}

// An old replica catches up at once. The new ones of a broker share its rate.
void ModelCluster::replicate(const Topic& of, Partition& partition, const std::map<NodeId, std::int64_t>& moves_into,
                             double seconds) {
  const std::string name = PartitionRef{&of, &partition}.name();
  for (Copy& copy : partition.copies) {
    if (contains(partition.isr, copy.broker) || !can_serve(partition, copy.broker) ||
        clock_s < records_[name].lags_until_s[copy.broker])
      continue;
    std::int64_t copied = partition.bytes() - copy.bytes;
    if (contains(partition.adding, copy.broker)) {
      if (uncopyable.contains(name) || seconds == 0) continue;
      const auto rate = is_listed(of, partition.index, copy.broker) ? rate_of(state) : std::nullopt;
      const auto others = moves_into.find(copy.broker);
      const auto share = rate.value_or(network_rate) / (others == moves_into.end() ? 1 : others->second);
      copied = std::min(copied, static_cast<std::int64_t>(static_cast<double>(share) * seconds));
      if (!rate && own_moves.contains(name)) unthrottled_bytes += std::max<std::int64_t>(0, copied);
    }
    resize(copy, copy.bytes + copied);
    if (copy.bytes == partition.bytes()) partition.isr.push_back(copy.broker);
  }
}

void ModelCluster::advance(double seconds) {
  clock_s += seconds;
  std::map<NodeId, std::int64_t> moves_into, bytes_into;
  for (const PartitionRef& moving : moving_partitions(state)) {
    const Partition& partition = *moving.partition;
    for (const NodeId id : partition.adding) {
      if (contains(partition.isr, id) || partition.leader == no_node || uncopyable.contains(moving.name())) continue;
      bytes_into[id] += partition.bytes();
      if (++moves_into[id] > 2) most_bytes_into_one = std::max(most_bytes_into_one, bytes_into[id]);
    }
  }
  for (Topic& each : state.topics) {
    for (Partition& partition : each.partitions) {
      elect(each, partition);
      if (partition.leader == no_node) continue;
      replicate(each, partition, moves_into, seconds);
      if (!partition.is_moving()) continue;
      const Nodes awaited = partition.removing.size() > partition.adding.size() ? partition.target() : partition.adding;
      if (!std::ranges::all_of(awaited, [&](NodeId id) { return contains(partition.isr, id); })) continue;
      uncommitted_ends_[PartitionRef{&each, &partition}.name()] = {clock_s + commit_s, partition.replicas};
      settle(each, partition, partition.target());
    }
  }
}

void ModelCluster::sleep(double seconds) {
  advance(seconds);
  if (clock_s > 3600) throw std::logic_error("the command does not end");
  after_sleep();
}

void ModelCluster::start(Topic& of, Partition& partition, const Nodes& target) {
  EXPECT_FALSE(partition.is_moving());
  const Nodes old = std::exchange(partition.replicas, target);
  for (const NodeId id : target) {
    if (contains(old, id)) continue;
    partition.adding.push_back(id);
    add_copy(of, partition, id, 0);
    ++new_replicas;
  }
  for (const NodeId id : old) {
    if (contains(target, id)) continue;
    partition.removing.push_back(id);
    partition.replicas.push_back(id);
  }
}

void ModelCluster::move(const std::string& name, int index, const std::vector<int>& target) {
  start(topic(name), topic(name).partitions.at(static_cast<std::size_t>(index)), nodes(target));
}

}  // namespace hayward::tools::replicas
