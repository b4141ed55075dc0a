// Fetch: decodes the request, lets it wait for new records, and encodes the response. raft/requests/fetch.h decides on
// its content. With several shards, shards/observer_fetches.h answers most fetches of brokers. The other fetches of
// brokers, and all fetches of voters, are handled here.
// Owner: the node. Runs on shard 0.
#pragma once

#include <vector>

#include "engine/base/time.h"
#include "engine/core/authorizer/access_rules.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

void handle_fetch(NodeState& node, const Request& request, Decision access, const Time& now, Effects& out);

// Responds to waiting voters that do not have all records of the log.
void answer_voters_fetches(NodeState& node, Effects& out);

// Notes the progress of observers whose fetches the shards have answered.
void note_observers(NodeState& node, const ObserverContacts& contacts, MonoTime now);

// Responds to fetches that need not wait any longer, with the records that exist now.
void answer_fetches(NodeState& node, const std::vector<FetchParameters>& calls, Effects& out);

// Whether this replica's Fetch or FetchSnapshot must get BROKER_NOT_AVAILABLE as the error of the whole request. The
// true response names the epoch, so it would have to wait for a disk that may hang (invariant R3). A broker sends its
// heartbeats to the leader that it knows from its fetches, and only this form of an error makes it ask another
// controller. A voter may wait, because a new leader announces itself to the voters.
bool must_send_away(const RaftState& raft, NodeId replica);

}  // namespace hayward::core
