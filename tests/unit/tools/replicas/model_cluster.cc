// See model_cluster.h.
#include "tests/unit/tools/replicas/model_cluster.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "engine/core/marks.h"
#include "tools/replicas/reach.h"
#include "tools/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

using Operation = ConfigChange::Operation;
constexpr std::int64_t network_rate = 1000 * mb;

void apply_changes(const ConfigChanges& changes, Configs& configs) {
  for (const ConfigChange& change : changes) {
    if (change.operation == Operation::remove) configs.erase(change.key);
    else configs[change.key] = change.value;
  }
}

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
  auto chosen = std::ranges::min_element(directories, {}, &Directory::logs);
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
  Partition& partition = topic(name).partitions.at(static_cast<std::size_t>(index));
  for (Copy& copy : partition.copies) {
    if (contains(partition.isr, copy.broker)) resize(copy, copy.bytes + bytes);
  }
}

void ModelCluster::elect(Partition& partition) {
  const auto is_demoted = [&](NodeId id) {
    return obeys_demotion && state.configs.contains(core::mark_name(core::demote_mark, id));
  };
  if (contains(partition.isr, partition.leader) && !is_demoted(partition.leader)) return;
  if (!contains(partition.isr, partition.leader)) partition.leader = no_node;
  for (const NodeId id : partition.replicas) {
    if (contains(partition.isr, id) &&
        (partition.leader == no_node || (is_demoted(partition.leader) && !is_demoted(id))))
      partition.leader = id;
  }
}

void ModelCluster::set_state(int id, Broker::State wanted) {
  broker(id).state = wanted;
  for (Topic& each : state.topics) {
    for (Partition& partition : each.partitions) {
      std::erase(partition.isr, NodeId{id});
      if (wanted == Broker::State::up && contains(partition.origin(), NodeId{id})) partition.isr.emplace_back(id);
      elect(partition);
    }
  }
}

void ModelCluster::settle(Partition& partition, const Nodes& replicas) {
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
  elect(partition);
}

void ModelCluster::advance(double seconds) {
  clock_s += seconds;
  std::map<NodeId, std::int64_t> into;
  for (const PartitionRef& moving : moving_partitions(state)) {
    for (const NodeId id : moving.partition->adding)
      into[id] += moving.partition->bytes() > 2 * mb && !contains(moving.partition->isr, id);
  }
  for (const auto& [id, count] : into)
    most_moves_into_one = std::max(most_moves_into_one, static_cast<std::size_t>(count));
  for (Topic& each : state.topics) {
    for (Partition& partition : each.partitions) {
      elect(partition);
      if (!partition.is_moving() || partition.leader == no_node) continue;
      for (Copy& copy : partition.copies) {
        if (!contains(partition.adding, copy.broker) || contains(partition.isr, copy.broker) ||
            !broker(copy.broker.value).is_up())
          continue;
        const auto rate = is_listed(each, partition.index, copy.broker) ? rate_of(state) : std::nullopt;
        const auto share =
            static_cast<double>(rate.value_or(network_rate)) / std::max(1.0, static_cast<double>(into[copy.broker]));
        const std::int64_t copied =
            std::min(partition.bytes_left(copy.broker), static_cast<std::int64_t>(share * seconds));
        resize(copy, copy.bytes + copied);
        unthrottled_bytes += rate ? 0 : copied;
        if (copy.bytes == partition.bytes()) partition.isr.push_back(copy.broker);
      }
      const Nodes awaited = partition.removing.size() > partition.adding.size() ? partition.target() : partition.adding;
      if (!std::ranges::all_of(awaited, [&](NodeId id) { return contains(partition.isr, id); })) continue;
      uncommitted_ends_[PartitionRef{&each, &partition}.name()] = {clock_s + commit_s, partition.replicas};
      settle(partition, partition.target());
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
  EXPECT_NE(partition.leader, no_node);
  const Nodes old = std::exchange(partition.replicas, target);
  for (const NodeId id : target) {
    // Java's controller refuses these.
    EXPECT_TRUE(broker(id.value).state != Broker::State::unregistered && !broker(id.value).is_cordoned()) << id.value;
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
  Cluster seen = state;
  for (Broker& each : seen.brokers) {
    each.draining = state.configs.contains(core::mark_name(core::drain_mark, each.id));
    each.demoted = state.configs.contains(core::mark_name(core::demote_mark, each.id));
    if (!each.is_up()) each.directories.clear();
  }
  for (Topic& each : seen.topics) {
    for (Partition& partition : each.partitions) {
      std::erase_if(partition.copies, [&](const Copy& copy) { return !seen.find(copy.broker)->is_up(); });
      const auto end = uncommitted_ends_.find(PartitionRef{&each, &partition}.name());
      if (end != uncommitted_ends_.end() && clock_s < end->second.first) partition.replicas = end->second.second;
    }
  }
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
  Broker& changed = broker(id.value);
  EXPECT_TRUE(changed.is_up());
  apply_changes(wanted, changed.configs);
  for (Directory& directory : changed.directories) directory.cordoned = changed.configs.contains(cordon);
  count_request(true);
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

std::vector<Refusal> ModelCluster::reassign(const std::vector<Reassignment>& reassignments, bool may_change_factor) {
  std::vector<Refusal> refusals;
  for (const Reassignment& each : reassignments) {
    Partition& partition = partition_of(each);
    if (!each.target) {
      EXPECT_TRUE(partition.can_cancel());
      settle(partition, partition.origin());
    } else if (refusal) {
      refusals.push_back({each.name(), refusal->code, refusal->text});
    } else {
      EXPECT_TRUE(may_change_factor || each.target->size() == partition.replicas.size());
      start(topic(each.topic->name), partition, *each.target);
    }
  }
  count_request(true);
  return refusals;
}

std::vector<Refusal> ModelCluster::elect_preferred(const std::vector<PartitionRef>& partitions) {
  for (const PartitionRef& each : partitions) partition_of(each).leader = partition_of(each).replicas.front();
  count_request(true);
  return {};
}

void make_random(ModelCluster& model, Prng& prng, bool has_small_disks) {
  const auto below = [&](int bound) { return static_cast<int>(prng.below(static_cast<std::uint64_t>(bound))); };
  const int brokers = 3 + below(10), racks = below(5), empty = below(3) % (brokers - 1);
  for (int id = 1; id <= brokers; ++id) {
    std::vector<std::int64_t> directories(1 + prng.below(3), 1'000'000 * mb);
    for (std::int64_t& size : directories)
      size = has_small_disks && id > brokers - empty ? (5 + below(100)) * mb : size;
    model.add_broker(id, racks == 0 ? "" : "rack-" + std::to_string(below(racks)), directories);
  }
  for (int topics = 1 + below(6); topics > 0; --topics) {
    const auto factor = static_cast<std::size_t>(1 + below(std::min(4, brokers - empty)));
    std::vector<std::vector<int>> replicas(1 + prng.below(10));
    for (std::vector<int>& ids : replicas) {
      while (ids.size() < factor) {
        if (const int id = 1 + below(brokers - empty); std::ranges::count(ids, id) == 0) ids.push_back(id);
      }
    }
    const std::string name = "topic-" + std::to_string(topics);
    model.add_topic(name, replicas, 0);
    for (int index = 0; index < std::ssize(replicas); ++index)
      model.grow(name, index, below(3) == 0 ? 0 : below(12) * mb);
  }
}

}  // namespace hayward::tools::replicas
