// See waiting_fetches.h.
#include "engine/core/node/requests/waiting_fetches.h"

#include <algorithm>

#include "schemas/runtime/assert.h"

namespace hayward::core {

void WaitingFetches::add(FetchParameters call, MonoTime deadline) {
  const ConnectionId connection = call.connection;
  by_replica_.emplace(call.replica.id, connection);
  const bool inserted = calls_.try_emplace(connection, Waiting{std::move(call), deadline}).second;
  HAYWARD_ASSERT(inserted, "a connection has one request in the node at a time");
  by_deadline_.emplace(deadline, connection);
}

FetchParameters WaitingFetches::take(ConnectionId connection) {
  Waiting waiting = std::move(calls_.extract(connection).mapped());
  by_deadline_.erase({waiting.deadline, connection});
  by_replica_.erase({waiting.call.replica.id, connection});
  return std::move(waiting.call);
}

void WaitingFetches::connection_closed(ConnectionId connection) {
  if (calls_.contains(connection)) take(connection);
}

std::vector<FetchParameters> WaitingFetches::take_fetches_behind(Offset high_watermark) {
  std::vector<FetchParameters> taken;
  for (auto at = calls_.begin(); at != calls_.end();) {
    const FetchParameters& call = (at++)->second.call;
    // If the replica sent no high watermark, assume that it does not know the current one.
    const bool knows =
        call.known_high_watermark != FetchParameters::not_sent && call.known_high_watermark >= high_watermark;
    if (!knows || call.fetch_offset < high_watermark) taken.push_back(take(call.connection));
  }
  return taken;
}

std::vector<FetchParameters> WaitingFetches::take_short_of(Offset log_end, const raft::VoterSet& voters) {
  std::vector<FetchParameters> taken;
  for (const Voter& voter : voters.all()) {
    auto at = by_replica_.lower_bound({voter.id, ConnectionId{}});
    while (at != by_replica_.end() && at->first == voter.id) {
      const FetchParameters& call = calls_.at((at++)->second).call;
      if (call.fetch_offset < log_end && voters.has(call.replica)) taken.push_back(take(call.connection));
    }
  }
  std::ranges::sort(taken, {}, &FetchParameters::connection);
  return taken;
}

std::vector<FetchParameters> WaitingFetches::take_due(MonoTime now) {
  std::vector<FetchParameters> taken;
  while (next_deadline() <= now) taken.push_back(take(by_deadline_.begin()->second));
  return taken;
}

std::vector<FetchParameters> WaitingFetches::take_all() {
  std::vector<FetchParameters> taken;
  for (auto& [connection, waiting] : calls_) taken.push_back(std::move(waiting.call));
  calls_.clear();
  by_deadline_.clear();
  by_replica_.clear();
  return taken;
}

}  // namespace hayward::core
