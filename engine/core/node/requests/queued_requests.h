// Requests that cannot be handled when they arrive: the image is in the middle of a change, or the host has used up the
// time of this loop iteration. They wait in the order of their arrival, those of brokers before those of users. Each
// gets a step of its own, because its cost is not known in advance. The requests of Raft do not wait. If a connection
// closes, its request is cancelled. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

void handle_or_queue_request(NodeState& node, const Request& request, const Time& now, Effects& out);

// `queue` is WaitFor::broker_turn or WaitFor::turn. These functions concern its oldest request.
bool can_handle_queued_request(const NodeState& node, WaitFor queue);
void handle_queued_request(NodeState& node, WaitFor queue, const Time& now, Effects& out);

// Whether the host should hold back requests above small_request_bytes.
bool request_queue_is_full(const NodeState& node);

}  // namespace hayward::core
