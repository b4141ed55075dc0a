// See waiting_requests.h.
#include "engine/core/node/requests/waiting_requests.h"

#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::core {

void WaitingRequest::send(ErrorCounts& sent_errors, Effects& out) {
  out.push_back(Reply{connection, std::move(response)});
  sent_errors.add(errors);
}

KeptRequest::KeptRequest(const Request& original)
    : request(original),
      body_(original.body.begin(), original.body.end()),
      listener_(original.listener),
      client_id_(original.client_id.value_or("")) {
  request.host_is_busy = false;
  request.body = body_;
  request.listener = listener_;
  if (request.client_id) request.client_id = client_id_;
}

void WaitingRequests::add(WaitFor reason, WaitingRequest request) {
  List& waiting = list(reason);
  HAYWARD_ASSERT(reason != WaitFor::commit || waiting.empty() || waiting.back().end <= request.end,
                 "C12: a later response waits for at least as many records");
  waiting.push_back(std::move(request));
}

WaitingRequests::List WaitingRequests::take(WaitFor reason) { return std::exchange(list(reason), {}); }

void WaitingRequests::send_committed(Offset high_watermark, MonoTime now, ErrorCounts& sent_errors, Effects& out) {
  for (List& waiting = list(WaitFor::commit); !waiting.empty() && waiting.front().end <= high_watermark;
       waiting.pop_front()) {
    WaitingRequest& first = waiting.front();
    if (!first.forwarder) {
      first.send(sent_errors, out);
      continue;
    }
    first.due = now + first.forwarder->linger_ns;
    add(WaitFor::linger, std::move(first));
  }
}

void WaitingRequests::connection_closed(ConnectionId connection) {
  fetches.connection_closed(connection);
  for (const WaitFor reason :
       {WaitFor::commit, WaitFor::linger, WaitFor::busy_broker, WaitFor::broker_removal, WaitFor::leader,
        WaitFor::next_part, WaitFor::replay, WaitFor::broker_turn, WaitFor::turn}) {
    std::erase_if(list(reason), [&](const WaitingRequest& waiting) { return waiting.connection == connection; });
  }
}

}  // namespace hayward::core
