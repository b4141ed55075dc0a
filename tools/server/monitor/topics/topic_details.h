// The view of one topic: counts and causes for all of its partitions, and the details of one page of them.
// Owner: runs on shard 0. The HTTP thread reads the result afterwards.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/core/node/survey.h"
#include "tools/server/monitor/topics/offline_causes.h"
#include "tools/server/monitor/topics/partition_counts.h"

namespace hayward::tools {

class TopicDetails final : public core::Survey {
 public:
  static constexpr std::size_t page_size = 100;

  struct Row {
    PartitionIndex index;
    NodeId leader;
    std::vector<NodeId> replicas, isr, elr, adding, removing;
    Diagnosis diagnosis;
  };

  // The first page has the number 1.
  TopicDetails(std::string name, PartitionFilter filter, std::size_t page);

  // nullopt: there is no such topic, or it was deleted during the walk.
  const std::optional<TopicId>& id() const { return id_; }
  const PartitionCounts& counts() const { return counts_; }
  const OfflineCauses& causes() const { return causes_; }
  const std::vector<Row>& rows() const { return rows_; }
  // How many partitions pass the filter, and how many of them come before the first row.
  std::size_t matches() const { return matches_; }
  std::size_t skipped() const { return std::min(skip_, matches_); }

 private:
  bool walk(const core::Image& image, core::WalkBudget& budget) override;
  void add(const core::Image& image, const core::Topic& topic, const core::Partition& partition);

  const std::string name_;
  const PartitionFilter filter_;
  const std::size_t skip_;
  std::optional<TopicId> id_;
  std::size_t next_ = 0;  // a position in Topic::slots
  PartitionCounts counts_;
  OfflineCauses causes_;
  std::vector<Row> rows_;
  std::size_t matches_ = 0;
};

}  // namespace hayward::tools
