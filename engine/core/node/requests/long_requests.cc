// See long_requests.h.
#include "engine/core/node/requests/long_requests.h"

#include "engine/core/node/node_state.h"
#include "engine/core/node/requests/handle_request.h"

namespace hayward::core {

bool has_room_for_long_request(WaitingRequests& waiting, const Request& request) {
  const WaitingRequests::List& others = waiting.list(WaitFor::next_part);
  std::size_t bytes = request.body.size();
  for (const WaitingRequest& other : others) bytes += other.request->request.body.size();
  return others.empty() || bytes <= max_long_request_bytes;
}

void run_long_request(NodeState& node, WalkBudget& budget, const Time& now, Effects& out) {
  WaitingRequests::List& waiting = node.waiting.list(WaitFor::next_part);
  budget.charge(1);
  if (handle_part(node, waiting.front().request->request, *waiting.front().parts, now, out)) waiting.pop_front();
}

}  // namespace hayward::core
