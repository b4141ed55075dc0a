// Judges where `hayward replicas` has put a partition. It shares no code with the planner: it lets every set of racks
// fail and counts the replicas that are left, and it finds out what was possible by trying every placement.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {

class Judge {
 public:
  // `seen` is the cluster as a command reads it, with at most a few racks.
  Judge(const Cluster& seen, const Goal& goal);

  // The broker is unregistered, cordoned or being drained.
  bool must_leave(NodeId id) const;
  bool is_demoted(NodeId id) const;
  // Whether there is a failure that the partition has survived before, but does not survive on these brokers.
  bool is_weaker(const Topic& topic, const Partition& old, const Nodes& now) const;
  // The fewest replicas that are left after the loss of one rack, of two racks, and so on. Greater is better.
  std::vector<int> strength(const Nodes& replicas) const;

  enum class Brokers : std::uint8_t { usable, also_down_or_full };
  // Every way to bring `kept` to `factor` replicas with further brokers.
  std::vector<Nodes> placements(const Nodes& kept, std::size_t factor, Brokers brokers) const;

 private:
  bool is_usable(const Broker& broker) const;
  // The brokers without a rack count as part of the rack `guess`. `failed` has one bit for each rack.
  int survivors(const Nodes& replicas, unsigned failed, unsigned guess) const;
  std::vector<int> strength(const Nodes& replicas, unsigned guess) const;
  bool loses_a_failure(const Nodes& before, const Nodes& after, int needed) const;
  Nodes protecting(const Partition& old) const;

  const Cluster& seen_;
  const Goal& goal_;
  std::map<std::string, unsigned> racks_{{"", 0}};
};

}  // namespace hayward::tools::replicas
