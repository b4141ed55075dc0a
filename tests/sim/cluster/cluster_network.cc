// The faults of the network in a ClusterWorld. The function that makes a fault also plans its repair.
// Owner: ClusterWorld.
#include <utility>

#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/cluster/names.h"

namespace hayward::sim {

std::vector<Host> ClusterWorld::hosts() const {
  std::vector<Host> hosts = {client_->host()};
  for (const auto& machine : machines_) hosts.push_back(static_cast<Host>(machine->id()));
  for (const auto& broker : brokers_) hosts.push_back(broker->host());
  return hosts;
}

// Separates some machines from the others. With `one_way`, one controller can only send or only receive.
void ClusterWorld::cut(bool one_way) {
  std::vector<std::pair<Host, Host>> cuts;
  const std::vector<Host> hosts = this->hosts();
  const auto alone = static_cast<Host>(any_machine().id());
  const std::uint64_t sides = prng_.next();
  const bool isolates = prng_.chance(1, 2);
  const bool outgoing = prng_.chance(1, 2);
  for (std::size_t a = 0; a < hosts.size(); ++a) {
    for (std::size_t b = 0; b < hosts.size(); ++b) {
      if (a == b) continue;
      const bool is_cut = one_way    ? (outgoing ? hosts[a] : hosts[b]) == alone
                          : isolates ? hosts[a] == alone || hosts[b] == alone
                                     : (sides >> a & 1) != (sides >> b & 1);
      if (is_cut) cuts.emplace_back(hosts[a], hosts[b]);
    }
  }
  for (const auto& [from, to] : cuts) network_.cut(from, to);
  plan(pick(500, 8000), [this, cuts] {
    for (const auto& [from, to] : cuts) network_.heal(from, to);
  });
}

// Cuts the network between some pairs of controllers. The two controllers of a pair cannot reach each other, but both
// may still reach a third one. Each pair is cut and healed at its own time.
void ClusterWorld::cut_pairs() {
  for (std::size_t i = 0; i < machines_.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      if (!prng_.chance(1, 2)) continue;
      const auto a = static_cast<Host>(machines_[i]->id());
      const auto b = static_cast<Host>(machines_[j]->id());
      plan(pick(0, 1000), [this, a, b] {
        network_.cut(a, b);
        network_.cut(b, a);
      });
      plan(pick(1000, 10'000), [this, a, b] {
        network_.heal(a, b);
        network_.heal(b, a);
      });
    }
  }
}

// A machine without power does not close its connections. The other machines notice the loss of power only by timeouts.
void ClusterWorld::unplug(const Machine& machine) {
  story_.count(name(Fault::half_open));
  const auto alone = static_cast<Host>(machine.id());
  for (const Host other : hosts()) {
    network_.cut(alone, other);
    network_.cut(other, alone);
  }
}

void ClusterWorld::plug_in(const Machine& machine) {
  const auto alone = static_cast<Host>(machine.id());
  for (const Host other : hosts()) {
    network_.heal(alone, other);
    network_.heal(other, alone);
  }
}

// Stops a controller for some time, and starts a controller of another cluster at its address. Cuts the network between
// the users and the other cluster, so that they do not create topics there.
void ClusterWorld::replace_by_other_cluster(Machine& machine) {
  end(machine, Machine::Loss::process, pick(500, 6000));
  core::NodeConfig config = config_of(machine.id());
  config.cluster_id = "Xk9ZkUoYoQ2q1n0xq1m0Pxw";
  if (config.static_voters.empty() || prng_.chance(1, 2)) {
    // Now the new controller is the only voter of the other cluster. Without this line, it would have the voters of our
    // cluster in its configuration, and send requests to them.
    config.static_voters = {{config.node_id, {}, config.advertised}};
  }
  network_.cut(client_->host(), static_cast<Host>(machine.id()));
  if (workload_) network_.cut(operator_host, static_cast<Host>(machine.id()));
  other_cluster_ = make_controller(std::move(config), unwatched, 1);
  other_cluster_->start({});
}

void ClusterWorld::end_other_cluster() {
  network_.heal(client_->host(), static_cast<Host>(other_cluster_->id()));
  if (workload_) network_.heal(operator_host, static_cast<Host>(other_cluster_->id()));
  other_cluster_.reset();
}

}  // namespace hayward::sim
