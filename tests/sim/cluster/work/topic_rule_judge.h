// No committed record removes a protected topic (invariant T1), or breaks a rule for topics that was in force (T2).
// The judge reads the settings and their patterns by itself, so that it shares no mistake with the controller.
#pragma once

#include <map>
#include <string>

#include "tests/sim/cluster/work/fresh_replay.h"

namespace hayward::sim {

// Lets the seed choose the settings in server.properties.
void choose_topic_rules(std::uint64_t seed, core::NodeConfig& config);

class TopicRuleJudge {
 public:
  // Watches the records of `fresh` from now on. `config` is that of any controller.
  TopicRuleJudge(FreshReplay& fresh, const core::NodeConfig& config, Judge& judge, Story& story);

 private:
  void check(const records::Frame& frame);
  void check_new_partition(const records::Frame& frame);
  void check_changed_partition(const records::Frame& frame);
  std::string setting(const std::string& name) const;
  std::size_t number(const std::string& name) const;
  void expect(const char* invariant, bool holds, const std::string& violation);

  const FreshReplay& fresh_;
  const std::map<std::string, std::string> file_;
  Judge& judge_;
  Story& story_;
};

}  // namespace hayward::sim
