// Runs the core's own decision for one change of brokers, and compares its result with what the controller has written.
#pragma once

#include <span>
#include <vector>

#include "engine/core/image/image.h"
#include "schemas/records/frame.h"
#include "tools/commands/watch/findings.h"

namespace hayward::tools::watch {

// A PartitionChangeRecord, with its partition in the image. `before` is null if the image has no such partition.
struct Change {
  Change(const core::Topics& topics, const records::Frame& record);

  const core::Partition* before;
  const records::Frame* frame;
};
// Brings the changes of each partition together, and keeps the order in which their records are stored.
void sort_by_partition(std::vector<Change>& changes);

// What the log says about the controller that has written a record.
struct Author {
  NodeId id = no_node;
  Stamp elected{};  // not set if that was before the first record
  bool may_be_java = true;
  bool may_be_hayward = true;
};

// All that the controller has written because of one event.
struct Operation {
  Cause cause = Cause::fence;
  std::vector<core::BrokerIncarnation> brokers{};  // only Hayward fences several together
  bool is_news = true;                             // otherwise it counts only if it changes a partition
  std::vector<DirectoryId> failed_directories{};   // the heartbeat that unfenced the broker has reported them
  Stamp at{};
  Author author{};
  std::vector<Change> changes{};  // at most one for each partition, after sort_by_partition()
  bool may_be_cut = false;        // its last changes may be missing
};

// Whether Hayward's controller would make the changes of this unfence or shutdown after the batch that begins it.
bool needs_slices(const core::Image& image, const Operation& operation);

// `image` has all records before the operation.
void judge(const core::Image& image, const Operation& operation, Decisions& decisions);

}  // namespace hayward::tools::watch
