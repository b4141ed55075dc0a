// Groups offline partitions by their cause, so that one sentence can explain thousands of them: "168 partitions of 56
// topics are offline because brokers 1, 2 and 3 are fenced." The cause of a partition is what keeps its best replica
// from leading.
// Owner: a survey fills it on shard 0. The HTTP thread reads it afterwards.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "engine/core/image/slot_set.h"
#include "engine/core/node/survey.h"
#include "tools/server/monitor/topics/diagnosis.h"

namespace hayward::tools {

struct OfflineCause {
  static constexpr std::size_t most_named_topics = 5;
  static constexpr std::size_t most_counted_remedies = 256;
  static constexpr std::size_t most_told_remedies = 4;

  Obstacle obstacle{};
  std::size_t partitions = 0;
  std::set<NodeId> brokers;  // whose replicas have this obstacle
  core::SlotSet topics;      // their ordinals
  std::vector<std::string> first_topics;
  std::map<Remedy, std::size_t> remedies;  // with their numbers of partitions
  std::size_t with_unclean_choice = 0;     // partitions
  std::set<NodeId> unclean_choices;

  std::string text() const;
  // The remedies that bring back the most partitions come first.
  std::vector<std::string> advice() const;
};

class OfflineCauses {
 public:
  // `diagnosis` belongs to an offline partition of `topic`.
  void add(const core::Topic& topic, Diagnosis diagnosis);
  const std::map<Obstacle, OfflineCause>& all() const { return causes_; }

 private:
  std::map<Obstacle, OfflineCause> causes_;
};

// Finds the causes of all offline partitions. It does not visit the others.
class OfflineSurvey final : public core::Survey {
 public:
  const OfflineCauses& causes() const { return causes_; }

 private:
  bool walk(const core::Image& image, core::WalkBudget& budget) override;

  std::uint32_t next_slot_ = 0;
  OfflineCauses causes_;
};

}  // namespace hayward::tools
