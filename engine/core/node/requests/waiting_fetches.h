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
  template <class MayReadUncommitted>
  std::vector<FetchParameters> take_short_of(Offset log_end, MayReadUncommitted&& may_read_uncommitted) {
    return take_if(
        [&](const FetchParameters& call) { return call.fetch_offset < log_end && may_read_uncommitted(call.replica); });
  }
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

  template <class IsSelected>
  std::vector<FetchParameters> take_if(IsSelected&& is_selected) {
    std::vector<FetchParameters> taken;
    for (auto at = calls_.begin(); at != calls_.end();) {
      FetchParameters& call = at->second.call;
      if (!is_selected(call)) {
        ++at;
        continue;
      }
      by_deadline_.erase({at->second.deadline, at->first});
      taken.push_back(std::move(call));
      at = calls_.erase(at);
    }
    return taken;
  }

  std::map<ConnectionId, Waiting> calls_;
  std::set<std::pair<MonoTime, ConnectionId>> by_deadline_;
};

}  // namespace hayward::core
