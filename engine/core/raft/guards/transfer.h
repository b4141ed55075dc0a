// Moves the leadership to a voter that an operator has chosen. A voter wins an election only if no log is longer than
// its own. So the leader refuses new changes, and waits until its whole log is committed and on that voter's disk. Then
// it resigns, and names the voter as its only successor. This is Kafka's usual EndQuorumEpoch, so the voter may be a
// Java controller. If the voter does not get there within the fetch timeout, the leader goes on leading (R22).
//
// The other voters are not in the list, so they wait a second before they start an election. A Java voter refuses
// pre-votes for all of that time, so a chosen Hayward voter does not ask for them. A chosen Java voter does ask, so the
// others are told first: Hayward's grant pre-votes as soon as they know of the resignation.
// Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

struct Context;
struct VoterChangeCheck;

struct Transfer {
  NodeId to;
  MonoTime give_up_at;
  MonoTime resign_at = mono_never;  // set while the voter has the whole log
};

// Begins a transfer from the leader of `epoch`, or returns why that is not possible. The caller must then append a
// record, so that the voter has to show that it still runs and can write.
VoterChangeCheck begin_transfer(Context& context, Epoch epoch, NodeId to);
// Only for the leader: resigns or gives up, if a transfer is in progress. Returns when to call it again.
MonoTime poll_transfer(Context& context);

}  // namespace hayward::core::raft
