// What an operator and the offline commands do to the disk of a simulated controller.
#pragma once

#include "tests/sim/cluster/machine.h"

namespace hayward::sim {

// A copy of the metadata log's folder on a new disk.
SimDisk image_of(SimDisk& disk);

// The other functions need a stopped controller.

// Replaces quorum-state by one without a leader and without a vote.
void put_quorum_state(Machine& machine, Epoch epoch);
// Like `hayward recover --standalone`: appends a batch of this epoch that makes the node the only voter.
void make_only_voter(Machine& machine, Epoch epoch, std::int64_t wall_ms);

}  // namespace hayward::sim
