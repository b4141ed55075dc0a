// See queued_requests.h.
#include "engine/core/node/requests/queued_requests.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "engine/core/node/broker_slices.h"
#include "engine/core/node/replay.h"
#include "engine/core/node/requests/handle_request.h"
#include "schemas/messages/api_keys.h"

namespace hayward::core {
namespace {

// What a request needs the image for.
enum class ImageUse : std::uint8_t { none, counts, reads, changes_voters, changes_for_broker, changes_for_user };

ImageUse image_use(const Request& request) {
  using Key = messages::ApiKey;
  switch (static_cast<Key>(request.api_key)) {
    case Key::fetch:
    case Key::fetch_snapshot:
    case Key::vote:
    case Key::begin_quorum_epoch:
    case Key::end_quorum_epoch:
    case Key::api_versions:
    case Key::sasl_handshake:
    case Key::sasl_authenticate: return ImageUse::none;
    case Key::describe_quorum:
    case Key::hayward_broker_addresses:
    case Key::hayward_status: return ImageUse::counts;
    case Key::describe_acls:
    case Key::describe_cluster:
    case Key::describe_configs: return ImageUse::reads;
    // These never wait for a commit, because the commit may need the voter that waits for the response.
    case Key::add_raft_voter:
    case Key::remove_raft_voter:
    case Key::update_raft_voter: return ImageUse::changes_voters;
    case Key::alter_partition:
    case Key::broker_heartbeat:
    case Key::broker_registration: return ImageUse::changes_for_broker;
    default: return ImageUse::changes_for_user;
  }
}

// A node that is not active refuses changes without looking at its image. But a leader that stops can still change the
// voters, and their record must not take the offsets of a large change.
bool needs_image(const NodeState& node, ImageUse use) {
  if (use == ImageUse::none || use == ImageUse::counts) return false;
  return use == ImageUse::reads || node.active || is_amid_a_request(node);
}

// The authorizer takes all ACLs of a commit in one step, so several large changes of ACLs must not share a commit.
bool authorizer_keeps_up(const NodeState& node) {
  const auto [fewer, more] = std::minmax({node.image.acls().all().size(), node.authorizer.acls().size()});
  return more - fewer <= node.config.records_per_step;
}

// Slices pause while many records are uncommitted. Users must then add no more, or they could delay fencing for ever.
bool must_wait_for_commits(const NodeState& node, ImageUse use) {
  if (use != ImageUse::changes_for_user || !node.active) return false;
  if (!authorizer_keeps_up(node)) return true;
  const bool has_slices = !node.brokers.work.idle() || node.waiting.any(WaitFor::next_part) ||
                          node.jobs.due.has(Job::hand_over) || node.jobs.due.has(Job::preferred_elections);
  const auto uncommitted = static_cast<std::size_t>(node.raft.log.end().value - node.raft.committed.value);
  return (has_slices && !commits_keep_up(node)) || uncommitted > node.config.max_uncommitted_records;
}

}  // namespace

void handle_or_queue_request(NodeState& node, const Request& request, const Time& now, Effects& out) {
  const ImageUse use = image_use(request);
  const WaitFor queue =
      use == ImageUse::changes_for_broker || use == ImageUse::changes_voters ? WaitFor::broker_turn : WaitFor::turn;
  const bool is_heartbeat = static_cast<messages::ApiKey>(request.api_key) == messages::ApiKey::broker_heartbeat;
  const bool is_urgent = (use == ImageUse::none || is_heartbeat) && request.body.size() <= small_request_bytes;
  const bool waits_for_image =
      needs_image(node, use) && (!image_is_ready(node) || node.waiting.any(queue) || must_wait_for_commits(node, use));
  if (!waits_for_image && (is_urgent || !request.host_is_busy)) return handle_request(node, request, now, out);
  node.waiting.add(queue, {.connection = request.connection, .request = std::make_unique<KeptRequest>(request)});
}

bool can_handle_queued_request(const NodeState& node, WaitFor queue) {
  if (!node.waiting.any(queue)) return false;
  const ImageUse use = image_use(node.waiting.list(queue).front().request->request);
  return !needs_image(node, use) || (image_is_ready(node) && !must_wait_for_commits(node, use));
}

void handle_queued_request(NodeState& node, WaitFor queue, const Time& now, Effects& out) {
  const WaitingRequest oldest = std::move(node.waiting.list(queue).front());
  node.waiting.list(queue).pop_front();
  handle_request(node, oldest.request->request, now, out);
}

bool request_queue_is_full(const NodeState& node) {
  std::size_t bytes = 0;
  for (const WaitFor queue : {WaitFor::broker_turn, WaitFor::turn}) {
    for (const WaitingRequest& waiting : node.waiting.list(queue)) bytes += waiting.request->request.body.size();
  }
  return bytes >= node.config.max_queued_bytes;
}

}  // namespace hayward::core
