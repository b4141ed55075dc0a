// Watches the voters of a HarmlessWorld, and reports each fence (H1), election (H2), offline partition (H3) and alarm
// (H4) that has no excuse. It does not know the kinds of mishaps. It also lets each long step take its time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "schemas/runtime/ids.h"
#include "tests/sim/brokers/broker_view.h"
#include "tests/sim/cluster/harmless/work_meter.h"
#include "tests/sim/cluster/machine.h"
#include "tests/sim/cluster/story.h"
#include "tests/sim/oracle/oracle.h"

namespace hayward::sim {

// What the mishaps of one episode have done, as far as it excuses a reaction of the controllers. This is the complete
// list of exceptions to the invariants H1 to H4. It knows only what the simulation did, and not what a controller has
// observed. So a silence that a controller causes itself, such as a long step, excuses nothing. HarmlessWorld fills it
// in.
struct Excuses {
  // What has stood between a voter and another one that may be its leader.
  struct Link {
    std::int64_t silent_ms = 0;
    std::int64_t refused_ms = 0;  // for so long, new connections were refused
    bool broken = false;          // packets were lost
    bool reset = false;           // the connections were cut, so new ones are needed
  };
  // Fast failover waits 250 ms. Ordinary steps and round trips may add the rest to a silence.
  static constexpr std::int64_t long_silence_ms = 200;
  static constexpr std::int64_t reconnect_ms = 100;

  std::map<std::pair<Id, Id>, Link> links;  // by follower and leader
  Id restarted_controller = 0;
  NodeId restarted_broker = no_node;
  // A client that keeps fetching beyond the end of the log looks like a broker that is ahead, until this time.
  std::int64_t client_ahead_until_ns = 0;

  // A reaction that was excused, and excuses others in turn:
  bool has_elected = false;

  void end_episode() {
    const std::int64_t until_ns = client_ahead_until_ns;
    *this = {};
    client_ahead_until_ns = until_ns;
  }

  bool misses(Id follower, Id leader) const {
    if (follower == restarted_controller) return true;
    const auto found = links.find({follower, leader});
    if (found == links.end()) return false;
    const Link& link = found->second;
    const std::int64_t without_connection_ms = link.reset ? std::max(link.refused_ms, reconnect_ms) : 0;
    // If the first packet of a new connection is lost, TCP repeats it only after a second.
    return link.silent_ms + without_connection_ms >= long_silence_ms || (link.reset && link.broken);
  }

  // The price of fast failover: a leader that a majority misses looks exactly like a dead one.
  bool looks_dead(Id leader, const std::vector<Id>& voters) const {
    const auto missing =
        std::ranges::count_if(voters, [&](Id voter) { return voter != leader && misses(voter, leader); });
    return 2 * static_cast<std::size_t>(missing) > voters.size();
  }
};

class HarmlessJudge final : public MachineWatch {
 public:
  HarmlessJudge(const SimClock& clock, Story& story, std::vector<Id> voters)
      : clock_(clock), story_(story), voters_(std::move(voters)) {}

  // The rules hold from this call on. Before it, the cluster is set up.
  void begin() { has_begun_ = true; }
  Excuses excuses;  // of the present episode

  // Reads the status of a voter, as a monitoring system does.
  void check_status(const Machine& machine);
  // The brokers and partitions according to the committed log.
  const BrokerView& committed() const { return committed_; }
  const std::optional<std::string>& violation() const { return violation_ ? violation_ : committed_.violation(); }
  void report(const std::string& violation);

  void before(Machine& machine, const core::Event& event) override;
  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override;
  void line(Machine& machine, core::LogLevel level, const std::string& text) override;

 private:
  struct Seen {
    std::map<Offset, BatchPtr> batches;  // by base offset
    std::int64_t busy_until_ns = 0;
  };
  bool is_voter(const Machine& machine) const;
  void take_time(Machine& machine, Seen& seen, std::int64_t work_ns);
  void check_election(const Machine& machine, const core::NodeView& view);
  void follow_commits(const Seen& seen, Offset high_watermark);
  void check_fences();
  void check_partitions();
  void check_alarm(const std::string& where, const std::string& alarm);

  const SimClock& clock_;
  Story& story_;
  const std::vector<Id> voters_;
  bool has_begun_ = false;
  WorkMeter meter_;
  std::map<Id, Seen> seen_;
  BrokerView committed_;
  std::set<NodeId> unfenced_;
  Epoch epoch_{0};  // the highest one of any voter
  Id leader_ = 0;   // the active controller of this epoch; 0 during an election
  std::optional<std::string> violation_;
};

}  // namespace hayward::sim
