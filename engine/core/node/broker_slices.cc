// See broker_slices.h.
#include "engine/core/node/broker_slices.h"

#include <utility>
#include <vector>

#include "engine/core/control/brokers/fence_brokers.h"
#include "engine/core/control/brokers/pending_broker_changes.h"
#include "engine/core/node/append.h"
#include "engine/core/node/brokers/late_brokers.h"
#include "engine/core/node/replay.h"

namespace hayward::core {
namespace {

std::size_t partitions_of(const NodeState& node, const std::vector<BrokerIncarnation>& brokers) {
  std::size_t partitions = 0;
  for (const BrokerIncarnation& broker : brokers) partitions += node.image.topics().in_isr_of(broker.id).size();
  return partitions;
}

// If the broker is no longer in the image, its removal is complete. Then the response to UnregisterBroker only has to
// wait until the removal is committed.
void continue_unregistrations(NodeState& node) {
  std::erase_if(node.waiting.list(WaitFor::broker_removal), [&](WaitingRequest& waiting) {
    const BrokerRegistration* broker = node.image.cluster().broker(waiting.broker.id);
    if (broker != nullptr && broker->epoch == waiting.broker.epoch) return false;
    waiting.end = node.raft.log.end();
    node.waiting.add(WaitFor::commit, std::move(waiting));
    return true;
  });
}

}  // namespace

void fence_expired(NodeState& node, const LeasesExpired& expired, const Time& now, Effects& out) {
  const std::vector<BrokerIncarnation> brokers =
      node.brokers.lives.expire(expired, [&](NodeId id) { return expiry_of(node, id, expired, now.mono); }, out);
  if (!image_is_ready(node) || node.brokers.work.is_removing_brokers() ||
      partitions_of(node, brokers) > node.config.partitions_per_slice) {
    for (const BrokerIncarnation& broker : brokers) node.brokers.work.add(BrokerChangeKind::fence, broker);
    return;
  }
  append_records_without_request(node, now, out, [&](const HandlerContext& context, RecordList& records) {
    fence_brokers(context, brokers, records);
  });
  node.brokers.last_change_end = node.raft.log.end();
}

void run_slice(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  PendingBrokerChanges::SliceResult done;
  append_records_without_request(node, now, out, [&](const HandlerContext& context, RecordList& records) {
    done = node.brokers.work.slice(context, budget.take_all(), records);
  });
  if (node.failed) return;
  for (const BrokerIncarnation& broker : done.drained)
    node.brokers.lives.set_shutdown_offset(broker, Offset{node.raft.log.end().value - 1});
  for (const BrokerIncarnation& broker : done.unregistered) node.brokers.lives.forget(broker.id, out);
  if (done.registrations) node.brokers.last_change_end = node.raft.log.end();
  continue_unregistrations(node);
}

bool commits_keep_up(const NodeState& node) {
  const auto uncommitted = static_cast<std::size_t>(node.raft.log.end().value - node.raft.high_watermark().value);
  return uncommitted <= node.config.max_uncommitted_slices * node.config.partitions_per_slice;
}

void drop_outdated_broker_changes(NodeState& node) {
  if (!node.active) node.waiting.list(WaitFor::broker_removal).clear();
  node.brokers.work.drop_outdated(node.image.cluster());
}

}  // namespace hayward::core
