// Watches the voters of a HarmlessWorld, and reports each fence (H1), election (H2), offline partition (H3) and alarm
// (H4) that has no excuse. It does not know the kinds of mishaps. It also lets each long step take its time.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/brokers/broker_view.h"
#include "tests/sim/cluster/harmless/excuses.h"
#include "tests/sim/cluster/harmless/work_meter.h"
#include "tests/sim/cluster/machine.h"
#include "tests/sim/cluster/story.h"

namespace hayward::sim {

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
