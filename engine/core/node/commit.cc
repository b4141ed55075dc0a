// See commit.h.
#include "engine/core/node/commit.h"

#include <algorithm>
#include <vector>

#include "engine/core/node/activation.h"
#include "engine/core/node/jobs.h"
#include "engine/core/node/replay.h"
#include "engine/core/node/requests/fetch.h"

namespace hayward::core {
namespace {

// Publishes what the committed records in the image have changed. After a start, this waits until the image has reached
// the first high watermark that the node has learnt. Older access rules and features must not become valid again.
void publish_committed(NodeState& node, Effects& out) {
  const Offset applied = std::min(node.raft.committed, node.image_end);
  if (applied <= node.applied_commit) return;
  node.image.set_committed(Offset{applied.value - 1});
  node.raft.uncommitted.committed(applied);
  if (node.image_work.batch || (applied < node.first_commit && has_records_to_replay(node))) {
    if (!node.authorizer.rules().ready()) node.authorizer.prepare(node.image.take_committed_acls());
    return;
  }
  node.applied_commit = applied;
  node.has_applied_commits = true;
  // Publish the new access rules before sending the responses to the requests that have changed them.
  if (node.authorizer.catch_up(node.image.take_committed_acls())) {
    out.push_back(PublishClusterAccess{node.authorizer.published()});
  }
  node.published.features.committed(applied, node.image.features());
}

}  // namespace

void process_commits(NodeState& node, const Time& now, Effects& out) {
  if (node.failed) return;
  const Offset committed = node.raft.committed;
  const bool has_risen = committed > std::max(node.seen_commit, node.applied_commit);
  if (has_risen) {
    node.seen_commit = committed;
    if (!std::exchange(node.raft.knows_high_watermark, true)) node.first_commit = committed;
    node.raft.voters.note_committed(committed);
    start_job(Job::replay, node, now, out);
    if (node.failed) return;
  }
  publish_committed(node, out);
  const bool leads = node.raft.quorum.leading() != nullptr;
  if (has_risen && leads) {
    node.waiting.send_committed(committed, now.mono, node.sent_errors, out);
    std::vector<FetchParameters> fetches = node.waiting.fetches.take_fetches_behind(committed);
    const std::vector<NodeId> awaited = awaited_forwarders(node);
    std::ranges::partition(
        fetches, [&](const FetchParameters& fetch) { return std::ranges::count(awaited, fetch.replica.id) > 0; });
    answer_fetches(node, fetches, out);
  }
  if (has_risen) node.snapshots.writer.release(committed, out);
  if (!leads || node.active || node.stopping) return;
  if (node.raft.high_watermark() == no_offset || !image_is_ready(node)) return;
  node.brokers.ahead.activate(now.mono);
  activate(node, now, out);
}

}  // namespace hayward::core
