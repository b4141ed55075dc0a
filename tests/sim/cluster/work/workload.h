// All the work of a busy cluster, and the checks that belong to it: administrators who send every request, brokers that
// hold data, and a fresh replay of the committed log to compare the controllers with. Its connections are never cut, so
// its requests also reach a leader that the other controllers cannot reach.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/broker_host.h"
#include "tests/sim/cluster/judge.h"
#include "tests/sim/cluster/work/work.h"

namespace hayward::sim {

// Adds the settings that the requests of a Workload need, and lets the seed choose some of them.
void configure_for_workload(std::uint64_t seed, Work work, std::int16_t metadata_version, core::NodeConfig& config);

class Workload {
 public:
  // `config` is that of any controller.
  Workload(const SimClock& clock, SimPort& port, const std::vector<std::unique_ptr<BrokerHost>>& brokers,
           const std::vector<Host>& controllers, const core::NodeConfig& config, Work work, std::uint64_t seed,
           Judge& judge, Story& story);
  ~Workload();

  // Does the work of about 100 ms. If `calm` is set, it does nothing that would keep a cluster from being healthy.
  void run_round(bool calm);
  // Saves the committed log and the snapshots in this folder.
  void save_to(const std::string& folder);
  // From now on, no follower lags.
  void heal();
  // Describes a partition that has not recovered after heal(); nullopt if there is none (invariants V5, V10).
  std::optional<std::string> why_not_healthy() const;
  // The send time of the last request of an administrator that got no response.
  std::int64_t last_unanswered_ns() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace hayward::sim
