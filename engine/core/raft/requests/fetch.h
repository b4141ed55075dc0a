// The leader's side of Fetch (1): which part of the metadata log a replica gets, and whether the response may wait for
// new records.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "engine/core/raft/state/replica_key.h"
#include "engine/core/raft/state/rpc_context.h"
#include "engine/core/types.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/runtime/error_code.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

// The first version of Fetch that has the replica's id in ReplicaState.
inline constexpr std::int16_t first_fetch_with_replica_state = 15;

// The id of the replica that sent `request`.
inline NodeId replica_id_of(const messages::FetchRequest& request, std::int16_t version) {
  return version >= first_fetch_with_replica_state ? request.replica_state.replica_id : request.replica_id;
}

// The parts of a Fetch request that its response depends on. They are kept while the request waits for new records.
struct FetchParameters {
  // The default value of the high watermark in FetchRequest. It means that the replica did not send the field.
  static constexpr Offset not_sent{INT64_MAX};

  ConnectionId connection;
  std::int32_t correlation_id = 0;
  std::int16_t version = 0;
  std::string listener;
  ReplicaKey replica;
  Epoch current_leader_epoch;
  Offset fetch_offset;
  Epoch last_fetched_epoch;
  Offset known_high_watermark = not_sent;
  std::int32_t max_bytes = 0;
  std::int32_t max_wait_ms = 0;

  // The sender knows that its records below this offset are committed. Old and restarted brokers know of none.
  Offset committed() const {
    return known_high_watermark == not_sent ? Offset{0} : std::max(known_high_watermark, Offset{0});
  }
};

struct FetchOutcome {
  ErrorCode error = ErrorCode::none;
  FetchPosition position;
  Offset high_watermark = no_offset;
  Offset from;  // offset of the first record to send
  Offset to;    // offset after the last record to send

  bool has_records() const { return from < to; }
};

// Copies the request's parameters into `call`, except connection, correlation_id, version and listener. Returns
// ErrorCode::none or an error for the whole request: inconsistent_cluster_id, or invalid_request if a correct replica
// would never send this request. (A Java peer would exit if it got INVALID_REQUEST for the partition: case P1.)
ErrorCode read_fetch(const StateView& view, const messages::FetchRequest& request, FetchParameters& call);

FetchOutcome fetch(const StateView& view, const FetchParameters& call);

// Whether the response may wait for new records, because it has nothing new for the replica yet.
bool may_wait(const FetchOutcome& outcome, const FetchParameters& call);

}  // namespace hayward::core::raft
