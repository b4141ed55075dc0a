// Requests that wait for their response. A connection has at most one of them.
// Owner: NodeState. Runs on shard 0.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/node/requests/forwarded_changes.h"
#include "engine/core/node/requests/response_errors.h"
#include "engine/core/node/requests/waiting_fetches.h"
#include "engine/core/types.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct HandlerCall;
struct Outcome;

// A copy of a request. It stays valid after the event in which the request arrived.
struct KeptRequest {
  explicit KeptRequest(const Request& original);
  KeptRequest(const KeptRequest&) = delete;
  KeptRequest& operator=(const KeptRequest&) = delete;
  Request request;  // its spans and string views refer to the members below

 private:
  Buffer body_;
  std::string listener_;
  std::string client_id_;
};

// The rest of a long request (answer_in_parts.h).
class RequestParts {
 public:
  virtual ~RequestParts() = default;
  // Handles the next items. Returns true if no items are left; `outcome` is then the response to the whole request.
  virtual bool next(HandlerCall& call, Outcome& outcome) = 0;
  // Whether the image must stay as it is until the next part (walk_in_parts.h).
  virtual bool holds_image() const { return false; }
};

enum class WaitFor : std::uint8_t {
  nothing,         // the response is sent immediately
  commit,          // the response is ready; it is sent when all records written before it are committed (invariant C12)
  linger,          // the response is committed; the broker that has forwarded the request applies the records first
  busy_broker,     // the request is handled again when that broker is done with earlier changes (forwarded_changes.h)
  broker_removal,  // the response is ready; the unregistered broker must first leave all its partitions
  leader,          // the request is handled again when this node knows a leader (waiting_for_leader.h)
  voter,           // the request is handled again when the new voter has answered (voter_probe.h)
  next_part,       // the request is long; each part is handled in its own event (long_requests.h)
  replay,          // the response is ready; the records of this large change are not appended yet (append.h)
  broker_turn,     // the request of a broker is queued (queued_requests.h)
  turn,            // any other request is queued
  count_,
};

struct WaitingRequest {
  ConnectionId connection;
  Buffer response{};
  // A copy of the request. It is needed to handle the request later, or to handle it again if this node stops leading
  // before it can send the response. Null if the response is ready and there is no other voter.
  std::unique_ptr<KeptRequest> request{};
  Offset end{0};                          // for WaitFor::commit: all records below this offset must be committed first
  BrokerIncarnation broker{};             // for WaitFor::broker_removal: the broker that must be removed first
  std::unique_ptr<RequestParts> parts{};  // for WaitFor::next_part: the remaining parts
  Buffer refusal{};                       // for WaitFor::replay: the response if a record is refused
  ErrorCounts errors{};                   // those in `response`
  ErrorCounts refusal_errors{};           // those in `refusal`
  std::optional<Forwarder> forwarder{};   // only for a change that a broker has forwarded
  MonoTime due{};                         // for WaitFor::linger and WaitFor::busy_broker: until when

  void send(ErrorCounts& sent_errors, Effects& out);
};

class WaitingRequests {
 public:
  using List = std::deque<WaitingRequest>;

  WaitingFetches fetches;

  void add(WaitFor reason, WaitingRequest request);
  // All requests that wait for `reason`, the oldest first.
  List& list(WaitFor reason) { return lists_[static_cast<std::size_t>(reason)]; }
  const List& list(WaitFor reason) const { return lists_[static_cast<std::size_t>(reason)]; }
  bool any(WaitFor reason) const { return !lists_[static_cast<std::size_t>(reason)].empty(); }
  // Whether a long request is in the middle of its walk over the image. Only the oldest one can have begun.
  bool holds_image() const { return any(WaitFor::next_part) && list(WaitFor::next_part).front().parts->holds_image(); }
  // Removes all requests that wait for `reason` and returns them.
  List take(WaitFor reason);

  // Sends the responses whose records are committed, the oldest first, unless they must linger.
  void send_committed(Offset high_watermark, MonoTime now, ErrorCounts& sent_errors, Effects& out);

  // Called when a connection was closed. Removes the waiting request of this connection, because its response can no
  // longer be sent. A request to change the voters is kept, so that the change is completed.
  void connection_closed(ConnectionId connection);

 private:
  std::array<List, static_cast<std::size_t>(WaitFor::count_)> lists_;
};

}  // namespace hayward::core
