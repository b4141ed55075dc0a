// Decides how much of the log a replica gets in one Fetch response, and whether the response has the high watermark.
//
// A starting broker loads its partitions as soon as it has reached the high watermark, but it takes the end of its own
// log for that, if it is lower. So any response that is shorter than Java's could let it load them from older metadata
// (invariant B1). A replica therefore gets what it asks for. It gets less only if it repeats a fetch whose response was
// too large for its link, or if many replicas must share the memory. Such pieces say that the high watermark is not
// known, as a new leader's responses do, until they reach the end or add up to what the replica has asked for.
// Owner: ObserverFetches and driver::ReplicaReads have one each. Runs on any shard.
#pragma once

#include <cstddef>
#include <map>

#include "engine/base/batch_window.h"
#include "engine/core/limits.h"
#include "engine/core/types.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class FetchPieces {
 public:
  struct Fetch {
    NodeId replica;  // negative for a tool, which needs the high watermark in each response
    ConnectionId connection;
    Offset from;
    Offset to;  // the end of what this replica may read
    std::size_t asked_bytes = 0;
  };

  explicit FetchPieces(const WorkLimits& limits) : limits_(limits) {}

  // The size limit for the response. `sharing` is the number of replicas that share WorkLimits::fetch_round_bytes.
  std::size_t most_bytes(const Fetch& fetch, std::size_t sharing) const;
  // Call this before a response is sent. `limit` is the size limit with which `records` were read. `head` is the
  // encoded response up to its records; this function may remove the high watermark from it.
  void finish(const Fetch& fetch, std::size_t limit, const SharedBytes& records, Buffer& head);

 private:
  struct LastResponse {
    ConnectionId connection;
    Offset from;
    bool was_large = false;
    bool has_slow_link = false;
    std::size_t bytes_without_watermark = 0;  // in this response and in those directly before it
  };

  bool has_slow_link(const Fetch& fetch) const;

  const WorkLimits limits_;
  std::map<NodeId, LastResponse> behind_;  // a replica that keeps up with the log has no entry
};

}  // namespace hayward::core
