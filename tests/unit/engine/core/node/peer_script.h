// The commands with which a transcript simulates the other voters: they send requests to this node, and respond to its
// requests.
// Owner: Script.
#pragma once

#include <map>
#include <string>

#include "tests/node_machine/machine.h"

namespace hayward::core {

using Words = std::map<std::string, std::string>;

std::int64_t number_of(const Words& words, const std::string& key, std::int64_t otherwise);

// Runs one of these commands. Returns false if the command is unknown. Words in capitals stand for values, and parts in
// brackets are optional. The right column says what the other voter sends, or what happens.
//   vote conn C from R epoch E [pre] [offset O] [last-epoch L] [voter V] [cluster NAME]   Vote
//   begin conn C from L epoch E [unknown-place]         BeginQuorumEpoch
//   end conn C from L epoch E [first | second]          EndQuorumEpoch; this node is the first or second successor
//   end conn C from L epoch E [only | left-out]         the same, with one successor: this node, or node 3
//   granted peer P | not-granted peer P [epoch E] [leader L]   response to a Vote request of this node
//   begun peer P                                               response to BeginQuorumEpoch
//   not-begun peer P error N [leader L] [epoch E]              refusal of BeginQuorumEpoch
//   updated peer P | ended peer P                              response to UpdateRaftVoter | to EndQuorumEpoch
//   fetched peer P [epoch E] [records N] [of-epoch E] [high-watermark H]   response to Fetch with N no-op records
//   diverged peer P epoch E end O                              response to Fetch with a diverging epoch
//   snapshot peer P end O epoch E                              response to Fetch that names a snapshot
//   not-leader peer P epoch E [leader L]                       response to Fetch with NOT_LEADER_OR_FOLLOWER
//   lost peer P api K | refused peer P api K                   the request fails | the peer refuses the connection
bool run_peer_command(Machine& machine, const std::string& name, const Words& words);

}  // namespace hayward::core
