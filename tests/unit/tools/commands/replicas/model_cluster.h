// A model of a Kafka cluster, its user and its clock, for the tests of `hayward replicas`. Data is copied while the
// command sleeps. A hook sees each request, and can end the command or change the cluster there.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/commands/replicas/plan/planner.h"
#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

inline constexpr std::int64_t mb = 1'000'000;

Nodes nodes(const std::vector<int>& ids);

class ModelCluster : public Admin, public Console {
 public:
  // Each directory is a volume of its own, with this size.
  Broker& add_broker(int id, std::string rack = "", const std::vector<std::int64_t>& directories = {1'000'000 * mb});
  void add_topic(const std::string& name, const std::vector<std::vector<int>>& replicas, std::int64_t bytes);
  // The broker leaves all ISRs, or joins them again.
  void set_state(int id, Broker::State state);
  // Its replicas leave the ISRs for good.
  void fail_directory(int id, std::size_t directory);
  // The follower leaves the ISR, and stays outside for this long.
  void lag(const std::string& topic, int index, NodeId follower, double seconds);
  // A producer writes with acks=all. The model fails the test if a leader ever lacks what was acknowledged, unless an
  // unclean election has lost it.
  void grow(const std::string& topic, int index, std::int64_t bytes);
  void advance(double seconds);
  // Starts a move as another tool would.
  void move(const std::string& topic, int index, const std::vector<int>& target);

  Broker& broker(int id);
  Topic& topic(const std::string& name);
  std::int64_t replicas_on(int id) const;
  bool has_said(const std::string& text) const;

  // Runs a command. Returns its error, or an empty text.
  std::string run(const std::function<void(Session&)>& command, const Options& options = {});
  std::string run(const Goal& goal, const Options& options = {});

  Cluster read(Reading reading) override;
  void check_rights(const std::vector<std::string>& topics) override;
  void change_cluster(const ConfigChanges& changes) override;
  void change_broker(NodeId id, const ConfigChanges& changes) override;
  bool has_full_cordon_at_controller(NodeId id) override;
  void change_broker_at_controller(NodeId id, const ConfigChanges& changes) override;
  void change_topics(const std::vector<TopicChange>& changes) override;
  std::vector<Refusal> place(NodeId id, const std::vector<Placement>& placements) override;
  std::vector<Refusal> reassign(const std::vector<Reassignment>& reassignments, bool may_change_factor) override;
  std::vector<Refusal> elect_preferred(const std::vector<PartitionRef>& partitions) override;
  void check_right_to_elect() override { check_rights({}); }
  // This model knows only the sizes of logs. elect_test.cc adds their records.
  std::vector<LogPosition> find_in_logs(LogPlace, const std::vector<LogQuestion>&) override { return {}; }
  std::vector<Refusal> elect_unclean(const std::vector<PartitionRef>&, bool) override { return {}; }
  bool can_choose_leaders() override { return obeys_demotion; }
  std::vector<Nodes> find_successors(const std::vector<PartitionRef>&) override { return {}; }

  void say(const std::string& line) override { lines.push_back(line); }
  void warn(const std::string& line) override { lines.push_back(line); }
  void show(const Progress& now) override { progress.push_back(now); }
  void confirm() override {}
  bool is_interrupted() override { return interrupted; }
  double now_s() override { return clock_s; }
  void sleep(double seconds) override;

  Cluster state{"model"};
  std::function<void()> after_request = [] {};
  std::function<void()> after_sleep = [] {};
  bool interrupted = false, has_rights = true, obeys_directories = true, obeys_demotion = true;
  bool reaches_controller = true, obeys_cordons = true, obeys_elections = true;
  std::optional<Refusal> refusal;             // of every new move
  std::set<std::string> refused, uncopyable;  // partitions that the controller does not move, or a broker cannot copy
  double clock_s = 0, reading_s = 0;
  double commit_s = 0;  // as under Java, the end of a move has left the list this long before the brokers know of it

  std::vector<std::string> lines;
  std::vector<Progress> progress;
  int requests = 0, changes = 0, cluster_changes = 0;
  std::int64_t new_replicas = 0, unthrottled_bytes = 0;  // the second counts only the command's moves
  std::int64_t most_bytes_into_one = 0;                  // at a time, if more than two moves went there
  std::set<std::string> own_moves;                       // those that the command has started, until they end
  int unclean_elections = 0, elections_of_partial_copies = 0;

 protected:
  Partition& partition_of(const PartitionRef& ref);
  void count_request(bool is_change);

 private:
  void store_configs(NodeId id, const ConfigChanges& changes);
  void add_copy(const Topic& topic, Partition& partition, NodeId id, std::int64_t bytes);
  void resize(Copy& copy, std::int64_t bytes);
  void start(Topic& topic, Partition& partition, const Nodes& target);
  void settle(const Topic& topic, Partition& partition, const Nodes& replicas);
  void elect(const Topic& topic, Partition& partition);
  bool can_serve(const Partition& partition, NodeId id) const;
  void replicate(const Topic& topic, Partition& partition, const std::map<NodeId, std::int64_t>& moves_into,
                 double seconds);
  std::optional<Refusal> cancel_move(const Reassignment& request);
  std::optional<Refusal> start_move(const Reassignment& request);

  struct Records {
    std::int64_t acknowledged = 0;
    Nodes eligible{};  // the last ISR of a partition without a leader
    std::map<NodeId, double> lags_until_s{};
  };

  std::map<std::string, Records> records_;
  std::map<std::pair<NodeId, std::string>, std::string> named_directories_;
  std::map<std::string, std::pair<double, Nodes>> uncommitted_ends_;  // until when, and all replicas of the move
};

}  // namespace hayward::tools::replicas
