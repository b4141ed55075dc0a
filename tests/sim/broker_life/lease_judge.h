// A Judge that also reports each heartbeat, lease and loop iteration to the LeaseOracle, and checks the image of the
// active controller. The oracle knows only one log, so this judge needs a cluster with one controller.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "tests/sim/broker_life/lease_oracle.h"
#include "tests/sim/cluster/judge.h"

namespace hayward::sim {

class LeaseJudge final : public Judge {
 public:
  LeaseJudge(const SimClock& clock, Story& story, const core::NodeConfig& config, std::uint16_t shards,
             std::uint64_t events_between_checks);

  const LeaseOracle& leases() const { return leases_; }

  void recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) override;
  void iteration_begins(Machine& machine, std::uint16_t shard) override;
  void iteration_ended(Machine& machine, std::uint16_t shard) override;
  void arrived(Machine& machine, const core::Request& request) override;
  void expired(Machine& machine, const core::BrokerIncarnation& broker) override;
  void before(Machine& machine, const core::Event& event) override;
  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override;

 private:
  // A connection gets a new id when it moves to another shard, so a heartbeat is known by its arrival and its content.
  using Arrival = std::tuple<std::int64_t, std::int32_t, std::uint64_t>;
  static Arrival arrival_of(const core::Request& request);

  void begin_request(const core::Request& request);
  void check_reply(const core::Reply& reply);
  void check_image(const core::Node& node);

  const std::uint64_t events_between_checks_;
  std::uint64_t events_ = 0;
  LeaseOracle leases_;
  core::InvariantHistory images_;
  std::vector<BatchPtr> log_;  // from the offset 0 on, even if there is a snapshot
  std::map<Arrival, LeaseOracle::Heartbeat> arrived_;
  std::map<core::ConnectionId, LeaseOracle::Heartbeat> unanswered_;  // the heartbeats that the node has got
};

}  // namespace hayward::sim
