// See judge.h.
#include "tests/unit/tools/commands/replicas/judge.h"

#include <algorithm>
#include <bit>

namespace hayward::tools::replicas {
namespace {

bool has(const Nodes& nodes, NodeId id) { return std::ranges::count(nodes, id) > 0; }

}  // namespace

Judge::Judge(const Cluster& seen, const Goal& goal) : seen_(seen), goal_(goal) {
  for (const Broker& broker : seen.brokers) racks_.emplace(broker.rack, static_cast<unsigned>(racks_.size()));
}

bool Judge::must_leave(NodeId id) const {
  const Broker& broker = *seen_.find(id);
  int cordoned = 0, open = 0;
  for (const Directory& directory : broker.directories) {
    cordoned += directory.cordoned;
    open += directory.online && !directory.cordoned;
  }
  return broker.state == Broker::State::unregistered || broker.draining || (cordoned > 0 && open == 0) ||
         (goal_.kind == Goal::Kind::drain && has(goal_.brokers, id));
}

bool Judge::is_demoted(NodeId id) const { return id != no_node && seen_.find(id)->demoted; }

bool Judge::is_usable(const Broker& broker) const {
  return std::ranges::any_of(broker.directories, [](const Directory& each) {
    return each.online && !each.cordoned && each.free_bytes > each.total_bytes / 2;
  });
}

int Judge::survivors(const Nodes& replicas, unsigned failed, unsigned guess) const {
  int left = 0;
  for (const NodeId id : replicas) {
    const unsigned rack = racks_.at(seen_.find(id)->rack);
    left += (failed & (1U << (rack == 0 ? guess : rack))) == 0;
  }
  return left;
}

std::vector<int> Judge::strength(const Nodes& replicas, unsigned guess) const {
  std::vector<int> fewest(racks_.size() + 1, static_cast<int>(replicas.size()));
  for (unsigned failed = 0; failed < 1U << racks_.size(); ++failed) {
    int& of_size = fewest[static_cast<std::size_t>(std::popcount(failed))];
    of_size = std::min(of_size, survivors(replicas, failed, guess));
  }
  return fewest;
}

std::vector<int> Judge::strength(const Nodes& replicas) const { return strength(replicas, 0); }

// A move to another rack always makes a partition depend on that rack. So the loss of a certain rack counts only if the
// partition was there before.
bool Judge::loses_a_failure(const Nodes& before, const Nodes& after, int needed) const {
  for (unsigned guess = 0; guess < racks_.size(); ++guess) {
    if (!std::ranges::equal(strength(before, guess), strength(after, guess), std::less_equal{})) return true;
    for (unsigned rack = 0; rack < racks_.size(); ++rack) {
      const int had = survivors(before, 1U << rack, guess);
      if (had < std::ssize(before) && had >= needed && survivors(after, 1U << rack, guess) < needed) return true;
    }
  }
  return false;
}

// A dead replica that is replaced protects nothing now. It counts only as far as its rack could take its place.
Nodes Judge::protecting(const Partition& old) const {
  Nodes counted, dead;
  for (const NodeId id : old.replicas) {
    if (seen_.find(id)->state == Broker::State::unregistered) continue;
    (must_leave(id) && seen_.find(id)->state == Broker::State::fenced ? dead : counted).push_back(id);
  }
  for (const NodeId id : dead) {
    const auto is_there = [&](NodeId other) { return seen_.find(other)->rack == seen_.find(id)->rack; };
    const auto can_hold = [&](const Broker& broker) {
      return is_there(broker.id) && !must_leave(broker.id) && broker.state != Broker::State::no_listener;
    };
    if (std::ranges::count_if(counted, is_there) < std::ranges::count_if(seen_.brokers, can_hold))
      counted.push_back(id);
  }
  return counted;
}

bool Judge::is_weaker(const Topic& topic, const Partition& old, const Nodes& now) const {
  const int needed = std::min(topic.configs.min_insync_replicas, static_cast<int>(old.replicas.size()));
  Nodes in_sync = now;
  std::erase_if(in_sync, [&](NodeId id) { return has(old.replicas, id) && !has(old.isr, id); });
  return loses_a_failure(protecting(old), now, needed) || loses_a_failure(old.isr, in_sync, needed);
}

std::vector<Nodes> Judge::placements(const Nodes& kept, std::size_t factor, Brokers brokers) const {
  Nodes others;
  for (const Broker& broker : seen_.brokers) {
    if (!has(kept, broker.id) && !must_leave(broker.id) && (brokers != Brokers::usable || is_usable(broker)))
      others.push_back(broker.id);
  }
  std::vector<Nodes> found;
  for (unsigned chosen = 0; chosen < 1U << others.size(); ++chosen) {
    if (kept.size() + static_cast<std::size_t>(std::popcount(chosen)) != factor) continue;
    Nodes& replicas = found.emplace_back(kept);
    for (std::size_t i = 0; i < others.size(); ++i) {
      if ((chosen & (1U << i)) != 0) replicas.push_back(others[i]);
    }
  }
  return found;
}

}  // namespace hayward::tools::replicas
