// Fetch requests of the metadata log that wait for new records, at most for the time that the request allows.
// Owner: WaitingRequests. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/raft/requests/fetch.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

using raft::FetchParameters;

class WaitingFetches {
 public:
  // A connection has at most one waiting fetch.
  void add(FetchParameters call, MonoTime deadline);
  void connection_closed(ConnectionId connection);

  // The take functions remove waiting fetches and return them in a fixed order. take_fetches_behind() takes the fetches
  // of replicas that do not know `high_watermark` yet or do not have all records below it.
  std::vector<FetchParameters> take_fetches_behind(Offset high_watermark);
  // Takes the fetches of replicas that may read uncommitted records and do not have all records below `log_end`.
  std::vector<FetchParameters> take_short_of(Offset log_end, const raft::VoterSet& voters);
  // Takes the fetches whose deadline has passed.
  std::vector<FetchParameters> take_due(MonoTime now);
  std::vector<FetchParameters> take_all();

  // The earliest deadline of a waiting fetch; mono_never if no fetch waits.
  MonoTime next_deadline() const { return by_deadline_.empty() ? mono_never : by_deadline_.begin()->first; }
  std::size_t size() const { return calls_.size(); }

 private:
  struct Waiting {
    FetchParameters call;
    MonoTime deadline;
  };

  FetchParameters take(ConnectionId connection);

  std::map<ConnectionId, Waiting> calls_;
  std::set<std::pair<MonoTime, ConnectionId>> by_deadline_;
  // Each event looks for the fetches of the voters, while those of thousands of brokers may wait.
  std::set<std::pair<NodeId, ConnectionId>> by_replica_;
};

}  // namespace hayward::core
