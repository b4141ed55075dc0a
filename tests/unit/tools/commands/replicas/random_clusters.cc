// See random_clusters.h.
#include "tests/unit/tools/commands/replicas/random_clusters.h"

#include <algorithm>

#include "engine/core/marks.h"

namespace hayward::tools::replicas {
namespace {

int number_below(Prng& prng, int bound) { return static_cast<int>(prng.below(static_cast<std::uint64_t>(bound))); }

// Kafka spreads a partition evenly over the racks. People and other tools often do not.
std::vector<int> place_partition(const ModelCluster& model, Prng& prng, int brokers, int factor, bool is_even) {
  std::vector<int> free(static_cast<std::size_t>(brokers)), ids;
  for (int id = 1; id <= brokers; ++id) {
    free[static_cast<std::size_t>(id - 1)] = id;
    std::swap(free[static_cast<std::size_t>(id - 1)], free[static_cast<std::size_t>(number_below(prng, id))]);
  }
  const auto rack_of = [&](int id) { return model.state.find(NodeId{id})->rack; };
  while (std::ssize(ids) < factor) {
    const auto next = std::ranges::min_element(
        free, {}, [&](int id) { return is_even ? std::ranges::count(ids, rack_of(id), rack_of) : 0; });
    ids.push_back(*next);
    free.erase(next);
  }
  return ids;
}

void wear_out(ModelCluster& model, Prng& prng, int id) {
  Broker& broker = model.broker(id);
  Directory& directory = broker.directories.back();
  switch (prng.below(10)) {
    case 0: return model.set_state(id, Broker::State::fenced);
    case 1: return model.set_state(id, Broker::State::unregistered);
    case 2: return model.set_state(id, Broker::State::no_listener);
    case 3: return model.fail_directory(id, 0);
    case 4: directory.cordoned = true; break;
    case 5: directory.free_bytes = directory.total_bytes / 10; break;
    case 6: model.state.configs[core::mark_name(core::drain_mark, broker.id)] = "true"; break;
    default: model.state.configs[core::mark_name(core::demote_mark, broker.id)] = "true";
  }
}

}  // namespace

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

void make_untidy(ModelCluster& model, Prng& prng) {
  const int brokers = 4 + number_below(prng, 5), old = brokers - number_below(prng, 3);
  const int racks = prng.chance(1, 3) ? 2 : number_below(prng, 5);
  const bool is_uneven = prng.chance(1, 2), is_partly_configured = prng.chance(1, 5);
  for (int id = 1; id <= brokers; ++id) {
    std::vector<std::int64_t> directories(1 + prng.below(2), 1'000'000 * mb);
    directories.front() *= 2;
    std::string rack;
    if (racks > 0 && !(is_partly_configured && prng.chance(1, 3)))
      rack = "rack-" + std::to_string(is_uneven ? number_below(prng, racks) : id % racks);
    model.add_broker(id, rack, directories);
  }
  for (int topics = 1 + number_below(prng, 3); topics > 0; --topics) {
    const int factor = 1 + number_below(prng, std::min(5, old - 1));
    const bool is_even = prng.chance(3, 4);
    std::vector<std::vector<int>> replicas(1 + prng.below(6));
    for (std::vector<int>& ids : replicas) ids = place_partition(model, prng, old, factor, is_even);
    const std::string name = "topic-" + std::to_string(topics);
    model.add_topic(name, replicas, number_below(prng, 4) * mb);
    model.topic(name).configs.min_insync_replicas = prng.chance(1, 2) ? 2 : 1 + number_below(prng, std::min(factor, 3));
    if (prng.chance(1, 5)) model.lag(name, 0, NodeId{replicas[0].back()}, 1e9);
  }
  for (int id = 1; id <= brokers; ++id) {
    if (prng.chance(1, 5)) wear_out(model, prng, id);
  }
  model.advance(0);
}

Goal random_goal(const ModelCluster& model, Prng& prng) {
  const int brokers = static_cast<int>(model.state.brokers.size());
  Goal goal{
      prng.chance(1, 3) ? Goal::Kind::drain : static_cast<Goal::Kind>(prng.below(4)), {}, "topic-1", 1 + prng.below(5)};
  const NodeId last(brokers), other(1 + number_below(prng, brokers - 1));
  if (goal.kind == Goal::Kind::fill) goal.brokers = prng.chance(3, 4) ? Nodes{last} : Nodes{last, other};
  if (goal.kind == Goal::Kind::drain) goal.brokers = prng.chance(3, 4) ? Nodes{other} : Nodes{last, other};
  return goal;
}

}  // namespace hayward::tools::replicas
