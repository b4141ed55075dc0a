// Decides whether a leader's log covers all that a stopped voter has ever promised, although its disk is gone.
//
// The voter has made two kinds of promises. It has acknowledged records, and each of them that can still count is in
// the log of the present leader. It has also voted, and a vote can only count for a candidate that is in that epoch. So
// if no other voter is beyond the leader's epoch, the leader's log is enough: a node that has a record of an epoch
// never votes in this epoch or an earlier one, because the logs of their candidates are older.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

struct VoterEpoch {
  NodeId id;
  std::string address;
  std::expected<Epoch, std::string> epoch;  // the error says why the voter has not told it
  bool assumed_down = false;                // the operator says that it is stopped, so it counts no votes
};

// Returns an empty text if a copy of the leader's log up to `view.log_end` is enough for the voter `lost`, and
// otherwise the reason. `others` are all other voters. They and the leader must have been asked after `lost` had
// stopped.
std::string objection_to_refilling(const QuorumView& view, NodeId lost, const std::vector<VoterEpoch>& others);

}  // namespace hayward::tools
