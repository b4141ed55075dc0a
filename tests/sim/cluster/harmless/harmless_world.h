// Simulates a cluster with the default timeouts in which only harmless things happen. Java's controller
// would not react to any of them, so Hayward must keep still, too (invariants H1 to H5).
//
// The mishaps come in episodes of one to three at a time. The next episode begins only when the cluster is whole again,
// because a series of harmless events can add up to a timeout. So no model of Java's controller is needed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/harmless/harmless_judge.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/cluster/story.h"

namespace hayward::sim {

// The kinds of harmless events, called mishaps. None of them lasts long enough for a timeout of Java's controller.
enum class Mishap : std::uint8_t {
  broken_links,
  slow_network,
  firewall_before_brokers,
  firewall_before_controllers,
  proxies_before_brokers,
  idle_connections,
  stray_controller,
  old_client,
  leftover_connection,
  disk_hiccup,
  controller_pause,
  broker_pause,
  controller_restart,
  broker_restart,
  largest_reads,
  count_,
};
inline constexpr std::array<std::string_view, static_cast<std::size_t>(Mishap::count_)> mishap_names = {
    "short break of some links",
    "slow network",
    "firewall that cuts and refuses before brokers",
    "firewall that cuts and refuses before controllers",
    "proxies before all brokers restart",
    "brokers close idle connections",
    "stray controller stops or starts",
    "old client",
    "leftover connection",
    "hiccup of one disk or all",
    "short pause of a controller",
    "short pause of brokers",
    "orderly restart of a controller",
    "orderly restart of a broker",
    "every read at its largest",
};
inline std::string_view name(Mishap mishap) { return mishap_names[static_cast<std::size_t>(mishap)]; }

inline std::uint64_t mishaps_in(const Tally& tally) {
  std::uint64_t sum = 0;
  for (const std::string_view name : mishap_names) {
    if (const auto found = tally.find(name); found != tally.end()) sum += found->second;
  }
  return sum;
}

inline std::vector<std::string> mishaps_that_never_occurred(const Tally& tally) {
  std::vector<std::string> missing;
  for (const std::string_view name : mishap_names) {
    if (!tally.contains(name)) missing.emplace_back(name);
  }
  return missing;
}

// The mishaps and the excused reactions, as a Markdown table.
inline std::string harmless_table(const Tally& tally) {
  std::string table = "| what happened | times |\n|---|--:|\n";
  for (const auto& [what, times] : tally) table += "| " + what + " | " + std::to_string(times) + " |\n";
  return table;
}

class HarmlessWorld final : public SimCluster {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool tell = false;  // print the events of the simulation
  };
  explicit HarmlessWorld(const Options& options);

  // Runs the simulation. Returns the first violation, or nullopt.
  std::optional<std::string> run();

 private:
  // A controller in the bootstrap list that is not a voter. `standalone` was formatted as the only voter by mistake.
  enum class Stray : std::uint8_t { none, observer, standalone };
  // The properties of the cluster that the seed determines.
  struct Setting {
    std::vector<Id> voters;
    int brokers = 3;
    std::uint16_t shards = 1;
    bool dynamic = false;  // the voters are stored in the log
    bool fast_failover = true;
    bool large = false;  // it has many ACLs and topics
    Stray stray = Stray::none;
  };
  static constexpr Host user_host = 50;
  static Setting choose(Prng& prng);

  // Defined in harmless_setup.cc:
  core::NodeConfig config_of(Id id) const;
  void build();
  void set_up();
  void create_metadata();
  void start_stray();

  bool has_failed() const override { return judge_.violation().has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;
  void broker_ran(BrokerHost& host) override;
  // Runs until `why_not` returns nullopt. If that takes longer than `limit_ms`, reports its last result.
  void run_until(std::int64_t limit_ms, const std::function<std::optional<std::string>()>& why_not);
  void run_episode();
  void watch_status();
  // Sends the frames to a controller, each after the response to the one before.
  void ask(Id controller, std::vector<Buffer> frames);
  void ask_next(Connections::Number connection);
  std::optional<std::string> why_without_leader() const;
  std::optional<std::string> why_not_whole() const;

  // Defined in harmless_mishaps.cc:
  void begin(Mishap mishap);
  void happens(Mishap mishap, const std::string& details);
  void break_links();
  void slow_down_network();
  void refuse_before_brokers();
  void refuse_before_controllers();
  void restart_proxies();
  void close_idle_connections();
  void refuse(Host from, Host to, std::int64_t length_ms);
  void stop_or_start_stray();
  void send_as_old_client();
  void leave_connection();
  void hold_connection(Id controller, const Buffer& frame, std::int64_t length_ms);
  void begin_disk_hiccup();
  void stall_syncs(Machine& machine, std::int64_t until_ns);
  void pause_controller();
  void pause_brokers();
  void restart_controller();
  void restart_broker();
  void read_everything();
  // Plans the end of a mishap. The episode lasts at least until then.
  void end_after(std::int64_t length_ms, std::function<void()> repair);
  std::int64_t length_for_quorum_ms();
  std::int64_t length_for_brokers_ms();
  Machine& any_voter();  // the leader more often than the others
  BrokerHost& any_broker() { return *brokers_[prng_.below(brokers_.size())]; }
  std::vector<BrokerHost*> some_brokers();
  bool is_voter(Host host) const { return host <= machines_.size(); }

  const Setting setting_;
  HarmlessJudge judge_;
  std::unique_ptr<Machine> stray_;       // null with Stray::none; `machines_` has only the voters
  std::unique_ptr<BrokerHost> retired_;  // it shuts down for good before the first episode, and stays registered
  std::unique_ptr<SimPort> user_port_;
  Connections users_;
  Connections::Number last_connection_ = 0;
  std::map<Connections::Number, std::vector<Buffer>> unsent_;  // of each ask() that is not finished; the last is next
  std::size_t topics_ = 0;

  // The present episode:
  bool has_one_mishap_ = true;
  bool is_stopping_ = false;  // a voter was told to stop, and has not ended yet
  std::int64_t mishaps_end_ns_ = 0;
  core::NodeView leader_;  // the view of the leader when the episode began
};

}  // namespace hayward::sim
