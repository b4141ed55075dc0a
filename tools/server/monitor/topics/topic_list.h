// One page of the list of topics, in the order of their names. The image has no such order, so the survey visits all
// topics, and keeps only the names that are nearest to the edge of the page. Its memory does not grow with the cluster.
// Owner: runs on shard 0. The HTTP thread reads the result afterwards.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "engine/core/image/topics.h"
#include "engine/core/node/survey.h"
#include "tools/server/monitor/topics/partition_counts.h"

namespace hayward::tools {

class TopicList final : public core::Survey {
 public:
  static constexpr std::size_t page_size = 50;

  struct Question {
    std::string search{};  // a part of the name; case does not count
    // A topic matches if one of its partitions passes the filter, and has a replica on `broker` if that is set.
    PartitionFilter filter = PartitionFilter::all;
    NodeId broker = no_node;
    // The page begins after the first name, or ends before the second. At most one is set.
    std::string after{};
    std::string before{};
  };
  struct Row {
    PartitionCounts counts;
    std::size_t replication_factor = 0;  // of the first partition
  };

  explicit TopicList(Question question);

  const std::map<std::string, Row>& rows() const { return rows_; }
  std::size_t total() const { return total_; }
  std::size_t matches() const { return matches_; }
  // How many matches come before the first row.
  std::size_t skipped() const;

 private:
  // The topic whose partitions are being counted.
  struct Visit {
    TopicId id;
    std::size_t next = 0;  // a position in Topic::slots
    Row row{};
    bool matches = false;
  };

  bool walk(const core::Image& image, core::WalkBudget& budget) override;
  // Returns false if the budget was not enough for this topic.
  bool visit(const core::Image& image, const core::Topic& topic, core::WalkBudget& budget);
  bool has_searched_text(const std::string& name);
  bool is_beyond_edge(const std::string& name) const;
  bool belongs_on_page(const std::string& name) const;
  void add_match(const std::string& name, const Row& row, core::WalkBudget& budget);

  Question question_;
  core::TopicOrdinal next_ = 0;
  std::optional<core::TopicOrdinal> end_;  // later topics were created during the walk, and cannot prolong it
  std::optional<Visit> visit_;
  std::string lower_name_;  // reused for each topic
  std::map<std::string, Row> rows_;
  std::size_t total_ = 0;
  std::size_t matches_ = 0;
  std::size_t beyond_edge_ = 0;  // matches on the other side of `after` or `before`
};

}  // namespace hayward::tools
