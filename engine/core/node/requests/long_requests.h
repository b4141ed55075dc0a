// Long requests have more items than one event should handle. Each part of such a request is a step of a job
// (jobs.h). Long requests are handled one after the
// other, so that only one incomplete response is in memory.
// Owner: the node. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"

namespace hayward::core {

struct NodeState;
class WaitingRequests;
class WalkBudget;

// Whether the waiting long requests leave enough memory for another one.
bool has_room_for_long_request(WaitingRequests& waiting, const Request& request);

// Handles the next part of the oldest long request.
void run_long_request(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

}  // namespace hayward::core
