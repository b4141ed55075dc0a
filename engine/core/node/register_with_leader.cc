// See register_with_leader.h.
#include "engine/core/node/register_with_leader.h"

#include "engine/core/control/quorum/self_registration.h"
#include "engine/core/image/image.h"
#include "engine/core/raft/state/context.h"
#include "schemas/messages/controller_registration_request.h"

namespace hayward::core {
namespace {

constexpr std::int64_t retry_ms = 1000;

bool is_registered(const NodeState& node) {
  const auto version = node.image.features().metadata_version();
  if (!version || !version->controller_registration())
    return true;  // controllers do not register at this metadata.version
  const ControllerRegistration* known = node.image.cluster().controller(node.config.node_id);
  return known != nullptr && known->incarnation_id == node.config.incarnation_id;
}

}  // namespace

MonoTime poll_register_with_leader(NodeState& node, const Time& now, Effects& out) {
  const auto* follower = node.raft.quorum.as<raft::Follower>();
  if (follower == nullptr || !follower->fetched || node.stopping || is_registered(node)) return mono_never;
  const MonoTime at = std::max(node.raft.register_controller_at,
                               node.raft.peer_requests.next_request_time(follower->leader, raft::Lane::requests));
  if (now.mono < at) return at;
  node.raft.register_controller_at = now.mono + ms_to_ns(retry_ms);
  raft::Context context = node.raft_context(now, out);
  raft::send(context, follower->leader, follower->leader_endpoints, raft::Lane::requests,
             registration_of_self(node.config, node.arena));
  node.arena.reset();
  return node.raft.register_controller_at;
}

}  // namespace hayward::core
