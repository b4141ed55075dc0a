// Partitions as one operation sees them: the state in the image plus the changes that this operation has already made.
// Therefore a second change to the same partition builds on the first one.
// Owner: engine/core/control; lives for one operation. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "engine/core/control/configs/topic_configs.h"
#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/control/partitions/partition_change_builder.h"
#include "engine/core/control/request/context.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"

namespace hayward::core {

class PartitionChanges {
 public:
  // `context` and `records` must outlive this object.
  PartitionChanges(const HandlerContext& context, RecordList& records);

  const HandlerContext& context() const { return context_; }
  const Topics& topics() const { return context_.image.topics(); }
  RecordList& records() { return records_; }
  const MarkedBrokers& demoted() const { return demoted_; }

  // Returns `partition` with the changes that this operation has made so far. `partition` must come from the image. The
  // reference is valid until the next add().
  const Partition& now(const Partition& partition) const;

  // Promises that the operation does not look at a partition again after its change. So add() need not keep a copy.
  void change_each_partition_once() { keeps_changes_ = false; }

  // How many partitions the broker leads after the changes so far. Only for hayward.leader.election.spread.
  std::int64_t leaderships(NodeId broker) const;

  // The settings that decide how partitions of this topic may change.
  PartitionChangeBuilder::Rules rules_of(const Topic& topic) const;
  // `unclean` if unclean.leader.election.enable is true for the topic, otherwise `online`.
  Election election_of(const Topic& topic) const;

  // Adds the change record that `builder` produces. The builder must have been created from the result of
  // `now(partition)`. Returns false if nothing changes.
  bool add(const Partition& partition, PartitionChangeBuilder& builder);
  // Like add(), but returns the partition after the change, which is valid until the next change. For an operation that
  // has promised to change each partition once, this is cheaper than keeping all changes for now().
  const Partition& add_and_get(const Partition& partition, PartitionChangeBuilder& builder);

 private:
  struct TopicSettings {
    std::size_t min_isr = 1;
    bool unclean_election = false;
  };
  const TopicSettings& settings_of(const Topic& topic) const;
  // Returns the partition after the change if `merges` is set, otherwise possibly `partition`; nullptr if nothing
  // changes.
  const Partition* add(const Partition& partition, PartitionChangeBuilder& builder, bool merges);

  const HandlerContext& context_;
  RecordList& records_;
  ElectionConfigs configs_;
  std::int32_t min_isr_in_file_;
  MarkedBrokers demoted_;
  bool keeps_changes_ = true;
  std::map<std::pair<TopicOrdinal, PartitionIndex>, Partition> changed_;
  Partition last_changed_;  // used instead of changed_ if the changes are not kept
  std::map<NodeId, std::int64_t> gained_leaderships_;
  mutable std::optional<TopicOrdinal> cached_topic_;  // the topic of `cached_`
  mutable TopicSettings cached_;
};

}  // namespace hayward::core
