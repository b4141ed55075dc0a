// See peer_requests.h.
#include "engine/core/raft/state/peer_requests.h"

#include <algorithm>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::core::raft {

MonoTime PeerRequests::next_request_time(NodeId peer, Lane lane) const {
  const auto at = lanes_.find({peer, lane});
  if (at == lanes_.end()) return MonoTime{INT64_MIN};
  return at->second.request ? mono_never : at->second.paused_until;
}

std::int16_t PeerRequests::version(NodeId peer, std::int16_t api_key, std::int16_t ours) const {
  const auto at = versions_.find({peer, api_key});
  return at == versions_.end() ? ours : std::min(ours, at->second);
}

std::uint64_t PeerRequests::sent(NodeId peer, Lane lane, InFlightRequest request) {
  LaneState& state = lanes_[{peer, lane}];
  HAYWARD_ASSERT(!state.request, "one request in a lane at a time");
  request.token = ++last_token_;
  request.lane = lane;
  state.request = request;
  return request.token;
}

std::optional<InFlightRequest> PeerRequests::answered(const PeerReply& reply, MonoTime now, Prng& prng) {
  for (const Lane lane : {Lane::requests, Lane::fetches, Lane::probes}) {
    const auto at = lanes_.find({reply.peer, lane});
    if (at == lanes_.end() || !at->second.request || at->second.request->token != reply.token) continue;
    LaneState& state = at->second;
    const InFlightRequest request = *state.request;
    state.request.reset();
    if (reply.highest_version >= 0) {
      versions_[{reply.peer, reply.api_key}] = reply.highest_version;
    } else if (reply.failed) {
      versions_.erase({reply.peer, reply.api_key});  // the peer may have been replaced by a newer release
      if (!request.urgent) state.next_pause_ms = std::max(state.next_pause_ms, first_pause_ms);
      pause(state, now, prng);
    }
    return request;
  }
  return std::nullopt;
}

void PeerRequests::mark_not_urgent(NodeId peer, Lane lane) { lanes_.at({peer, lane}).request->urgent = false; }

void PeerRequests::note_result(NodeId peer, Lane lane, RequestResult result, Offset committed, MonoTime now,
                               Prng& prng) {
  LaneState& state = lanes_[{peer, lane}];
  if (result == RequestResult::progress) {
    if (lane == Lane::requests || committed > state.committed) state.next_pause_ms = 0;
    state.committed = std::max(state.committed, committed);
    return;
  }
  if (result == RequestResult::nothing) state.next_pause_ms = std::max(state.next_pause_ms, first_pause_ms);
  pause(state, now, prng);
}

void PeerRequests::end_pauses(NodeId peer, MonoTime now) {
  for (const Lane lane : {Lane::requests, Lane::fetches, Lane::probes}) {
    const auto at = lanes_.find({peer, lane});
    if (at == lanes_.end() || now < at->second.resumed_at + ms_to_ns(min_time_between_resumes_ms)) continue;
    at->second.resumed_at = now;
    at->second.paused_until = MonoTime{INT64_MIN};
    at->second.next_pause_ms = 0;
  }
}

bool PeerRequests::may_warn(NodeId peer, std::int16_t api_key, MonoTime now) {
  MonoTime& next = next_warning_at_.try_emplace({peer, api_key}, now).first->second;
  if (now < next) return false;
  next = now + ms_to_ns(min_time_between_warnings_ms);
  return true;
}

void PeerRequests::pause(LaneState& state, MonoTime now, Prng& prng) {
  const std::int64_t pause_ms = state.next_pause_ms;
  state.next_pause_ms = pause_ms == 0 ? first_pause_ms : std::min(pause_ms * 2, max_pause_ms);
  // Make the pause longer by a random time of up to 20 %, so that requests to different peers are spread out.
  const std::int64_t spread_ns = ms_to_ns(pause_ms) / 5;
  const std::int64_t extra_ns =
      spread_ns == 0 ? 0 : static_cast<std::int64_t>(prng.below(static_cast<std::uint64_t>(spread_ns)));
  state.paused_until = now + ms_to_ns(pause_ms) + extra_ns;
}

}  // namespace hayward::core::raft
