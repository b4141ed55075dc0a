// See waiting_for_leader.h.
#include "engine/core/node/requests/waiting_for_leader.h"

#include <algorithm>
#include <utility>

#include "engine/core/node/node_state.h"
#include "engine/core/node/requests/queued_requests.h"

namespace hayward::core {
namespace {

// A request waits at most this long for a new leader. An election with default timeouts takes less time, even between
// Java controllers, and clients give up only after 30 seconds.
constexpr std::int64_t max_wait_ms = 5000;

bool can_name_leader(const NodeState& node) {
  const auto version = node.image.features().metadata_version();
  if (version && !version->controller_registration()) return true;  // waiting cannot help: controllers do not register
  const NodeId leader = node.raft.quorum.leader();
  return leader != no_node && node.image.cluster().controller(leader) != nullptr;
}

}  // namespace

bool waits_for_leader(const NodeState& node, MonoTime arrival, MonoTime now) {
  return !node.stopping && now < arrival + ms_to_ns(max_wait_ms) && !can_name_leader(node);
}

MonoTime poll_waiting_for_leader(NodeState& node, const Time& now, Effects& out) {
  MonoTime next = mono_never;
  if (!node.waiting.any(WaitFor::leader)) return next;
  for (WaitingRequest& waiting : node.waiting.take(WaitFor::leader)) {
    const Request& request = waiting.request->request;
    if (waits_for_leader(node, request.arrival, now.mono)) {
      next = std::min(next, request.arrival + ms_to_ns(max_wait_ms));
      node.waiting.add(WaitFor::leader, std::move(waiting));
    } else {
      handle_or_queue_request(node, request, now, out);
    }
  }
  return next;
}

}  // namespace hayward::core
