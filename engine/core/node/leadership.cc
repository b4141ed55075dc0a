// See leadership.h.
#include "engine/core/node/leadership.h"

#include "engine/core/node/activation.h"
#include "engine/core/node/jobs.h"
#include "engine/core/node/replay.h"
#include "engine/core/node/requests/fetch.h"
#include "engine/core/node/requests/queued_requests.h"

namespace hayward::core {
namespace {

void stop_leading(NodeState& node, const Time& now, Effects& out) {
  node.raft.led_epoch.reset();
  if (node.active) {
    node.active = false;
    node.brokers.lives.deactivate(out);
    node.published.brokers.deactivate();
  }
  cancel_jobs_of_active_controller(node);
  node.token_hmacs = {};
  node.snapshots.writer.drop();
  begin_undo(node, node.raft.committed);
  start_job(Job::undo, node, now, out);
  end_voter_probe(node, now, out);
  // The waiting responses report changes that may now be lost. So do not send them, but handle the requests again: each
  // gets the error that its API defines for a node that does not lead.
  for (const WaitFor reason : {WaitFor::commit, WaitFor::replay, WaitFor::broker_removal, WaitFor::next_part}) {
    for (const WaitingRequest& waiting : node.waiting.take(reason)) {
      if (waiting.request) handle_or_queue_request(node, waiting.request->request, now, out);
    }
  }
  answer_fetches(node, node.waiting.fetches.take_all(), out);
}

}  // namespace

void apply_role_change(NodeState& node, const Time& now, Effects& out) {
  if (node.failed) return;
  const bool leads = node.raft.quorum.leading() != nullptr;
  if (node.raft.led_epoch && (!leads || *node.raft.led_epoch != node.raft.quorum.epoch())) stop_leading(node, now, out);
  if (!leads || node.raft.led_epoch) return;
  node.raft.led_epoch = node.raft.quorum.epoch();
  start_job(Job::replay, node, now, out);
  if (!node.failed) begin_epoch(node, now, out);
}

}  // namespace hayward::core
