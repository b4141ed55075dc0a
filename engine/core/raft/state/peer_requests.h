// The requests that this node has sent to other replicas, and when it may send the next ones. Each peer has three lanes
// with at most one request in flight: one for fetches, which may wait long for an answer, one for probes, and one for
// all other requests, which must not wait behind a fetch. After a failure or a useless response the lane pauses, longer
// each time, so that a peer that answers immediately is not asked in a busy loop. Owner: the node. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "engine/base/prng.h"
#include "engine/base/time.h"
#include "engine/core/event.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

enum class Lane : std::uint8_t { requests, fetches, probes };

// How useful the response to a request was. This decides when the next request may follow. Every function that reads a
// response must return a RequestResult, so that no function can forget the pause.
enum class RequestResult : std::uint8_t {
  progress,     // useful: the next request may follow immediately
  no_new_data,  // correct, but without new data, for example after a truncation; the lane pauses if this repeats
  nothing,      // useless: the next request follows after a pause
};

struct InFlightRequest {
  std::uint64_t token = 0;
  Epoch epoch{0};  // this node's epoch when it sent the request
  std::int16_t api_key = 0;
  std::int16_t api_version = 0;
  bool pre_vote = false;  // only for Vote
  MonoTime sent_at{0};
  Lane lane = Lane::requests;
  bool urgent = true;
};

class PeerRequests {
 public:
  static constexpr std::int64_t first_pause_ms = 20;  // controller.quorum.retry.backoff.ms
  static constexpr std::int64_t max_pause_ms = 500;
  static constexpr std::int64_t min_time_between_resumes_ms = 2'000;
  static constexpr std::int64_t min_time_between_warnings_ms = 60'000;

  // When the next request may be sent; mono_never while one is in flight.
  MonoTime next_request_time(NodeId peer, Lane lane) const;
  bool in_flight(NodeId peer, Lane lane) const { return next_request_time(peer, lane) == mono_never; }
  // Returns the highest version of `api_key` that both nodes support. `ours` is the highest one that this node
  // supports; it is returned while the peer's versions are unknown.
  std::int16_t version(NodeId peer, std::int16_t api_key, std::int16_t ours) const;

  // Records a request that is being sent, and returns its token.
  std::uint64_t sent(NodeId peer, Lane lane, InFlightRequest request);
  // Returns the request that `reply` belongs to and frees its lane; nullopt if no request is waiting for this reply.
  // The first failure causes no pause, because the peer may just have closed an idle connection. Each further failure
  // causes a pause.
  std::optional<InFlightRequest> answered(const PeerReply& reply, MonoTime now, Prng& prng);
  // Marks the request in flight as not urgent. If it fails, the lane pauses even if this is the first failure.
  void mark_not_urgent(NodeId peer, Lane lane);
  // Sets the pause that follows a response. Each pause is longer than the one before it, until a useful response resets
  // the length. A useful response to a fetch resets it only if this node's committed offset (`committed`) has risen.
  // Otherwise a leader could send records and truncate them forever, without any pause.
  void note_result(NodeId peer, Lane lane, RequestResult result, Offset committed, MonoTime now, Prng& prng);
  // Called when this node begins to follow `peer`. Ends the pauses of its lanes, at most once in
  // min_time_between_resumes_ms.
  void end_pauses(NodeId peer, MonoTime now);
  // Whether a warning about the peer's responses to this API may be logged now; true at most once a minute.
  bool may_warn(NodeId peer, std::int16_t api_key, MonoTime now);

 private:
  struct LaneState {
    std::optional<InFlightRequest> request;
    MonoTime paused_until{INT64_MIN};
    std::int64_t next_pause_ms = 0;
    Offset committed = no_offset;  // the committed offset at the last useful response
    MonoTime resumed_at{INT64_MIN / 2};
  };
  using Key = std::pair<NodeId, Lane>;
  static void pause(LaneState& state, MonoTime now, Prng& prng);

  std::map<Key, LaneState> lanes_;
  std::map<std::pair<NodeId, std::int16_t>, std::int16_t> versions_;     // by peer and API
  std::map<std::pair<NodeId, std::int16_t>, MonoTime> next_warning_at_;  // by peer and API
  std::uint64_t last_token_ = 0;
};

}  // namespace hayward::core::raft
